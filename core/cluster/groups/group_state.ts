/**
 * The state of one group on this server, and a read-only view of it for the engine's other components. `group.ts` is
 * the state machine that changes it. In names, "sweep" is the startup cleanup, which stops what a previous agent has
 * left, and "emergency" is self-fencing. The state tree keeps these names.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { Cause, Failure } from "../events.ts";
import { type FailedCleanup, newSelfFencing, type Pause, type SelfFencingState } from "../stopping/self_fencing.ts";
import { newResourceFailures, ResourceFailures, type ResourceFailuresState } from "../recovery/resource_failures.ts";
import type { Why } from "../reasons/why.ts";
import type { GroupSpec } from "../spec.ts";
import type { Phase } from "./phase.ts";
import type { GroupStatus } from "./status.ts";

/** A start that waits for monitors (`recovery/grace.ts`). */
export interface MonitorWait {
  /** The resource that waits for its check; null if all are up, and the group waits. */
  resource: string | null;
  /** The monitors that have not passed yet. */
  monitors: readonly string[];
  /** True once the monitors have been notified of the start. */
  told: boolean;
  /** When the group began to start. */
  beganMs: number;
}

/**
 * A resource that was reported started while its start job still ran. The job is running or has failed (`overlap.ts`).
 */
export interface UnfinishedStart {
  resource: string;
  failure: Failure | null;
}

/** A failed stop of a resource that has the default final action (`stopping/failed_stops.ts`). */
export interface FailedStop {
  /** The reason for the stop. */
  why: Why;
  /** When the stop is retried; Infinity during an attempt. */
  retryMs: number;
  /** True if the latest attempt was not permitted to kill the resource. */
  isSpared: boolean;
  /** True once an operator has confirmed that the resource is down. */
  isExcused: boolean;
  /** Monitor -> its failed checks in a row. Null if the group does not serve. */
  failedChecks: Map<string, number> | null;
  /** The latest time at which the other servers could not have taken over. */
  noTakeoverMs: number;
  /** When the group was pinned so that the agent can exit; null if it was not. */
  pinnedMs: number | null;
}

/** One group on one server. */
export interface GroupState {
  readonly name: string;
  phase: Phase;
  epoch: number;
  /** The lease, or the pending claim to one; null if there is neither. */
  lease: Lease | null;
  /** The earliest time of the next claim. */
  nextClaimMs: number;
  /** The number of resources that may be active, from the first one on. */
  raised: number;
  /** Resources from this index on have been started since the group was last reported online. */
  startedFrom: number;
  /** Null if no start waits for monitors. */
  awaited: MonitorWait | null;
  unfinished: readonly UnfinishedStart[];
  /** True while the start of the group waits only for the jobs in `unfinished`. */
  finishing: boolean;
  /** The latest attempt of the current start that timed out without an answer from AWS (`cloud_addresses.ts`). */
  unansweredStart?: { resource: string; failure: Failure };
  /** The addresses that stay on this server during the current restart (`overlap.ts`). */
  kept: readonly string[];
  /** The cause of the latest start or stop. */
  cause: Cause;
  /** The reason for the current phase. */
  why: Why;
  /** When the current phase began. */
  sinceMs: number;
  /** When this engine first had the group in its configuration. */
  readonly bornMs: number;
  /** The failures that are recorded against this server for the group. Placement prefers servers with fewer. */
  errors: number;
  /** The end of the cool-down after a failed start. Until then, this server is not eligible. */
  coolUntilMs: number;
  /** True if self-fencing has failed too, and its final action was triggered. */
  lost: boolean;
  /**
   * True if the group runs here without a lease, because the voters have confirmed its freeze (`freeze/pins.ts`).
   *
   * Invariant: while it is true, this server's pin is in force, and its confirmation is on disk. With several servers,
   * it becomes true only after the pin has reached another disk or the witness. A group that stays online when it
   * becomes false has its lease and its dead man's switch.
   */
  frozen: boolean;
  /** Present if the group is frozen and offline here, and an operator may run it by hand (`freeze/unmanaged.ts`). */
  isUnmanaged?: true;
  /** The number of attempts of the command that is in flight. */
  attempt: number;
  /** The index down to which resources are being stopped. With `again`, they are then restarted. */
  floor: number;
  again: boolean;
  /** Failovers because of failed activations here, since the group was last online. */
  failovers: number;
  /** Resources from this index on stay down until the group's next start, or until an operator requests them. */
  ceiling: number;
  /** How long the latest start and the latest stop took here, in milliseconds; null before the first. */
  startTookMs: number | null;
  stopTookMs: number | null;
  /** True if this drained server has sent the group away, and it has not been online anywhere since. */
  sentAway: boolean;
  /** The server that had failed while running the group when this one took over. */
  lostServer: string | undefined;
  /** The servers whose writes an operator has discarded for this start. */
  discards: readonly string[];
  /** While the startup cleanup fails: whether part of the group is seen running. Otherwise null. */
  leftover: "seen" | "unseen" | null;
  /** While the startup cleanup fails: the resources that it has failed to stop, if they are known. */
  unswept: readonly string[];
  /** True if an operator has confirmed that nothing is left, so the next cleanup counts as a success. */
  excused: boolean;
  /** Present only in the phase `stuck`. */
  failedStop?: FailedStop;
  /** The progress of self-fencing. */
  emergency: SelfFencingState;
  failures: ResourceFailuresState;
}

