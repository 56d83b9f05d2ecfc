/**
 * Executes the engine's orders to stop one resource, with its normal timeouts. After the group's last stop, the dead
 * man's switch is disarmed, unless the stop is part of a restart.
 *
 * @module
 */
import { bounded, until } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import type { Cause, Command, Failure } from "../../cluster/events.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import type { ResourceConfig } from "../../config/config.ts";
import { hungKillMs, stopPolicyOf } from "../../config/stop_policy.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import { failureOf } from "../fault_text.ts";
import type { GroupCleanup } from "./group_cleanup.ts";
import type { GroupGuard } from "./group_guard.ts";
import { LadderRun } from "./ladder_run.ts";
import type { LocalGroup } from "./local_group.ts";
import { stopTargetOf } from "./stop_target.ts";

type Deactivation = Extract<Command, { do: "deactivate" }>;

/** The graceful stops of one group's resources. */
export class GracefulStops {
  /** The graceful stop that is running. */
  #stopping: { name: string; ladder: LadderRun } | undefined;

  constructor(
    private readonly group: LocalGroup,
    private readonly guard: GroupGuard,
    private readonly cleanup: GroupCleanup,
  ) {}

  /** Executes an order. Returns the failure, if any. */
  async stop(order: Deactivation, signal: AbortSignal): Promise<Failure | undefined> {
    const resource = this.group.resource(order.resource);
    return await this.#completeStops(order, signal) ?? await this.#takeDown(resource, order, signal);
  }

  /** Returns what the running stop waits for; undefined if no stop is running. */
  troubles(): Trouble[] | undefined {
    if (!this.#stopping) return undefined;
    const { name, ladder } = this.#stopping, message = ladder.waitText(name);
    return message === undefined ? [] : [{ kind: "stopping", group: this.group.name, name, message }];
  }

  /** Ends what an abandoned restart has left running. The engine counts those services as down, and orders no stop. */
  async #completeStops(order: Deactivation, signal: AbortSignal): Promise<Failure | undefined> {
    // A restart spares the dependent units, unless it takes their storage away.
    if (order.cause === "recover" && !this.group.stops.planned(this.group.resource(order.resource)).storage) {
      return undefined;
    }
    for (const name of this.group.halfStopped.difference(new Set([order.resource]))) {
      const failure = await this.#takeDown(this.group.resource(name), order, signal);
      if (failure) return failure;
    }
  }

  async #takeDown(resource: ResourceConfig, order: Deactivation, signal: AbortSignal): Promise<Failure | undefined> {
    const { cause } = order;
    try {
      await this.group.overlaps.stop(signal);
      if (cause === "recover" && resource.plugin.address) await this.#prepareRestart(resource, signal);
      const recordDuration = this.group.contexts.times.measure(resource.name, "stopMs");
      const failure = await this.#runLadder(resource, order, signal);
      if (!failure) recordDuration();
      else if (!order.isExcused || signal.aborted) return failure;
      if (!failure && this.group.fences.of(resource)?.awaitsStart) this.group.halfStopped.add(resource.name);
      else await this.group.setDown(resource.name, true);
      if (resource !== this.group.resources[0]) return undefined;
      // The group is released next, and a late cloud change from this server must not override one from the next active
      // server.
      await until(this.group.overlaps.ended(), signal);
      this.group.runningStops.clear(new DOMException("the group is down", "AbortError"));
      // In a restart, the start follows at once, and should not have to wait for a new switch.
      if (cause !== "recover") await this.guard.disarm();
      this.cleanup.searchForLeftovers(signal);
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  /** Runs the stop of a resource on the ladder (`ladder_run.ts`). */
  async #runLadder(resource: ResourceConfig, order: Deactivation, signal: AbortSignal): Promise<Failure | undefined> {
    const { cause, isKept, attempt, isHung = false } = order;
    const { contexts, extras } = this.group;
    const planned = this.group.stops.planned(resource);
    const policy = stopPolicyOf(resource, attempt, isHung && resource.name === order.resource);
    // If this graceful stop takes over from self-fencing, the lease is back, so storage need not use force.
    const reason = cause === "start" ? "stop" : cause === "emergency-stop" && planned.storage ? "failover" : cause;
    const isRecovery = isHung || (cause === "recover" && extras.why?.()?.kind !== "restart-requested");
    const hints = {
      ...defined({ isKept, killAfterMs: policy.hung?.killAfterMs }),
      disconnects: this.#disconnects(cause),
      recordKill: (pids: readonly number[]): Promise<void> => ladder.recordKill(pids),
    };
    const leavesProcesses = extras.staysUp?.() === 0 && this.group.processes.sharesWait(resource);
    const ladder: LadderRun = new LadderRun({
      // After `baton unblock`, the operator has vouched that nothing runs.
      policy: order.isExcused ? { ...policy, mayExtend: false, killsAfter: { timeout: false, error: false } } : policy,
      target: stopTargetOf(resource, {
        contexts,
        mark: extras.mark,
        fences: this.group.fences,
        processes: this.group.processes,
      }),
      ask: async (limit) =>
        (await this.group.stops.run(
          { mode: "planned", reason, hints, limit, leavesProcesses, resources: [planned] },
          signal,
        ))[0],
      isAwaited: () => isRecovery || (extras.isAwaited?.() ?? false),
      latestMs: () => extras.latestStopMs?.() ?? Infinity,
      report: (kill) => extras.report?.({ kind: "stop-killed", group: order.group, resource: resource.name, ...kill }),
    }, signal);
    this.#stopping = { name: resource.name, ladder };
    const failure = await ladder.run().finally(() => this.#stopping = undefined);
    return failure && { ...failureOf(failure.cause), ...defined({ isSpared: failure.isSpared }) };
  }

  /** Keeps an address up while the dependents of the service behind it stop. The service's own stop reports failures. */
  async #prepareRestart(address: ResourceConfig, signal: AbortSignal): Promise<void> {
    const restarted = this.group.resources.slice(
      this.group.extras.staysUp?.() ?? 0,
      this.group.resources.indexOf(address),
    );
    const next = restarted.findLast(({ plugin }) => !plugin.address && !plugin.cloudOnly);
    const service = next && traitsOf(next, this.group.contexts.server).occupies;
    if (!next || service?.kind !== "service") return;
    const why = this.group.extras.why?.();
    if (why?.kind === "monitor-error" && why.condition === "hung" && hungKillMs(next) !== undefined) return;
    const prepare = async (own: AbortSignal): Promise<void> =>
      await this.group.contexts.os.prepareRestart?.(service.name, own);
    await bounded(signal, next.deactivateTimeoutMs, prepare, 0).catch(() => {});
  }

  /**
   * Returns whether a stop closes the clients' connections. They are kept during a restart in which the group's first
   * service stays up.
   */
  #disconnects(cause: Cause): boolean {
    if (cause !== "recover") return true;
    const firstService = this.group.resources.map((one) => this.group.stops.planned(one))
      .findIndex(({ address, storage, fencedBy }) => !address && !storage && fencedBy !== "cloud");
    return firstService >= (this.group.extras.staysUp?.() ?? 0);
  }
}
