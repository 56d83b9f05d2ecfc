/**
 * The memory of a group on one server from step to step, and the facts that others ask about it.
 *
 * @module
 */
import type { Lease } from "../votes/lease_record.ts";
import type { Cause, Failure } from "../events.ts";
import {
  type EmergencyStopState,
  type FailedCleanup,
  newEmergencyStop,
  type Pause,
} from "../stopping/emergency_stop.ts";
import { Failures, type FailuresState, newFailures } from "../recovery/failures.ts";
import type { Why } from "../reasons/why.ts";
import type { GroupSpec } from "../spec.ts";
import type { Phase } from "./phase.ts";
import type { GroupStatus } from "./status.ts";

/** A start that waits for monitors (`recovery/grace.ts`). */
export interface Awaited {
  /** The resource that waits for its check; null if all are up, and the group waits. */
  resource: string | null;
  /** The monitors that have not passed yet. */
  monitors: readonly string[];
  /** True once the monitors know of the start. */
  told: boolean;
  /** When the group began to start. */
  beganMs: number;
}

/** A start whose job still runs, or has failed since (`overlap.ts`). */
export interface Unfinished {
  resource: string;
  failure: Failure | null;
}

/** One group on one server. */
export interface GroupState {
  readonly name: string;
  phase: Phase;
  epoch: number;
  /** The right to serve; null if nothing is claimed. */
  lease: Lease | null;
  /** The earliest time of the next claim. */
  nextClaimMs: number;
  /** The number of resources that may be active, from the first one on. */
  raised: number;
  /** Resources from this index on have been started since the group was last called online. */
  startedFrom: number;
  /** Null if no start waits for monitors. */
  awaited: Awaited | null;
  unfinished: readonly Unfinished[];
  /** True while the start of the group waits only for those. */
  finishing: boolean;
  /** The addresses that stay with this server during the present restart (`overlap.ts`). */
  kept: readonly string[];
  cause: Cause;
  /** Why the group is where it is. */
  why: Why;
  /** When the current phase began, and when this engine first knew the group. */
  sinceMs: number;
  readonly bornMs: number;
  errors: number;
  /** An activation failed here, so this server is not ready before this time. */
  coolUntilMs: number;
  /** True if the emergency stop has failed too, and its final action was called for. */
  lost: boolean;
  /** True if the group is up here without a lease, because a confirmed pin keeps it here (`freeze/pins.ts`). */
  frozen: boolean;
  /** The number of tries of the order that is in flight. */
  attempt: number;
  /** The index down to which a deactivation goes. Then the resources go up again, or the group is released. */
  floor: number;
  again: boolean;
  /** Failovers because of failed activations here, since the group was last online. */
  failovers: number;
  /** Resources from this index on stay down until the group starts anew or an operator asks for them. */
  ceiling: number;
  /** How long the latest start and the latest stop took here, in milliseconds; null before the first. */
  startTookMs: number | null;
  stopTookMs: number | null;
  /** True if this drained server has sent the group away, and it has not been online anywhere since. */
  sentAway: boolean;
  /** The server that went down with the group when this one took over. */
  lostServer: string | undefined;
  /** The servers whose writes an operator has given up for this activation. */
  discards: readonly string[];
  /** While a sweep fails: whether something of the group is seen running. Else null. */
  leftover: "seen" | "unseen" | null;
  /** While a sweep fails: the resources that it has failed for, if they are known. */
  unswept: readonly string[];
  /** True if an operator has confirmed that nothing is left, so the next sweep counts as a success. */
  excused: boolean;
  emergency: EmergencyStopState;
  failures: FailuresState;
}

/** Returns the state of a group of which something may be left from before. `adopts`: it may go on running. */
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
    emergency: newEmergencyStop(),
    failures: newFailures(),
  };
}

/** A group as the other parts see it. */
export class GroupFacts {
  protected readonly failures: Failures;

  constructor(readonly spec: GroupSpec, protected readonly state: GroupState) {
    this.failures = new Failures(state.failures);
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

  get awaited(): Readonly<Awaited> | null {
    return this.state.awaited;
  }

  /** The resource whose start is the latest order; undefined if none is. */
  get starting(): string | undefined {
    const isOrdered = this.phase === "activating" && !this.state.finishing;
    return isOrdered ? this.spec.resources[this.raised - 1]?.name : undefined;
  }

  isUnfinished(resource: string | null | undefined): boolean {
    return this.state.unfinished.some((one) => one.resource === resource);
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
  get took(): { startMs: number | null; stopMs: number | null } {
    return { startMs: this.state.startTookMs, stopMs: this.state.stopTookMs };
  }

  /** The servers whose writes an operator has given up for the present activation. */
  get discards(): readonly string[] {
    return this.state.discards;
  }

  /** While a sweep fails: whether something of the group is seen running. Else null. */
  get leftover(): GroupState["leftover"] {
    return this.state.leftover;
  }

  get unswept(): readonly string[] {
    return this.state.unswept;
  }

  /** When its emergency stop became an ordinary one; Infinity if it has not. */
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

  /** True if it is fenced, and not only by a freeze that the kernel has yet to confirm. */
  get isFenceConfirmed(): boolean {
    return this.state.emergency.fence === "final" || this.pauseState?.isHeld === true;
  }

  /** True while the heartbeats waive its lease (`votes/waivers.ts`). */
  get waives(): boolean {
    return this.state.emergency.waives;
  }

  /** Its pause, until the order to resume; null if there is none. */
  get pauseState(): Pause | null {
    return this.state.emergency.pause;
  }

  /** True from the order to pause until the group runs again, or is killed. */
  get paused(): boolean {
    return this.pauseState !== null || this.phase === "resuming";
  }

  get failedCleanup(): FailedCleanup | null {
    return this.state.emergency.cleanup;
  }

  /** True if an emergency stop takes the group down for good, or has failed to. */
  get doomed(): boolean {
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

  /** True if the group is up here without a lease, and goes on without this agent. */
  get frozen(): boolean {
    return this.state.frozen;
  }

  /** True if something of the group may be active here that needs a lease. */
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
    if (this.errors > 0 && this.failures.forGood(name)) return "online-failure";
    return index < this.raised ? "online" : "offline";
  }

  /** Returns the failure of the latest stop or start of a resource here; null if neither failed. */
  failureOf(resource: string): Failure | null {
    return this.failures.of(resource);
  }

  /** Returns whether the resource is up, as far as is known here. */
  carries(resource: string): boolean {
    const index = this.spec.resources.findIndex(({ name }) => name === resource);
    return index >= 0 && index < this.raised && !this.failures.forGood(resource);
  }
}
