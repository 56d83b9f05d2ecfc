/**
 * Carries out the engine's orders for one group, one at a time. A new order aborts the one before it and waits for its
 * end. Only the latest order is answered.
 *
 * @module
 */
import { onAbort } from "../../base/callbacks.ts";
import { atMost, bounded, elapsed, isTimeout } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import type { Cause, Command, Event, Failure } from "../../cluster/events.ts";
import { tryPauseMs } from "../../cluster/groups/try_pause.ts";
import type { Unprepared } from "../../cluster/reasons/happening.ts";
import { blindnessAfter } from "../../cluster/stopping/sight.ts";
import { emergencyStopMs, type StopTiming } from "../../cluster/stopping/stop_budget.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import { startingFor } from "../../os/programs.ts";
import { activateContext, deactivateContext } from "../../plugin/context.ts";
import type { DeactivationReason, PluginContext } from "../../plugin/contract.ts";
import type { Contexts } from "../contexts.ts";
import { saidOf } from "../fault_text.ts";
import type { Watchdog } from "../power/watchdog.ts";
import { GroupSwitch, type SwitchExtras } from "./dead_mans_switch.ts";
import { emergencyStop } from "./emergency_stop.ts";
import type { FrozenDefinitions } from "./frozen_definitions.ts";
import { leftoversOf, withMark } from "./leftover_processes.ts";
import { GroupMembers } from "./members.ts";
import { sweep, type Unswept } from "./sweep.ts";

/** An order that concerns one group. */
export type GroupOrder = Extract<Command, { do: "activate" | "deactivate" | "emergency-stop" }>;

/** The time for a look at the members of a resource that has started, in milliseconds. */
const LOOK_MS = 5_000;

/** The time for arming the dead man's switch of a group that is up, and for taking it back, in milliseconds. */
const GUARD_TIMEOUT_MS = 10_000;

/** The optional parts of a group's orders. */
export interface GroupOrdersExtras extends SwitchExtras {
  /** Remembers what runs while the group is frozen, for the agent's successor. */
  frozen?: Pick<FrozenDefinitions, "save" | "forget">;
  /** Resets the machine if nobody watches the lease any more. */
  watchdog?: Watchdog;
}

/** Carries out the orders of one group. */
export class GroupOrders {
  readonly #guard: GroupSwitch;
  readonly #inFlight = new InFlight();
  readonly #members: GroupMembers;
  readonly #stops = new RunningStops();
  /** The resources whose stop fails while nothing runs, once an operator was told. */
  readonly #excused = new Set<string>();
  /** The resources whose starts this agent has watched. */
  readonly #started = new Set<string>();
  #ticket = 0;
  /** True while all resources are up, and no order has been given since. */
  #up = false;
  /** True if the group came up while its lease lasted, and so before its switch could fire; until the next start. */
  #upInTime = false;
  #current = new AbortController();
  #idle: Promise<unknown> = Promise.resolve();
  /** The disarming after an emergency stop, for which the answer does not wait. */
  #disarming: Promise<void> = Promise.resolve();
  /** The search for processes of a group that is down, for which no answer waits. */
  #looking: Promise<void> = Promise.resolve();

