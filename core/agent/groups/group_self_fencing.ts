/**
 * Self-fences a group whose lease has expired, and resumes a group that self-fencing has only paused. The dead man's
 * switch is held off meanwhile, and acts only if the agent fails at this.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { Command, Event, Failure } from "../../cluster/events.ts";
import { selfFencingMode, type StopProgress } from "../../cluster/stopping/executor.ts";
import { agentSelfFenceMs } from "../../cluster/stopping/stop_budget.ts";
import { failureOf } from "../fault_text.ts";
import { type GroupGuard, SWITCH_TIMEOUT_MS } from "./group_guard.ts";
import type { LocalGroup } from "./local_group.ts";

/** The self-fencing of one group. */
export class GroupSelfFencing {
  /** Stops holding the switch off. The hold lasts while the group is being fenced or is fenced. */
  #endHoldOff = (): void => {};
  /** True if the group came up while its lease lasted, and so before its switch could fire; until the next start. */
  #cameUpUnderLease = false;
  /** The work after self-fencing or a resume that continues after the result is reported. */
  #followUpWork: Promise<void> = Promise.resolve();

  constructor(private readonly group: LocalGroup, private readonly guard: GroupGuard) {}

  /** Notes that the start of a resource is ordered. */
  starting(): void {
    this.#cameUpUnderLease = false;
  }

  /** Notes that all resources are up. */
  cameUp(): void {
    const isLeased = this.group.contexts.leaseLeftMs(this.group.name) > 0;
    this.#cameUpUnderLease = isLeased && this.group.inFlightStarts.isEmpty && !this.group.switch.hasFired;
  }

  /** Lets the switch act again, because the group is no longer being fenced. */
  endHoldOff(): void {
    this.#endHoldOff();
  }

  /** Resolves when the work that follows the latest result has ended. */
  ended(): Promise<void> {
    return this.#followUpWork;
  }

  /**
   * Fences the group, and then keeps it paused or cleans up.
   *
   * An agent that has hung may find that the switch has already stopped its group. It reports that at once, because a
   * machine on which agents hang may be too slow to repeat the stop in time. The stop still runs, so that each resource
   * type cleans up.
   */
  async fence(
    order: Extract<Command, { do: "emergency-stop" }>,
    signal: AbortSignal,
  ): Promise<Failure | undefined> {
    const { group, epoch } = order;
    const { watchdog, emergencyStop: action = "shutdown" } = this.group.extras;
    if (order.again) watchdog?.confirmed(group);
    else watchdog?.selfFence(group);
    this.#endHoldOff();
    const endHoldOff = this.#endHoldOff = this.group.switch.holdOff();
    let isFenced = false;
    let answered = Promise.resolve();
    const report = (progress: StopProgress) => {
      isFenced = progress.kind !== "pause-failed";
      if (progress.kind === "fenced") this.group.switch.fenced();
      if (progress.kind === "paused") this.group.switch.paused();
      watchdog?.fenced(group, isFenced);
      // The engine may still be in the step that gave the order.
      answered = answered.then(() => signal.aborted ? undefined : this.group.answer(eventOf(progress, group, epoch)));
    };
    const timing = this.group.timing();
    const stopped: string[] = [];
    const stopping = this.group.stops.run({
      // Processes that are already paused are killed, because a graceful stop would resume them.
      mode: order.pause ? "pause" : this.group.fences.paused.length > 0 ? "kill" : selfFencingMode(timing),
      reason: "emergency-stop",
      resources: this.group.plan(),
      budgetMs: agentSelfFenceMs(order.budgetMs, action, timing.stopTimeMs),
      timing,
      report,
      stopped: (resource) => stopped.push(resource),
    }, signal);
    const isDown = this.#cameUpUnderLease &&
      await Promise.race([this.group.switch.hasStopped(signal), stopping.then(() => false)]);
    if (isDown && !signal.aborted) this.group.answer({ type: "emergency-stopped", group, epoch });
    const stopFailures = await stopping;
    await answered;
    if (signal.aborted) return failureOf(signal.reason);
    if (stopFailures.length > 0 && !isDown) {
      // The next attempt must not fail merely because a resource that has already stopped has nothing left to stop.
      for (const resource of stopped) this.group.down.add(resource);
      if (!isFenced) endHoldOff();
      const messages = stopFailures.map(({ resource, message = "the stop did not complete within the time limit" }) =>
        resource === undefined ? message : `${resource}: ${message}`
      );
      return { code: FAULT_CODES.internal, message: messages.join("; ") };
    }
    endHoldOff();
    const rest = [
      this.guard.disarm(),
      this.group.extras.frozen?.forget(this.group.config),
      this.group.setAllDown(true),
      this.group.processes.removeCgroups(),
    ];
    this.#followUpWork = Promise.all(rest).then(() => {}, () => {});
    return undefined;
  }

  /** Ends a pause. The switch and the watchdog guard the group again before anything of it runs. */
  async resume(signal: AbortSignal): Promise<void> {
    const { name } = this.group.config;
    // The switch may have been killed during the pause.
    if (!this.group.switch.hasFired) {
      await bounded(signal, SWITCH_TIMEOUT_MS, (within) => this.group.switch.arm(within));
    }
    signal.throwIfAborted();
    if (!(this.group.contexts.leaseLeftMs(name) > 0)) {
      throw new Error(
        `${this.group.contexts.server} regained quorum only briefly, and lost it before the group could resume`,
      );
    }
    if (!this.group.switch.resume()) {
      throw new Error("the group is already being stopped by Baton's helper process, which acts when the agent hangs");
    }
    this.#endHoldOff();
    this.group.extras.watchdog?.fenced(name, false);
    const announce = this.group.fences.resume();
    this.#followUpWork = bounded(signal, SWITCH_TIMEOUT_MS, announce).catch(() => {});
  }
}

function eventOf(progress: StopProgress, group: string, epoch: number): Event {
  if (progress.kind === "pause-failed") return { type: "pause-failed", group, epoch, message: progress.message };
  return { type: progress.kind === "fenced" ? "self-fenced" : "paused", group, epoch };
}
