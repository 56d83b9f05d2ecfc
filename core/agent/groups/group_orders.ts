/**
 * Executes the engine's orders for one group on this server, and is the agent's only way to that group. Orders run one
 * at a time. A new order aborts the previous one and waits for it to end. Only the result of the latest order is
 * reported to the engine.
 *
 * The work itself is in `resource_starts.ts`, `graceful_stops.ts`, `group_self_fencing.ts`, `group_cleanup.ts` and
 * `group_guard.ts`. "The switch" is the group's dead man's switch (`dead_mans_switch.ts`). It may *release* the group
 * to the other servers only while the group is *quiet*: up, and without an order or a cloud change in flight.
 *
 * @module
 */
import { soon } from "../../base/callbacks.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import type { Command, Event, Failure } from "../../cluster/events.ts";
import { retryDelayMs } from "../../cluster/groups/retry_delay.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import type { Unprepared } from "../../cluster/reasons/journal_events.ts";
import type { StopTiming } from "../../cluster/stopping/stop_budget.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { Contexts } from "../contexts.ts";
import { failureOf } from "../fault_text.ts";
import type { CleanupFailure } from "./cleanup_failures.ts";
import { GracefulStops } from "./graceful_stops.ts";
import { GroupCleanup } from "./group_cleanup.ts";
import { GroupGuard } from "./group_guard.ts";
import { GroupSelfFencing } from "./group_self_fencing.ts";
import type { InheritedSwitch, WaitingSwitch } from "./inherited_switch.ts";
import { type GroupOrdersExtras, LocalGroup } from "./local_group.ts";
import type { UnfinishedStart } from "./overlaps.ts";
import { ResourceStarts } from "./resource_starts.ts";
import { StartTracking } from "./start_tracking.ts";

/** An order that concerns one group. */
export type GroupOrder = Extract<Command, { do: "activate" | "deactivate" | "emergency-stop" | "resume" }>;

/** The delay before the next attempt to replace the previous agent's switch. */
const REPLACE_RETRY_DELAY_MS = 1_000;

/** Executes the orders of one group. */
export class GroupOrders {
  readonly #group: LocalGroup;
  readonly #tracking: StartTracking;
  readonly #guard: GroupGuard;
  readonly #cleanup: GroupCleanup;
  readonly #starts: ResourceStarts;
  readonly #gracefulStops: GracefulStops;
  readonly #selfFencing: GroupSelfFencing;
  /** The number of orders so far, and so the ticket of the latest. */
  #ticket = 0;
  /** True while all resources are up, and no order has been given since. */
  #isUp = false;
  /** Like `#isUp`, but also true while a service that already listens has an unfinished start job. */
  #isAllStarted = false;
  /** Aborts at the next order that is not a start. */
  #startSequence = new AbortController();
  #currentOrder = new AbortController();
  /** Each aborts a repair that is in flight. */
  readonly #repairs = new Set<AbortController>();
  /** Resolves when all orders and repairs so far have ended. */
  #idle: Promise<unknown> = Promise.resolve();

  constructor(
    config: GroupConfig,
    contexts: Contexts,
    timing: () => StopTiming,
    answer: (event: Event) => void,
    extras: GroupOrdersExtras = {},
  ) {
    const group = this.#group = new LocalGroup(config, contexts, timing, answer, extras);
    this.#tracking = new StartTracking(group);
    this.#guard = new GroupGuard(group, this.#tracking);
    this.#cleanup = new GroupCleanup(group);
    this.#starts = new ResourceStarts(group, this.#tracking);
    this.#gracefulStops = new GracefulStops(group, this.#guard, this.#cleanup);
    this.#selfFencing = new GroupSelfFencing(group, this.#guard);
  }

  /**
   * Returns a ticket that marks a new order as the latest. Called when the order is issued, before anything is awaited.
   */
  ticket(): number {
    this.#isUp = this.#isAllStarted = false;
    return ++this.#ticket;
  }

