/**
 * All times on which the safety of the cluster depends, derived from one setting, and the two inequalities between
 * them.
 *
 * A group's holder (its active server) may serve until `leaseMs` after the *send* time of the latest heartbeat that a
 * majority of votes confirmed. It notices the expiry after at most `pauseMs` (the tolerated stall), and has stopped
 * everything after another `stopMs`. A voter gives the group to another server only when the holder has been silent for
 * `detectionMs` on the voter's own clock. Clock rates differ from true time by at most `drift`. So the holder has
 * stopped everything by then if
 *
 *     (leaseMs + pauseMs + stopMs) * (1 + drift) / (1 - drift) <= detectionMs                              (safety)
 *
 * and a healthy holder never loses its lease because of a few lost packets if
 *
 *     intervalMs * (2 + lostHeartbeats) + roundTripMs < leaseMs                                           (liveness)
 *
 * (A confirmation travels in the peer's next heartbeat, hence 2. Each lost heartbeat costs one more interval.)
 *
 * The first is the rule for leases with clocks whose rates differ by a known bound: Gray and Cheriton, "Leases" (1989),
 * and Ongaro's thesis on Raft (2014), section 6.4. Here it also covers a stall of the agent and the time to stop.
 *
 * @module
 */
import type { Union } from "./reasons/kinds.ts";

/** Times in milliseconds. */
export interface Timing {
  /**
   * The time between two heartbeats to the same peer. Shorter: more packets, and the detection time counts from a more
   * recent heartbeat. Longer: fewer lost packets are tolerated.
   */
  intervalMs: number;
  /**
   * The time for which a confirmed heartbeat lets its sender serve. Shorter: a faster failover. Longer: more lost
   * packets and slower networks are tolerated.
   */
  leaseMs: number;
  /** The longest tolerated stall of the agent (garbage collection, CPU steal, a short VM pause). */
  pauseMs: number;
  /** The time in which a server without a lease must stop its groups, including the final action. */
  stopMs: number;
  /** The detection time: the silence after which a voter gives a group to another server. */
  detectionMs: number;
}

/** The times of one group. They satisfy the safety inequality too. */
export interface GroupTiming extends Timing {
  /** The part of `stopMs` that the group's stop commands have together, beyond their usual share; 0 without `stopTime`. */
  stopTimeMs: number;
  /** True if the usual shares are too short for a graceful stop: without a `stopTime`, the kill comes first. */
  killsFirst: boolean;
  /**
   * A longer wait that voters must promise while the lease changes its timing (`reconfiguration/retiming.ts`).
   * Otherwise absent.
   */
  owedMs?: number;
}

/** The presets. `relaxed` has the numbers of NEC EXPRESSCLUSTER: a heartbeat every 3 s, and a timeout of 30 s. */
export const TIMING_PRESETS: Readonly<Record<"fast" | "standard" | "relaxed", Timing>> = {
  fast: { intervalMs: 200, leaseMs: 1_200, pauseMs: 300, stopMs: 1_490, detectionMs: 3_000 },
  standard: { intervalMs: 1_000, leaseMs: 5_000, pauseMs: 1_000, stopMs: 3_970, detectionMs: 10_000 },
  relaxed: { intervalMs: 3_000, leaseMs: 15_000, pauseMs: 3_000, stopMs: 11_900, detectionMs: 30_000 },
};

/**
 * The largest error of a clock's *rate* that is covered. It is ten times that of a free-running quartz, and a hundred
 * times what chrony leaves. Offsets don't matter, because Baton never compares two wall clocks.
 */
export const CLOCK_DRIFT = 0.001;

/** The number of heartbeats in a row that may be lost without a healthy holder losing its lease. */
export const LOST_HEARTBEATS = 2;

/** Heartbeats are sent this many times as often while an extended lease (see {@linkcode groupTiming}) is at risk. */
export const AT_RISK_HEARTBEAT_FACTOR = 8;

/** The tolerated network round trip, in milliseconds. It is far above anything inside one region. */
export const ROUND_TRIP_MS = 50;

/** The smallest detection time, in milliseconds. Below it, a lease is too short for lost heartbeats and a round trip. */
export const MIN_DETECTION_MS = 500;
/** The largest detection time, in milliseconds. */
export const MAX_DETECTION_MS = 600_000;

/**
 * Returns the timing for a detection time of `detectionMs` (500 to 600,000). The lease gets half of it, a stall a
 * tenth, and stopping the rest. The heartbeat interval is a twelfth.
 */
export function timingFor(detectionMs: number): Timing {
  const usable = Math.floor((detectionMs * (1 - CLOCK_DRIFT)) / (1 + CLOCK_DRIFT));
  const leaseMs = Math.floor(detectionMs / 2);
  const pauseMs = Math.floor(detectionMs / 10);
  return {
    intervalMs: Math.floor(detectionMs / 12),
    leaseMs,
    pauseMs,
    stopMs: usable - leaseMs - pauseMs,
    detectionMs,
  };
}

