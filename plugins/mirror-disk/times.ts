/**
 * Derives DRBD's timeouts from the cluster's detection time.
 *
 * A mirror that waits for a lost peer acknowledges no write. So it must notice the loss soon, and a server that takes
 * over the data must not still be waiting for the lost one:
 *
 *     ping interval + ping timeout < detection time
 *
 * A machine that stalls for no longer than the agent's tolerated stall (`pauseMs`) does not count as lost.
 *
 * A disk may also hang without an error. After the disk timeout, DRBD aborts the requests that are in flight, which
 * frees their memory. A disk that completes one of them later may have written into memory that has been reused, so
 * DRBD then panics the kernel. That is safe, because the other server has the data by then, but it must not happen for
 * a disk that only stalls for a few seconds. So the disk timeout is long. Writes that wait for the disk of the *other*
 * server need no such care: the connection is cut, and no request is aborted there.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import type { DeactivationReason } from "../../core/plugin/contract.ts";
import type { MirrorTiming } from "../../core/plugin/mirrored.ts";

/** DRBD's timeouts, in its own units: seconds and tenths of a second. */
export interface DrbdTimes {
  pingIntervalS: number;
  pingTimeoutTenths: number;
  timeoutTenths: number;
  connectIntervalS: number;
  /** The longest time after which the loss of the other server is noticed, in milliseconds. */
  noticedMs: number;
  /** The time within which the voters must allow writes to resume. On Linux, a primary keeps waiting after that. */
  fencePeerTimeoutS: number;
  /**
   * DRBD's `ko-count`: the number of consecutive timeouts after which a connected peer that acknowledges no write is
   * dropped.
   */
  koCount: number;
  /** The time after which an unresponsive local disk counts as failed. */
  diskTimeoutTenths: number;
}

/** The longest ping interval, in seconds, which limits how long writes wait for a dead server. */
const MAX_PING_S = 10;
/** The shortest ping timeout, in tenths of a second: with less, a busy CPU would be mistaken for a lost server. */
const MIN_PING_TIMEOUT = 4;
/** DRBD's default. */
const KO_COUNT = 7;
/** The range of the disk timeout, in tenths of a second: from Linux's own disk timeout to DRBD's maximum. */
const DISK_TIMEOUT = { min: 300, max: 6_000 } as const;

/** Returns the times of a mirror in a cluster with this timing. */
export function drbdTimes({ detectionMs, pauseMs }: MirrorTiming): DrbdTimes {
  const pingIntervalS = Math.min(MAX_PING_S, Math.max(1, Math.floor(detectionMs / 5_000)));
  const pingTimeoutTenths = Math.min(5 * MAX_PING_S, Math.max(MIN_PING_TIMEOUT, Math.ceil(pauseMs / 100)));
  return {
    pingIntervalS,
    pingTimeoutTenths,
    // DRBD requires it to be shorter than the ping interval.
    timeoutTenths: 10 * pingIntervalS - 1,
    connectIntervalS: pingIntervalS,
    noticedMs: 1_000 * pingIntervalS + 100 * pingTimeoutTenths,
    fencePeerTimeoutS: Math.ceil(detectionMs / 1_000),
    koCount: KO_COUNT,
    diskTimeoutTenths: Math.min(DISK_TIMEOUT.max, Math.max(DISK_TIMEOUT.min, Math.ceil(3 * detectionMs / 100))),
  };
}

/** Returns the descriptions of the timeouts that `baton check` prints. */
export function describeTimes(timing: MirrorTiming): string[] {
  const { pingIntervalS, pingTimeoutTenths, noticedMs, fencePeerTimeoutS, ...times } = drbdTimes(timing);
  return [
    `DRBD detects an unreachable peer within ${duration(noticedMs)} (ping interval ` +
    `${duration(1_000 * pingIntervalS)} + ping timeout ${duration(100 * pingTimeoutTenths)}); the cluster's ` +
    `detection time is ${duration(timing.detectionMs)}`,
    `if the peer fails, writes block for at most ${duration(noticedMs)}, plus the time until a majority of the ` +
    `cluster has recorded the failure (normally less than ${duration(1_000 * fencePeerTimeoutS)})`,
    `an unresponsive local disk counts as failed after ${duration(100 * times.diskTimeoutTenths)}; an unresponsive ` +
    `disk on the peer blocks writes for at most ${duration(100 * times.koCount * times.timeoutTenths)}`,
  ];
}

/** How long a graceful stop waits for suspended writes. */
const GRACEFUL_WAIT_MS = 60_000;
/** The range of that wait on a server without a lease. */
const UNLEASED_WAIT_MS = { min: 100, max: 500 } as const;
/** The longest wait for DRBD to close a disk. DRBD runs two programs before it does. */
export const DISK_CLOSE_TIMEOUT_MS = 10_000;

/**
 * Returns how long a stop waits for writes before it uses force (`patienceMs`), and then for DRBD to close the disk
 * (`closingMs`). Only self-fencing (`emergency`) also fails writes that DRBD has not suspended.
 */
export function demotionTimes({ detectionMs }: MirrorTiming, reason: DeactivationReason) {
  const emergency = reason === "emergency-stop";
  // In startup cleanup (`sweep`) the server has no lease either, so the voters will never let its writes resume.
  const hasNoLease = emergency || reason === "sweep";
  const patienceMs = hasNoLease
    ? Math.min(UNLEASED_WAIT_MS.max, Math.max(UNLEASED_WAIT_MS.min, detectionMs / 50))
    : GRACEFUL_WAIT_MS;
  // In self-fencing, half of its time limit.
  const closingMs = emergency ? Math.min(DISK_CLOSE_TIMEOUT_MS, detectionMs / 5) : DISK_CLOSE_TIMEOUT_MS;
  return { patienceMs, closingMs, emergency };
}