  /** Executes the order, unless a later one has been issued meanwhile. */
  async execute(order: GroupOrder, ticket: number): Promise<void> {
    if (ticket !== this.#ticket) return;
    const superseded = new DOMException("superseded by a newer operation on the group", "AbortError");
    if (order.do === "activate") this.#selfFencing.starting();
    if (order.do !== "deactivate") this.#group.runningStops.clear(superseded);
    else if (order.confirmed) {
      this.#group.runningStops.spare();
      this.#group.extras.watchdog?.confirmed(order.group);
    }
    this.#currentOrder.abort(superseded);
    if (order.do !== "activate") {
      this.#startSequence.abort();
      this.#startSequence = new AbortController();
    }
    if (order.do === "emergency-stop") {
      this.#repairs.forEach((repair) => repair.abort(superseded));
      this.#group.overlaps.abort(superseded);
    }
    const current = this.#currentOrder = new AbortController();
    const before = this.#idle;
    let done = () => {};
    this.#idle = Promise.all([before, new Promise<void>((resolve) => done = resolve)]);
    try {
      // The switch must not release the group while an order may have a cloud change in flight.
      const releaseBlocked = this.#group.switch.setQuiet(false);
      // Self-fencing waits neither for the aborted order nor for the switch, because it only gives cloud resources up
      // and takes none.
      if (order.do !== "emergency-stop") await Promise.all([before, releaseBlocked]);
      if (ticket !== this.#ticket) return;
      const startSequence = this.#startSequence.signal;
      const { event, finished } = await this.#run(order, current.signal);
      if (ticket !== this.#ticket) return;
      const isLast = event.type === "activated" && event.resource === this.#group.resources.at(-1)?.name;
      this.#isAllStarted = (isLast || event.type === "resumed") && !event.failure;
      this.#noteUp();
      this.#group.answer(event);
      if (!finished || order.do !== "activate") return;
      done();
      const failure = await finished;
      if (startSequence.aborted) return;
      if (!failure) this.#noteUp();
      const { group, resource, epoch } = order;
      this.#group.answer({ type: "start-finished", group, resource, epoch, ...defined({ failure }) });
    } finally {
      done();
    }
  }

  async #run(order: GroupOrder, signal: AbortSignal): Promise<{ event: Event } & Partial<UnfinishedStart>> {
    const { group, epoch } = order;
    if (order.do === "emergency-stop") {
      const failure = await this.#selfFencing.fence(order, signal);
      return { event: { type: "emergency-stopped", group, epoch, ...defined({ failure }) } };
    }
    if (order.do === "resume") {
      const failure = await this.#selfFencing.resume(signal).then(() => undefined, failureOf);
      return { event: { type: "resumed", group, epoch, ...defined({ failure }) } };
    }
    this.#selfFencing.endHoldOff();
    const { resource } = order;
    if (order.do === "deactivate" && order.confirmed) await this.#guard.followLeaseAgain(signal);
    await elapsed(retryDelayMs(order.attempt), signal);
    if (order.do === "deactivate") {
      const failure = await this.#gracefulStops.stop(order, signal);
      return { event: { type: "deactivated", group, resource, epoch, ...defined({ failure }) } };
    }
    const outcome = await this.#starts.start(order, signal);
    return outcome && "finished" in outcome
      ? { event: { type: "activated", group, resource, epoch, unfinished: true }, ...outcome }
      : { event: { type: "activated", group, resource, epoch, ...defined({ failure: outcome }) } };
  }

  #noteUp(): void {
    this.#isUp = this.#isAllStarted && !this.#group.overlaps.hasUnfinishedStart;
    if (!this.#isUp) return;
    this.#cameUp();
    this.endExpectedStarts();
  }

  #cameUp(): void {
    this.#selfFencing.cameUp();
    this.#group.switch.reportTracking();
  }

  /** Sends the dead man's switch the remaining time of the lease. This is cheap, and called after every step. */
  updateSwitch(): void {
    if (!this.#group.switch.isArmed) return;
    this.#group.switch.updateLease();
    const isQuiet = this.#isUp && this.#group.inFlightStarts.isEmpty && this.#repairs.size === 0 &&
      this.#group.contexts.cloudCalls.isQuiet(this.#group.name);
    void this.#group.switch.setQuiet(isQuiet);
    if (!isQuiet) return;
    this.#group.switch.refreshRelease();
    const newlyUnpausable = this.#group.fences.takeNewlyUnpausable();
    // Deferred, because the engine may be in the middle of a step.
    if (newlyUnpausable) {
      const { resource, why } = newlyUnpausable;
      soon("a shorter lease", () => this.#tracking.shortenLeaseIfNeeded(resource, { kind: "unpausable", why }));
    }
  }

  /**
   * Runs the startup cleanup, which stops what a previous agent may have left running. `mayBeUp`: there is no evidence
   * that the group has been down here since it was last up.
   */
  async startupCleanup(signal: AbortSignal, mayBeUp = true): Promise<CleanupFailure | undefined> {
    if (!this.#group.mayRunHere) return undefined;
    const cleanupFailure = await this.#cleanup.atStartup(signal, mayBeUp);
    if (cleanupFailure) return cleanupFailure;
    await this.#group.setAllDown(true);
    this.#cleanup.searchForLeftovers(AbortSignal.any([signal, this.#currentOrder.signal]));
    await this.#group.extras.frozen?.forget(this.#group.config);
    return undefined;
  }

  /** Repairs a resource in place. Resolves with false if that is not allowed now; `address_repairs.ts` has the proof. */
  async repair(name: string, timeoutMs: number): Promise<boolean> {
    const resource = this.#group.resources.find((one) => one.name === name);
    const isLeased = this.#group.contexts.leaseLeftMs(this.#group.name) > 0;
    if (!resource?.plugin.repair || !this.#isUp || !isLeased || this.#group.switch.hasFired) return false;
    const repair = new AbortController();
    this.#repairs.add(repair);
    const work = bounded(repair.signal, timeoutMs, async (within) => {
      await this.#group.switch.setQuiet(false);
      within.throwIfAborted();
      await resource.plugin.repair!.run(this.#group.context(resource, within));
    }).finally(() => this.#repairs.delete(repair));
    // Self-fencing gives up an address that exists only in the cloud, and must do so again if this repair completes
    // after it.
    if (resource.plugin.cloudOnly) this.#group.inFlightStarts.track(name, work);
    this.#idle = Promise.allSettled([this.#idle, work]).then(() => {});
    await work;
    return true;
  }

  /** Aborts the work in flight, and waits for it to end. It does not disarm the dead man's switch. */
  async close(): Promise<void> {
    this.#ticket += 1;
    this.#group.policies.forget();
    const reason = new DOMException("the agent is stopping", "AbortError");
    this.#group.runningStops.clear(reason);
    this.#currentOrder.abort(reason);
    this.#startSequence.abort();
    this.#repairs.forEach((repair) => repair.abort(reason));
    this.#group.overlaps.abort(reason);
    await this.#idle;
    await this.#group.overlaps.ended();
    this.#selfFencing.endHoldOff();
    await this.#selfFencing.ended();
    await this.#cleanup.ended();
  }

  /**
   * Arms or disarms the dead man's switch and the watchdog of a group that is up, for a thaw or a freeze. Only the
   * result of arming is reported. The group has no other order meanwhile; a new one aborts the arming.
   */
  async guard(armed: boolean): Promise<void> {
    if (!armed) return await this.#guard.freeze();
    const { name } = this.#group;
    const { signal } = this.#currentOrder;
    const failure = await this.#guard.arm(signal);
    if (!failure && !signal.aborted) {
      this.#isUp = true;
      this.#cameUp();
    }
    // If the agent dies from now on, the switch stops what runs.
    const forgotten = failure ? undefined : this.#group.extras.frozen?.forget(this.#group.config);
    if (!signal.aborted) this.#group.answer({ type: "guarded", group: name, ...(failure ? { failure } : {}) });
    await forgotten;
  }

  /**
   * Takes over the running group of the previous agent, and replaces that agent's switch by a new one. No order aborts
   * the replacement, because the old switch would otherwise fire during whatever the group does next.
   */
  async inherit(previous: InheritedSwitch, signal: AbortSignal): Promise<void> {
    const current = this.#currentOrder.signal;
    this.#group.switch.inherit(previous);
    let failure = await this.#guard.renew(signal);
    if (signal.aborted) return;
    if (failure) {
      this.#group.extras.report?.({ kind: "switch-lost", group: this.#group.name, message: failure.message });
    }
    await this.#tracking.watchRunning(current);
    // The old switch guards the group meanwhile.
    while (failure && await elapsed(REPLACE_RETRY_DELAY_MS, current)) failure = await this.#guard.renew(signal);
    // If an order has been issued since the agent started, the group may no longer be up.
    if (this.#ticket > 0) return;
    this.#isUp = true;
    this.#cameUp();
  }

  /** Replaces the dead man's switch by one with the current timing and servers. Returns the failure, if any. */
  renew(): Promise<Failure | undefined> {
    return this.#guard.renew(this.#currentOrder.signal);
  }

  /** Gives the switch the group's current timing, and reports the result to the engine. */
  async retime(request: number): Promise<void> {
    const failure = await this.renew();
    this.#group.answer({ type: "retimed", group: this.#group.name, request, ...(failure ? { failure } : {}) });
  }

  /** Disarms the dead man's switch, and the watchdog, of a group that is down or frozen. */
  disarm(): Promise<void> {
    return this.#guard.disarm();
  }

  /** True while a dead man's switch guards the group. */
  get isGuarded(): boolean {
    return this.#group.switch.isArmed;
  }

  /** Hands the running group over to the next agent. */
  handOver(): Promise<WaitingSwitch | undefined> {
    return this.#group.switch.handOver();
  }

  /** Informs the dead man's switch that the agent is about to shut down or reboot the machine. */
  notePowerAction(action: "shutdown" | "reboot"): Promise<void> {
    return this.#group.switch.notePowerAction(action);
  }

  /** Applies new options to the same resources. Only for a group that is down. */
  change(group: GroupConfig): void {
    this.#group.change(group);
  }

  /** Loads what the resources need, so that a failover need not wait for it. */
  prepare(signal: AbortSignal, reportUnprepared: (failed: Unprepared) => void): Promise<void> {
    return this.#starts.prepare(signal, reportUnprepared);
  }

  /** Probes whether the addresses are free, while another server hands the group over to this one. */
  probeEarly(): void {
    this.#starts.probeEarly();
  }

  /** Puts an address of the frozen group back on its interface. */
  restoreAddress(resource: ResourceConfig, epoch: number, signal: AbortSignal): Promise<void> {
    return this.#starts.restoreAddress(resource, epoch, signal);
  }

  /** Lets the service manager start the group's services, until Baton next stops them. */
  allowStarts(): void {
    this.#group.policies.allow();
  }

  /** Notes which resources of the adopted group are not running, and so will be started after the thaw. */
  expectStarts(resources: readonly ResourceConfig[]): void {
    this.#tracking.expectStarts(resources);
  }

  /** Stops expecting those starts. */
  endExpectedStarts(): void {
    this.#tracking.endExpectedStarts();
  }

  /** Returns whether this agent has started or stopped a resource. */
  hasHandled(resource: string): boolean {
    return this.#group.hasHandled(resource);
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  /** Returns what only this server knows about the running group. */
  troubles(): Trouble[] {
    return this.#gracefulStops.troubles() ?? (this.#isUp ? this.#group.fences.troubles() : []);
  }

  /** Returns whether the latest start of a resource left processes, and none that Baton can't track. */
  tracks(resource: string): boolean {
    return this.#group.fences.isFullyTracked({ name: resource }) || this.#group.processes.hasExitedEarly(resource);
  }
}
