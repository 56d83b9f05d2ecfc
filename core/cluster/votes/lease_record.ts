/**
 * A lease as data: the epoch that was claimed, and the confirmations so far. `lease.ts` says how long it lasts.
 *
 * @module
 */
import type { GroupTiming } from "../timing.ts";

/** The right to serve one group under one epoch, and its confirmations. */
export interface Lease {
  readonly group: string;
  /** Its times. Only {@linkcode shorten} and the end of a bridge change them. */
  timing: GroupTiming;
  /** The times with a shorter lease and a stop that is longer by as much, to which it changes as soon as it can. */
  shorter?: GroupTiming;
  /** True if the group has turned out to need its stop time. */
  isUnseen?: true;
  /** True if the file has other times for it by now (`files/retiming.ts`). */
  isStale?: true;
  /** The bridge to those times, while it collects its confirmations. */
  next?: Lease;
  /** If it is such a bridge: the times that follow, and the order to the agent for which they wait. */
  bridge?: { to: GroupTiming; request: number; askedMs: number };
  /** How many bridges it has crossed. */
  retimings?: number;
  /** The time that a majority had confirmed when other votes began to count. */
  heldMs?: number;
  /** The further time for a restart of the agent (`freeze/restarts.ts`). */
  extension?: LeaseExtension;
  /**
   * Grows if the holder goes on under a later epoch. Earlier confirmations stay valid, because the right is the same.
   */
  epoch: number;
  /** Until a majority has confirmed a raised epoch: the one that it has granted, and the time of the raise. */
  raised?: { from: number; atMs: number };
  /** Vote -> the latest send time it has confirmed for this epoch. */
  readonly confirmedMs: Map<string, number>;
  /** Servers that confirm by themselves -> the latest send time. The tie-breaker never speaks for them. */
  readonly agreeingMs: Map<string, number>;
  /**
   * Servers that say yes, on their disk or not yet -> the time up to which the tie-breaker may confirm beside them: the
   * latest send time, and by how much longer than the detection time they wait.
   */
  readonly promisingMs: Map<string, number>;
  /** When others were asked for the group; Infinity before that. */
  askedMs: number;
  /**
   * When the claim was won; null before that. From then on the tie-breaker may stand in for a voter that has just
   * become unreachable.
   */
  wonMs: number | null;
  /** When the lease ended, on this server's clock. Later confirmations only say that nobody else has the group. */
  endedMs: number | null;
  /** Nothing that was sent up to this time confirms it (`waivers.ts`). */
  waivedMs?: number;
}

/** As of `sinceMs`, the group need not be fenced before `fencedMs`. Both are on this server's clock. */
export interface LeaseExtension {
  sinceMs: number;
  fencedMs: number;
}

/** Returns when an extended lease with these times ends. */
export function extendedUntilMs({ fencedMs }: LeaseExtension, { pauseMs, stopMs }: GroupTiming): number {
  return fencedMs - pauseMs - stopMs;
}

/** Returns the lease of a claim before anybody was asked. */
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

/**
 * Changes to the shorter times of a lease that lasts for `leftMs`, if it would not be over under them. The stop time
 * counts from the end of the lease, so one that had ended in the past would get time that belongs to the next carrier.
 * The sum of lease and stop stays, so every deadline that a switch or a watchdog already has stays safe.
 */
export function shorten(lease: Lease, leftMs: number): void {
  const { timing, shorter } = lease;
  if (shorter === undefined || leftMs <= timing.leaseMs - shorter.leaseMs) return;
  lease.timing = shorter;
  delete lease.shorter;
}

/** Notes that a lease has to change to other times than it was about to. */
export function outdate(lease: Lease): void {
  lease.isStale = true;
  delete lease.next;
  delete lease.shorter;
}

/** Returns whether the claim is won. */
export function isWon({ wonMs }: Pick<Lease, "wonMs">): boolean {
  return wonMs !== null;
}

/** Notes that a vote has confirmed what was sent at `sentMs`. */
export function confirm({ confirmedMs, waivedMs = -Infinity }: Lease, vote: string, sentMs: number): void {
  if (sentMs > waivedMs) put(confirmedMs, vote, sentMs);
}

/** Gives up all confirmations of what was sent up to `nowMs`, including those that are still to come. */
export function waive(lease: Lease, nowMs: number): void {
  lease.waivedMs = lease.endedMs = nowMs;
  lease.confirmedMs.clear();
  delete lease.heldMs;
  delete lease.extension;
}

/** Notes a time, unless a later one is there. */
export function put(times: Map<string, number>, who: string, sentMs: number): void {
  times.set(who, Math.max(sentMs, times.get(who) ?? -Infinity));
}