/** Returns the initial state of a group, which may have leftovers. With `adopts`, it is frozen and may keep running. */
export function newGroup(name: string, nowMs: number, adopts = false): GroupState {
  return {
    name,
    phase: adopts ? "adopting" : "sweeping",
    epoch: 0,
    lease: null,
    nextClaimMs: -Infinity,
    raised: 0,
    startedFrom: Infinity,
    awaited: null,
    unfinished: [],
    finishing: false,
    kept: [],
    cause: "start",
    why: { kind: "agent-started" },
    sinceMs: nowMs,
    bornMs: nowMs,
    errors: 0,
    coolUntilMs: -Infinity,
    lost: false,
    frozen: false,
    attempt: 0,
    floor: 0,
    again: false,
    failovers: 0,
    ceiling: Infinity,
    startTookMs: null,
    stopTookMs: null,
    sentAway: false,
    lostServer: undefined,
    discards: [],
    leftover: null,
    unswept: [],
    excused: false,
    emergency: newSelfFencing(),
    failures: newResourceFailures(),
  };
}

/** The read-only view of a group. */
export class GroupFacts {
  protected readonly failures: ResourceFailures;

  constructor(readonly spec: GroupSpec, protected readonly state: GroupState) {
    this.failures = new ResourceFailures(state.failures);
  }

  get name(): string {
    return this.state.name;
  }

  get phase(): Phase {
    return this.state.phase;
  }

  get epoch(): number {
    return this.state.epoch;
  }

  get lease(): Lease | null {
    return this.state.lease;
  }

  get nextClaimMs(): number {
    return this.state.nextClaimMs;
  }

  get raised(): number {
    return this.state.raised;
  }

  get awaited(): Readonly<MonitorWait> | null {
    return this.state.awaited;
  }

  /** The resource that is currently being started; undefined if there is none. */
  get starting(): string | undefined {
    const isStartInFlight = this.phase === "activating" && !this.state.finishing;
    return isStartInFlight ? this.spec.resources[this.raised - 1]?.name : undefined;
  }

  isUnfinished(resource: string | null | undefined): boolean {
    return this.state.unfinished.some((one) => one.resource === resource);
  }

  get cause(): Cause {
    return this.state.cause;
  }

  get why(): Why {
    return this.state.why;
  }

  get sinceMs(): number {
    return this.state.sinceMs;
  }

  get bornMs(): number {
    return this.state.bornMs;
  }

  get errors(): number {
    return this.state.errors;
  }

  get coolUntilMs(): number {
    return this.state.coolUntilMs;
  }

