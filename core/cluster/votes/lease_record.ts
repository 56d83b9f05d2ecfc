/**
 * The data of a lease: the claimed epoch, and the confirmations so far. A vote *confirms* a lease by acknowledging a
 * heartbeat while it is granted to this server. `lease.ts` computes how long the lease lasts.
 *
 * When the configured timing changes, a lease passes through a *bridge*: a transitional lease that is safe under both
 * the old and the new timing (`reconfiguration/retiming.ts`).
 *
 * @module
 */
import type { GroupTiming } from "../timing.ts";

/** The right to run one group under one epoch, and its confirmations. */
export interface Lease {
  readonly group: string;
  /** Only {@linkcode shorten} and the end of a bridge change the timing. */
  timing: GroupTiming;
  /** A timing with a shorter lease and a correspondingly longer stop time, which takes effect as soon as possible. */
  shorter?: GroupTiming;
  /** True if the group has turned out to need the full stop time, because it can't be killed at once. */
  isUnseen?: true;
  /** True if the configuration now gives the group a different timing. */
  isStale?: true;
  /** The bridge to that timing, while it collects its confirmations. */
  next?: Lease;
  /** If this lease is a bridge: the timing that follows, and the command to the agent that must complete first. */
  bridge?: { to: GroupTiming; request: number; askedMs: number };
  /** How many timing changes it has gone through. */
  retimings?: number;
  /** The time that a majority had confirmed when the voter set changed. */
  heldMs?: number;
  /**
   * The extra time for a restart of the agent (`freeze/agent_restarts.ts`).
   *
   * Invariant: an online group has it only while this server's restart pin is in force.
   */
  extension?: LeaseExtension;
  /**
   * Grows if the holder continues under a later epoch. Earlier confirmations stay valid, because it is the same lease.
   */
  epoch: number;
  /** Until a majority has confirmed a raised epoch: the epoch that the majority granted, and the time of the raise. */
  raised?: { from: number; atMs: number };
  /** True if the epoch comes from the vote record, and so may be a raised one that nobody has confirmed. */
  isRestored?: true;
  /** Vote -> the latest send time it has confirmed for this epoch. */
  readonly confirmedMs: Map<string, number>;
  /** Server that has itself confirmed the lease -> the latest send time. The tie-breaker never stands in for these. */
  readonly agreeingMs: Map<string, number>;
  /**
   * Server that has granted its vote, persisted or not -> the latest time that the tie-breaker may confirm while that
   * server is reachable. This is the latest send time that the server has acknowledged, plus however much longer than
   * the detection time it waits.
   */
  readonly promisingMs: Map<string, number>;
  /** When votes were first requested; Infinity before that. */
  askedMs: number;
  /**
   * When the claim was won; null before that. From then on the tie-breaker may stand in for a voter that has just
   * become unreachable.
   */
  wonMs: number | null;
  /**
   * When the lease ended, on this server's clock. Later confirmations only prove that no other server has the group.
   */
  endedMs: number | null;
  /** The lease was waived at this time: no heartbeat sent until then can confirm it (`lease_waivers.ts`). */
  waivedMs?: number;
}

/**
 * An extension of a lease, granted at `sinceMs`: the group need not be fenced before `fenceDeadlineMs`. Both are on
 * this server's clock.
 */
export interface LeaseExtension {
  sinceMs: number;
  fenceDeadlineMs: number;
}

/** Returns when an extended lease with this timing expires. */
export function extendedUntilMs({ fenceDeadlineMs }: LeaseExtension, { pauseMs, stopMs }: GroupTiming): number {
  return fenceDeadlineMs - pauseMs - stopMs;
}

/** Returns the lease for a new claim, before any vote is requested. */
export function newLease(group: string, epoch: number, timing: GroupTiming): Lease {
  return {
    group,
    timing,
    epoch,
    confirmedMs: new Map(),
    agreeingMs: new Map(),
    promisingMs: new Map(),
    askedMs: Infinity,
    wonMs: null,
    endedMs: null,
  };
}

/** Returns the expired lease of a previous agent, whose `epoch` comes from the vote record. */
export function restoredLease(group: string, epoch: number, timing: GroupTiming, nowMs: number): Lease {
  return { ...newLease(group, epoch, timing), wonMs: nowMs, endedMs: nowMs, isRestored: true };
}

/**
 * Switches a lease that has `leftMs` left to its shorter timing, unless it would then have expired already. That
 * exception is needed because the stop time counts from the expiry: after an expiry in the past, the stop could last
 * into the time that belongs to the next active server. The sum of lease and stop time is unchanged, so every deadline
 * that a dead man's switch or a watchdog already has stays safe.
 */
export function shorten(lease: Lease, leftMs: number): void {
  const { timing, shorter } = lease;
  if (shorter === undefined || leftMs <= timing.leaseMs - shorter.leaseMs) return;
  lease.timing = shorter;
  delete lease.shorter;
}

/** Marks the lease's timing as outdated, and cancels any change of timing that was in progress. */
export function markTimingStale(lease: Lease): void {
  lease.isStale = true;
  delete lease.next;
  delete lease.shorter;
}

/** Returns whether the claim is won. */
export function isWon({ wonMs }: Pick<Lease, "wonMs">): boolean {
  return wonMs !== null;
}

/** Returns the lease's latest epoch that a majority has granted or confirmed. No other server can win that one. */
export function grantedEpoch({ raised, epoch }: Lease): number {
  return raised?.from ?? epoch;
}

/** Notes that a vote has confirmed what was sent at `sentMs`. */
export function confirm({ confirmedMs, waivedMs = -Infinity }: Lease, vote: string, sentMs: number): void {
  if (sentMs > waivedMs) recordLatest(confirmedMs, vote, sentMs);
}

/** Discards all confirmations of heartbeats sent up to `nowMs`, including those that have yet to arrive. */
export function waive(lease: Lease, nowMs: number): void {
  lease.waivedMs = lease.endedMs = nowMs;
  lease.confirmedMs.clear();
  delete lease.heldMs;
  delete lease.extension;
}

/** Records a time, unless a later one is recorded already. */
export function recordLatest(times: Map<string, number>, who: string, sentMs: number): void {
  times.set(who, Math.max(sentMs, times.get(who) ?? -Infinity));
}