  constructor(
    private group: GroupConfig,
    private readonly contexts: Contexts,
    /** Returns the times of the group under its present lease. */
    private readonly timing: () => StopTiming,
    private readonly answer: (event: Event) => void,
    private readonly extras: GroupOrdersExtras = {},
  ) {
    this.#guard = new GroupSwitch(group, contexts, timing, extras);
    this.#members = new GroupMembers(() => this.group, {
      os: contexts.os,
      server: contexts.server,
      mark: extras.mark,
      isDropIn: (type) => extras.releases?.isDropIn(type) ?? false,
      report: (happening) => extras.report?.(happening),
    });
  }

  /**
   * Tells the dead man's switch that the agent runs, and how long the lease lasts. This is cheap, and called at every
   * step.
   */
  live(): void {
    if (!this.#guard.isArmed) return;
    this.#guard.live();
    const isQuiet = this.#up && this.#inFlight.isEmpty && this.contexts.cloudCalls.isQuiet(this.group.name);
    void this.#guard.settle(isQuiet);
    if (isQuiet) this.#guard.reseal();
  }

  /** Tells the dead man's switch how the agent is about to end the machine. */
  machineEnds(action: "shutdown" | "reboot"): Promise<void> {
    return this.#guard.machineEnds(action);
  }

  /** Goes on with other options of the same resources. Only for a group that is down. */
  change(group: GroupConfig): void {
    this.group = group;
    this.#guard.change(group);
  }

  /** Takes the right to be the latest order. Called when the order is given, before anything is awaited. */
  ticket(): number {
    this.#up = false;
    return ++this.#ticket;
  }

  /** Carries the order out unless a later one has been given meanwhile. */
  async carryOut(order: GroupOrder, ticket: number): Promise<void> {
    if (ticket !== this.#ticket) return;
    const startedMs = performance.now();
    const later = new DOMException("a later order has come", "AbortError");
    if (order.do === "activate") this.#upInTime = false;
    if (order.do !== "deactivate") this.#stops.clear(later);
    else if (order.confirmed) {
      this.#stops.spare();
      this.extras.watchdog?.confirmed(order.group);
    }
    this.#current.abort(later);
    const current = this.#current = new AbortController();
    const before = this.#idle;
    let done = () => {};
    this.#idle = Promise.all([before, new Promise<void>((resolve) => done = resolve)]);
    try {
      // The switch must not release the group while an order may have a change in the cloud on its way.
      const unsettled = this.#guard.settle(false);
      // An emergency stop has no time to lose on work that was told to end and does not. It waits for that beside its
      // own work. In the cloud it only gives things back, so it does not wait for the switch either.
      if (order.do !== "emergency-stop") await Promise.all([before, unsettled]);
      if (ticket !== this.#ticket) return;
      const event = await this.#run(order, startedMs, before, current.signal);
      if (ticket !== this.#ticket) return;
      this.#up = event.type === "activated" && !event.failure && event.resource === this.group.resources.at(-1)?.name;
      if (this.#up) this.#cameUp();
      this.answer(event);
    } finally {
      done();
    }
  }

  /**
   * Removes what a predecessor of this process may have left. `mayBeUp`: nothing says that the group has been down here
   * since it was last up.
   */
  async sweep(signal: AbortSignal, mayBeUp = true): Promise<Unswept | undefined> {
    if (!this.#mayCarry) return undefined;
    const unswept = await sweep({
      resources: this.#addressesFirst(),
      members: this.#members,
      mayBeUp,
      deactivate: (resource, ms) => this.#deactivate(resource, "sweep", signal, ms),
      context: (resource, within) => this.#context(resource, within),
      excuse: ({ name: resource }, message) => {
        const happening = { kind: "stop-excused", group: this.group.name, resource, message } as const;
        if (!this.#excused.has(resource)) this.extras.report?.(happening);
        this.#excused.add(resource);
      },
      message,
    }, signal);
    if (unswept) return unswept;
    await this.#noteAll(true);
    this.#lookForLeftovers(AbortSignal.any([signal, this.#current.signal]));
    await this.extras.frozen?.forget(this.group);
    return undefined;
  }

  #cameUp(): void {
    const isLeased = this.contexts.leaseLeftMs(this.group.name) > 0;
    this.#upInTime = isLeased && this.#inFlight.isEmpty && !this.#guard.hasFired;
    this.#guard.tellSight();
  }

  async #noteAll(isDown: boolean): Promise<void> {
    await Promise.all(this.group.resources.map(({ name }) => this.#guard.note(name, isDown)));
  }

  /** Loads what the resources need, so that a failover need not wait for it. Failures are only reported. */
  async prepare(signal: AbortSignal, reportUnprepared: (failed: Unprepared) => void): Promise<void> {
    if (!this.#mayCarry) return;
    for (const resource of this.group.resources) {
      if (!resource.plugin.prepare) continue;
      try {
        await bounded(
          signal,
          resource.activateTimeoutMs,
          (within) => resource.plugin.prepare!(this.#context(resource, within)),
        );
      } catch (error) {
        if (!signal.aborted) reportUnprepared({ name: resource.name, failure: failureOf(error) });
      }
    }
  }

  /** Ends the work that is in flight, and the dead man's switch. Only for a group that is down. */
  async close(): Promise<void> {
    this.#ticket += 1;
    const reason = new DOMException("the agent stops", "AbortError");
    this.#stops.clear(reason);
    this.#current.abort(reason);
    await this.#idle;
    await this.#disarming;
    await this.#looking;
  }

  /**
   * Arms or disarms the dead man's switch, and the watchdog, of a group that is up. Only arming is answered. The group
   * has no other order meanwhile; one that comes ends the arming.
   */
  async guard(armed: boolean): Promise<void> {
    const { name } = this.group;
    if (!armed) {
      // The disarming must not wait for the disk: a thaw may come meanwhile, and it arms the switch after that.
      await Promise.all([this.disarm(), this.#noteFrozen()]);
      return;
    }
    const { signal } = this.#current;
    let failure: Failure | undefined;
    try {
      await bounded(signal, GUARD_TIMEOUT_MS, async (within) => {
        await this.#guard.arm(within);
        await this.extras.watchdog?.hold(name, within);
        for (const resource of this.group.resources) {
          if (!this.#started.has(resource.name)) await (await this.#watchStart(resource, within, true))();
        }
      });
    } catch (error) {
      failure = failureOf(error);
      // The group stays frozen, and a switch that was armed too late, or without the watchdog, would stop it.
      if (!signal.aborted) await atMost(GUARD_TIMEOUT_MS, this.disarm());
    }
    if (!failure && !signal.aborted) {
      this.#up = true;
      this.#cameUp();
    }
    // If the agent dies from now on, the switch stops what runs.
    const forgotten = failure ? undefined : this.extras.frozen?.forget(this.group);
    if (!signal.aborted) this.answer({ type: "guarded", group: name, ...(failure ? { failure } : {}) });
    await forgotten;
  }

  /** Replaces the dead man's switch by one with the present times and servers. Returns why that has failed. */
  async renew(): Promise<Failure | undefined> {
    try {
      await bounded(this.#current.signal, GUARD_TIMEOUT_MS, (within) => this.#guard.renew(within));
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  /** Gives the switch the present times of the group, and answers. */
  async retime(request: number): Promise<void> {
    const failure = await this.renew();
    this.answer({ type: "retimed", group: this.group.name, request, ...(failure ? { failure } : {}) });
  }

  async #noteFrozen(): Promise<void> {
    try {
      await this.extras.frozen?.save(this.group);
    } catch (error) {
      this.extras.report?.({ kind: "freeze-not-noted", group: this.group.name, message: message(error) });
    }
  }

  /** Disarms the dead man's switch, and the watchdog, of a group that is down or frozen. */
  disarm(): Promise<void> {
    this.extras.watchdog?.release(this.group.name);
    return this.#guard.disarm();
  }

  async #run(
    order: GroupOrder,
    startedMs: number,
    before: Promise<unknown>,
    signal: AbortSignal,
  ): Promise<Event> {
    const { group, epoch } = order;
    if (order.do === "emergency-stop") {
      if (order.again) this.extras.watchdog?.confirmed(group);
      else this.extras.watchdog?.emergencyStop(group);
      const letGo = this.#guard.hold();
      const failure = await this.#emergencyStop(order, startedMs, before, signal).finally(letGo);
      return { type: "emergency-stopped", group, epoch, ...(failure ? { failure } : {}) };
    }
    const { resource } = order;
    const config = this.group.resources.find(({ name }) => name === resource)!;
    if (order.do === "deactivate" && order.confirmed) await this.#confirm(signal);
    await elapsed(tryPauseMs(order.attempt), signal);
    const failure = order.do === "activate"
      ? await this.#activate(config, order, signal)
      : await this.#takeDown(config, order.cause, signal);
    return {
      type: order.do === "activate" ? "activated" : "deactivated",
      group,
      resource,
      epoch,
      ...(failure ? { failure } : {}),
    };
  }

  /** Lets the switch go by the lease again. The stop goes on without one: it only takes things down. */
  async #confirm(signal: AbortSignal): Promise<void> {
    try {
      await bounded(signal, GUARD_TIMEOUT_MS, (within) => this.#guard.confirm(within));
    } catch (error) {
      if (!signal.aborted) {
        this.extras.report?.({ kind: "switch-lost", group: this.group.name, message: message(error) });
      }
    }
  }

  /**
   * Returns a function that tells the switch, and the engine, whether Baton sees what the start of a resource has left.
   * Neither ever rejects.
   */
  async #watchStart(resource: ResourceConfig, signal: AbortSignal, isUp = false): Promise<() => Promise<void>> {
    const isUnit = this.#members.isUnit(resource);
    if (!isUnit && !this.#guard.wantsMembers(resource)) return () => Promise.resolve();
    const unknown = { all: [], clients: [], outside: undefined, logins: [] };
    this.#guard.started(resource, blindnessAfter(unknown));
    const look = await bounded(signal, LOOK_MS, () => this.#members.watchStart(resource, signal, isUp), 0)
      .catch(() => () => Promise.resolve(unknown));
    return async () => {
      this.#started.add(resource.name);
      const blindness = blindnessAfter(await bounded(signal, LOOK_MS, look, 0).catch(() => unknown));
      this.#guard.started(resource, blindness);
      const { killsFirst, stopTimeMs } = this.timing();
      if (!blindness || !killsFirst || stopTimeMs || signal.aborted) return;
      this.extras.report?.({ kind: "lease-shortened", group: this.group.name, resource: resource.name, blindness });
      this.answer({ type: "unseen", group: this.group.name });
    };
  }

  async #activate(
    resource: ResourceConfig,
    { cause, epoch, lost, discards }: Extract<GroupOrder, { do: "activate" }>,
    signal: AbortSignal,
  ): Promise<Failure | undefined> {
    const took = this.contexts.times.measure(resource.name, "startMs");
    try {
      const look = await bounded(signal, resource.activateTimeoutMs, async (within) => {
        await this.#inFlight.ended(resource.name, within);
        await this.#guard.arm(within);
        await this.extras.watchdog?.hold(this.group.name, within);
        const look = await this.#watchStart(resource, signal);
        await this.#guard.note(resource.name, false);
        // An order that came too late must not begin.
        within.throwIfAborted();
        const context = this.contexts.starts.watching(resource.name, this.#context(resource, within));
        const reason = cause === "stop" || cause === "emergency-stop" ? "start" : cause;
        const work = startingFor(
          this.extras.mark,
          async () => await resource.plugin.activate(activateContext(context, reason, epoch, lost, discards)),
        );
        this.#inFlight.track(resource.name, work);
        await work;
        return look;
      });
      took();
      await look();
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  async #takeDown(resource: ResourceConfig, cause: Cause, signal: AbortSignal): Promise<Failure | undefined> {
    try {
      const reason = cause === "start" ? "stop" : cause;
      await this.#deactivate(resource, reason, signal, resource.deactivateTimeoutMs);
      if (resource !== this.group.resources[0]) return undefined;
      this.#stops.clear(new DOMException("the group is down", "AbortError"));
      await this.disarm();
      this.#lookForLeftovers(signal);
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  /**
   * Tidies up after a group that is down, and looks for processes that no resource has ended as its members. The search
   * ends with `signal`, because the processes of a later order are no leftover processes.
   */
  #lookForLeftovers(signal: AbortSignal): void {
    const { mark, report } = this.extras;
    if (mark === undefined) return;
    const released = { group: this.group.name, server: this.contexts.server, mark };
    this.#looking = this.#looking.then(async () => {
      await this.#members.tidy();
      if (this.group.resources.some((resource) => resource.keepsLeftovers || this.#members.canHave(resource))) return;
      const leftovers = await leftoversOf(released, this.contexts.os, signal);
      if (leftovers !== null) report?.(leftovers);
    });
  }

  /**
   * An agent that has hung finds its group stopped by the switch. It says so at once, because a machine on which agents
   * hang may be too slow to repeat the stop in time. The stop still runs, so that each type tidies up.
   */
  async #emergencyStop(
    { group, epoch, budgetMs }: Extract<GroupOrder, { do: "emergency-stop" }>,
    startedMs: number,
    before: Promise<unknown>,
    signal: AbortSignal,
  ): Promise<Failure | undefined> {
    const timing = this.timing();
    const stopping = emergencyStop(
      {
        resources: this.#addressesFirst(),
        before,
        deactivate: (resource, ms, graceMs) => {
          const stop = (own: AbortSignal) => this.#stop(resource, "emergency-stop", own);
          return bounded(signal, ms, (within) => this.#stops.run(resource.name, within, stop), graceMs);
        },
        awaitMembers: (resource, ms) =>
          bounded(signal, ms, (within) => this.#members.awaited(resource, ms, within), 0).catch(() => {}),
        kill: (failed, ms, graceMs) => bounded(signal, ms, (within) => this.#kill(failed, within), graceMs),
        message,
      },
      emergencyStopMs(budgetMs, this.extras.emergencyStop ?? "shutdown", timing.stopTimeMs),
      startedMs,
      timing,
    );
    const isDown = this.#upInTime && await Promise.race([this.#guard.hasStopped(signal), stopping.then(() => false)]);
    if (isDown && !signal.aborted) this.answer({ type: "emergency-stopped", group, epoch });
    const left = await stopping;
    if (signal.aborted) return failureOf(signal.reason);
    if (left.length > 0 && !isDown) return { code: FAULT_CODES.internal, message: left.join("; ") };
    const rest = [this.disarm(), this.extras.frozen?.forget(this.group), this.#noteAll(true), this.#members.tidy()];
    this.#disarming = Promise.all(rest).then(() => {}, () => {});
    return undefined;
  }

  /** Ends by force the resources that a stop did not end, and every process of the group that still runs. */
  async #kill(failed: readonly ResourceConfig[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { os } = this.contexts;
    const { mark } = this.extras;
    const [left] = await Promise.all([
      mark === undefined ? [] : os.killMarked(mark, signal),
      ...failed.map(async (resource) => {
        const commands = await resource.plugin.kill?.(this.#context(resource, signal)) ?? [];
        // The resource itself is asked right after this whether it helped.
        for (const command of commands) await os.exec(command, { signal }).catch(() => {});
      }),
    ]);
    if (left.length > 0) throw new Error(`can't be killed: ${left.join(", ")}`);
  }

  /** Stops a resource in order, and ends its members. */
  async #deactivate(
    resource: ResourceConfig,
    reason: DeactivationReason,
    signal: AbortSignal,
    timeoutMs: number,
  ): Promise<void> {
    const untilMs = performance.now() + timeoutMs;
    const took = this.contexts.times.measure(resource.name, "stopMs");
    await bounded(signal, timeoutMs, async (within) => {
      if (!await this.#stops.succeeds(resource.name, within)) await this.#stop(resource, reason, within);
      await this.#members.end(resource, untilMs, within);
    });
    if (reason !== "sweep") took();
    await this.#guard.note(resource.name, true);
  }

  /** Runs the resource's own stop. */
  async #stop(resource: ResourceConfig, reason: DeactivationReason, signal: AbortSignal): Promise<void> {
    const down = async () => {
      if (!resource.plugin.cloudOnly) this.contexts.changing(this.group.name, resource.name);
      const context = deactivateContext(this.#context(resource, signal), reason);
      await startingFor(this.extras.mark, () => resource.plugin.deactivate(context));
    };
    const again = this.#inFlight.has(resource.name);
    await down();
    if (!again) return;
    // An activation that was told to end and has not may have put the resource up again meanwhile.
    await this.#inFlight.ended(resource.name, signal);
    signal.throwIfAborted();
    await down();
  }

  /**
   * True if this server may carry the group. On other servers the resources have no options, so nothing can be done for
   * them, or could have been.
   */
  get #mayCarry(): boolean {
    return this.group.servers.includes(this.contexts.server);
  }

  #addressesFirst(): ResourceConfig[] {
    const reversed = this.group.resources.toReversed();
    return [...reversed.filter(({ plugin }) => plugin.address), ...reversed.filter(({ plugin }) => !plugin.address)];
  }

  /** Returns the context of a call. Every process that it starts carries the mark of the group and the resource. */
  #context(resource: ResourceConfig, signal: AbortSignal): PluginContext {
    const subject = {
      name: resource.name,
      options: resource.options,
      group: this.group.name,
      servers: this.group.servers,
      deactivateTimeoutMs: resource.deactivateTimeoutMs,
      keepsLeftovers: resource.keepsLeftovers,
    };
    const context = this.contexts.of(subject, signal);
    const { mark } = this.extras;
    return mark === undefined
      ? context
      : withMark(context, mark, this.#members.canHave(resource) ? resource.name : undefined);
  }
}

function failureOf(error: unknown): Failure {
  const timedOut = isTimeout(error);
  return { ...saidOf(error), ...(timedOut ? { timedOut } : {}) };
}

function message(error: unknown): string {
  if (error instanceof Fault) return error.remedy === "" ? error.message : `${error.message}; ${error.remedy}`;
  return error instanceof Error ? error.message : String(error);
}

// Keeps track of the stops that an emergency stop has begun. When a majority confirms this server, an ordinary stop
// takes its place. That neither cuts off a stop that runs nor repeats one that has succeeded: many fail if nothing
// runs.

interface Stop {
  ended: Promise<void>;
  end: AbortController;
  /** True once the signal of the emergency stop ends it no more. */
  spared: boolean;
}

/** The stops of one group that run or have succeeded. */
class RunningStops {
  readonly #stops = new Map<string, Stop>();

  /** Runs the stop of a resource. It ends with `signal`, unless it is spared by then. */
  async run(resource: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    signal.throwIfAborted();
    const end = new AbortController();
    const stop = { ended: work(end.signal), end, spared: false };
    this.#stops.set(resource, stop);
    const left = Promise.withResolvers<never>();
    const off = onAbort("the end of a stop", signal, () => {
      if (stop.spared) return left.reject(signal.reason);
      this.#stops.delete(resource);
      end.abort(signal.reason);
    });
    try {
      await Promise.race([stop.ended, left.promise]);
    } catch (error) {
      if (!stop.spared && this.#stops.get(resource) === stop) this.#stops.delete(resource);
      throw error;
    } finally {
      off();
    }
  }

  /** Lets the stops that run outlive their emergency stop. */
  spare(): void {
    for (const stop of this.#stops.values()) stop.spared = true;
  }

  /** Waits for the spared stop of a resource, which ends with `signal` now. Returns whether it has succeeded. */
  async succeeds(resource: string, signal: AbortSignal): Promise<boolean> {
    const stop = this.#stops.get(resource);
    if (!stop?.spared) return false;
    this.#stops.delete(resource);
    const off = onAbort("the end of a stop", signal, () => stop.end.abort(signal.reason));
    if (signal.aborted) stop.end.abort(signal.reason);
    const succeeded = await stop.ended.then(() => true, () => false).finally(off);
    signal.throwIfAborted();
    return succeeded;
  }

  /** Ends and forgets all stops. */
  clear(reason: unknown): void {
    for (const { end } of this.#stops.values()) end.abort(reason);
    this.#stops.clear();
  }
}

// Keeps track of the activations that run, including those that nobody waits for any more.
//
// A plugin that does not honour its signal is left behind, but its work may still take effect: it could put up what has
// just been taken down. So a resource does not count as down before its activation has really ended.

/** The activations of one group. */
export class InFlight {
  readonly #running = new Map<string, Promise<void>>();

  /** Notes an activation for as long as it runs. */
  track(resource: string, work: Promise<unknown>): void {
    const noted: Promise<void> = work.then(() => {}, () => {}).finally(() => {
      if (this.#running.get(resource) === noted) this.#running.delete(resource);
    });
    this.#running.set(resource, noted);
  }

  get isEmpty(): boolean {
    return this.#running.size === 0;
  }

  has(resource: string): boolean {
    return this.#running.has(resource);
  }

  /** Resolves when no activation of the resource runs. Throws a {@linkcode Fault} if `signal` aborts before that. */
  async ended(resource: string, signal: AbortSignal): Promise<void> {
    const work = this.#running.get(resource);
    if (!work) return;
    let late = () => {};
    const tooLate = new Promise<never>((_, reject) => {
      late = () =>
        reject(
          new Fault(FAULT_CODES.timeout, `an activation of ${resource} was told to end and still runs`, {
            symptom: "too-slow",
            uncertain: true,
            remedy: "its type does not honour the signal it is given",
          }),
        );
    });
    const off = onAbort("the wait for an activation", signal, late);
    if (signal.aborted) late();
    try {
      await Promise.race([work, tooLate]);
    } finally {
      off();
    }
  }
}