  /** How long the latest start and the latest stop took here, in milliseconds; null before the first. */
  get lastDurations(): { startMs: number | null; stopMs: number | null } {
    return { startMs: this.state.startTookMs, stopMs: this.state.stopTookMs };
  }

  /** The servers whose writes an operator has discarded for the current start. */
  get discards(): readonly string[] {
    return this.state.discards;
  }

  /** While the startup cleanup fails: whether part of the group is seen running. Otherwise null. */
  get leftover(): GroupState["leftover"] {
    return this.state.leftover;
  }

  get unswept(): readonly string[] {
    return this.state.unswept;
  }

  /** When self-fencing turned into a graceful stop; Infinity if it has not. */
  get relaxedMs(): number {
    return this.state.emergency.relaxedMs;
  }

  get relaxations(): number {
    return this.state.emergency.relaxations;
  }

  /** True if the group is not down yet, but nothing of it can act. */
  get fenced(): boolean {
    return this.state.emergency.fence !== null;
  }

  /** True if the group is fenced, and not merely by a pause that the agent has yet to confirm. */
  get isFenceConfirmed(): boolean {
    return this.state.emergency.fence === "final" || this.pauseState?.isHeld === true;
  }

  /** True while heartbeats waive its lease, so that another server can take over at once (`votes/lease_waivers.ts`). */
  get waives(): boolean {
    return this.state.emergency.waives;
  }

  /** The group's pause (self-fencing that halts its processes), until the command to resume; null if there is none. */
  get pauseState(): Pause | null {
    return this.state.emergency.pause;
  }

  /** True from the command to pause until the group runs again or is killed. */
  get paused(): boolean {
    return this.pauseState !== null || this.phase === "resuming";
  }

  get failedStop(): FailedStop | undefined {
    return this.state.failedStop;
  }

  /** True if the group has failed to stop, and still serves as far as its checks show. They run meanwhile. */
  get mayServe(): boolean {
    return Boolean(this.state.failedStop?.failedChecks);
  }

  get failedCleanup(): FailedCleanup | null {
    return this.state.emergency.cleanup;
  }

  /** True if self-fencing is taking the group down with no way to resume, or has failed to. */
  get isPastResuming(): boolean {
    return this.lost || (this.phase === "emergency-stop" && !this.paused);
  }

  get sentAway(): boolean {
    return this.state.sentAway;
  }

  get lost(): boolean {
    return this.state.lost;
  }

  /** True if something of the group may be active here. */
  get active(): boolean {
    return this.state.raised > 0;
  }

  /** True if the group runs here without a lease, and keeps running if this agent exits. */
  get frozen(): boolean {
    return this.state.frozen;
  }

  get isUnmanaged(): boolean {
    return this.state.isUnmanaged === true;
  }

  /** True if part of the group may be active here and needs a lease. */
  get leased(): boolean {
    return this.active && !this.frozen;
  }

  /** Returns the state of the resource at `index`. */
  resourceStatus(index: number): GroupStatus {
    if (this.phase === "resuming") return "offline-pending";
    const { name = "" } = this.spec.resources[index] ?? {};
    if (name === this.starting || this.isUnfinished(name)) return "online-pending";
    if ((this.phase === "deactivating" || this.phase === "emergency-stop") && index < this.raised) {
      return this.phase === "emergency-stop" || index === this.raised - 1 ? "offline-pending" : "online";
    }
    if (this.phase === "stuck" && index === this.raised - 1) return "offline-failure";
    if (this.errors > 0 && this.failures.hasFailedFinally(name)) return "online-failure";
    return index < this.raised ? "online" : "offline";
  }

  /** Returns the failure of the latest stop or start of a resource here; null if neither failed. */
  failureOf(resource: string): Failure | null {
    return this.failures.of(resource);
  }

  /** Returns whether the resource is up, as far as is known here. */
  isResourceUp(resource: string): boolean {
    const index = this.spec.resources.findIndex(({ name }) => name === resource);
    return index >= 0 && index < this.raised && !this.failures.hasFailedFinally(resource);
  }
}