/** An inequality that a timing violates, with the key to change and the values involved. */
export type TimingProblem =
  & { key: keyof Timing }
  & Union<{
    /** The value is not a positive number. */
    "not-positive": { value: number };
    /**
     * The lease is too long for the detection time, so two servers could be active at once. The detection time would
     * have to be `neededMs`.
     */
    "two-carriers": { timing: Timing; neededMs: number };
    /** Between two confirmations `worstMs` may pass. An interval of `enoughMs` or less would do. */
    "lease-too-short": { timing: Timing; worstMs: number; enoughMs: number };
  }>;

/** Returns the smallest `detectionMs` that is safe with the other values. */
export function safeDetectionMs(timing: Omit<Timing, "detectionMs">): number {
  const holderMs = timing.leaseMs + timing.pauseMs + timing.stopMs;
  return Math.ceil((holderMs * (1 + CLOCK_DRIFT)) / (1 - CLOCK_DRIFT));
}

/** Returns how long a voter must wait before it may confirm a lease with these times, in milliseconds. */
export function neededWaitMs(timing: Omit<Timing, "detectionMs"> & { owedMs?: number }): number {
  return Math.max(safeDetectionMs(timing), timing.owedMs ?? 0);
}

/** The parts of a configuration from which the times of its groups are derived. */
export interface ClusterTimes {
  timing: Timing;
  /** The stop time that is enough to kill a whole group. If absent, all groups have the lease of `timing`. */
  killStopMs?: number;
}

/**
 * Returns the times of a group. A group that needs little of the stop time gets the rest as an *extended lease*, and so
 * survives longer network interruptions. That applies to a group that Baton can kill at once, and to one with a
 * `stopTime`, for which the voters wait in addition. `promised`: the voters have promised that additional wait.
 */
export function groupTiming(
  { timing, killStopMs }: ClusterTimes,
  group: { stopTimeMs?: number; endsAtOnce?: true },
  promised = true,
): GroupTiming {
  const stopTimeMs = promised ? group.stopTimeMs ?? 0 : 0;
  const needsLittleStopTime = killStopMs !== undefined &&
    (stopTimeMs > 0 || (group.endsAtOnce && group.stopTimeMs === undefined));
  const sparedMs = needsLittleStopTime ? Math.max(0, timing.stopMs - killStopMs) : 0;
  const own = { ...timing, leaseMs: timing.leaseMs + sparedMs, stopMs: timing.stopMs - sparedMs + stopTimeMs };
  const detectionMs = Math.max(timing.detectionMs, safeDetectionMs(own));
  return { ...own, detectionMs, stopTimeMs, killsFirst: sparedMs > 0 };
}

/**
 * Returns how much longer an active server may rely on a voter that waits `detectionMs` instead of the detection time
 * of `timing`, in milliseconds; 0 if the voter does not wait longer. The safety inequality holds with this time added
 * to the lease.
 */
export function extraLeaseMs(detectionMs: number, timing: Pick<Timing, "detectionMs">): number {
  return Math.max(0, Math.floor((detectionMs - timing.detectionMs) * (1 - CLOCK_DRIFT) / (1 + CLOCK_DRIFT)));
}

/** Returns whether both give a holder the same times to serve and to stop. */
export function hasSameLease(a: Timing, b: Timing): boolean {
  return a.leaseMs === b.leaseMs && a.pauseMs === b.pauseMs && a.stopMs === b.stopMs;
}

/** Returns the longest time without a confirmation that a healthy holder can see. It must stay below `leaseMs`. */
export function worstConfirmationMs(timing: Pick<Timing, "intervalMs">): number {
  return timing.intervalMs * (2 + LOST_HEARTBEATS) + ROUND_TRIP_MS;
}

/** Returns the inequalities that `timing` violates; none if it is valid. */
export function checkTiming(timing: Timing): TimingProblem[] {
  const problems: TimingProblem[] = [];
  for (const key of ["intervalMs", "leaseMs", "pauseMs", "stopMs", "detectionMs"] as const) {
    const value = timing[key];
    if (!Number.isFinite(value) || value <= 0) problems.push({ kind: "not-positive", key, value });
  }
  if (problems.length > 0) return problems;
  const neededMs = safeDetectionMs(timing);
  if (neededMs > timing.detectionMs) problems.push({ kind: "two-carriers", key: "detectionMs", timing, neededMs });
  const worstMs = worstConfirmationMs(timing);
  if (worstMs >= timing.leaseMs) {
    const enoughMs = Math.floor((timing.leaseMs - ROUND_TRIP_MS - 1) / (2 + LOST_HEARTBEATS));
    problems.push({ kind: "lease-too-short", key: "leaseMs", timing, worstMs, enoughMs });
  }
  return problems;
}
