/**
 * The times of a mirror, which follow from the detection time of the cluster.
 *
 * A mirror that waits for a lost server confirms no write. So it must notice the loss soon, and a server that takes the
 * data over must not still wait for the lost one:
 *
 *     ping interval + ping timeout < detection time
 *
 * A machine that stands still for as long as an agent may (`pauseMs`) is not lost.
 *
 * A disk may also hang without an error. DRBD then gives up the requests that are in flight, which frees their memory.
 * A disk that answers one of them later may have written into memory that others use by then, so DRBD ends the kernel
 * at once (a panic). That is sound, because the other server has the data by then, but it must not happen for a disk
 * that only stands still for some seconds. So this time is long. Writes that wait for a disk of the *other* server need
 * no such care: the connection is cut, and nothing is given up there.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import type { DeactivationReason } from "../../core/plugin/contract.ts";
import type { MirrorTiming } from "../../core/plugin/mirrored.ts";

/** The settings of DRBD, in its own units: seconds, and tenths of them. */
export interface DrbdTimes {
  pingIntervalS: number;
  pingTimeoutTenths: number;
  timeoutTenths: number;
  connectIntervalS: number;
  /** The longest time after which the loss of the other server is noticed, in milliseconds. */
  noticedMs: number;
  /** The time in which the votes must let writes go on. On Linux, a primary keeps asking after that. */
  answerS: number;
  /** The number of timeouts in a row after which the other server is lost, if it is there but confirms no write. */
  silentWrites: number;
  /** The time after which a disk of this server that does not answer has failed. */
  diskTimeoutTenths: number;
}

/** The longest ping interval, in seconds: nobody wants writes to wait longer for a dead server. */
const MAX_PING_S = 10;
/** The shortest ping timeout, in tenths of a second: less would take a busy processor for a lost server. */
const MIN_PING_TIMEOUT = 4;
/** The default of DRBD. */
const SILENT_WRITES = 7;
/**
 * The shortest and the longest time for a disk, in tenths of a second: that of Linux for its own disks, and DRBD's
 * limit.
 */
const DISK_TIMEOUT = { min: 300, max: 6_000 } as const;

/** Returns the times of a mirror in a cluster with this timing. */
export function drbdTimes({ detectionMs, pauseMs }: MirrorTiming): DrbdTimes {
  const pingIntervalS = Math.min(MAX_PING_S, Math.max(1, Math.floor(detectionMs / 5_000)));
  const pingTimeoutTenths = Math.min(5 * MAX_PING_S, Math.max(MIN_PING_TIMEOUT, Math.ceil(pauseMs / 100)));
  return {
    pingIntervalS,
    pingTimeoutTenths,
    // DRBD wants it to be shorter than the ping interval.
    timeoutTenths: 10 * pingIntervalS - 1,
    connectIntervalS: pingIntervalS,
    noticedMs: 1_000 * pingIntervalS + 100 * pingTimeoutTenths,
    answerS: Math.ceil(detectionMs / 1_000),
    silentWrites: SILENT_WRITES,
    diskTimeoutTenths: Math.min(DISK_TIMEOUT.max, Math.max(DISK_TIMEOUT.min, Math.ceil(3 * detectionMs / 100))),
  };
}

/** Returns the sentences that `check` prints. */
export function describeTimes(timing: MirrorTiming): string[] {
  const { pingIntervalS, pingTimeoutTenths, noticedMs, answerS, ...times } = drbdTimes(timing);
  return [
    `DRBD detects an unreachable peer within ${duration(noticedMs)} (ping interval ` +
    `${duration(1_000 * pingIntervalS)} + ping timeout ${duration(100 * pingTimeoutTenths)}); the cluster's ` +
    `detection time is ${duration(timing.detectionMs)}`,
    `if the peer fails, writes block for at most ${duration(noticedMs)}, plus the time until a majority of the ` +
    `cluster has recorded the failure (normally less than ${duration(1_000 * answerS)})`,
    `an unresponsive local disk counts as failed after ${duration(100 * times.diskTimeoutTenths)}; an unresponsive ` +
    `disk on the peer blocks writes for at most ${duration(100 * times.silentWrites * times.timeoutTenths)}`,
  ];
}

/** The time for which an orderly stop waits for writes that are held back, in milliseconds. */
const PATIENCE_MS = 60_000;
/** The shortest and the longest wait in an emergency, in milliseconds. */
const HURRY_MS = { min: 100, max: 500 } as const;
/** The longest wait for DRBD to close a disk, in milliseconds. It starts two programs before that. */
const CLOSING_MS = 10_000;

/**
 * Returns how long a stop waits for writes before it uses force, and then for DRBD to close the disk. Only an emergency
 * also gives up writes that the mirror does not hold back.
 */
export function leavingTimes({ detectionMs }: MirrorTiming, reason: DeactivationReason) {
  const emergency = reason === "emergency-stop";
  // A server that sweeps has no lease either, so no vote will ever let its writes go on.
  const hopeless = emergency || reason === "sweep";
  const patienceMs = hopeless ? Math.min(HURRY_MS.max, Math.max(HURRY_MS.min, detectionMs / 50)) : PATIENCE_MS;
  // Half of the time for an emergency stop.
  const closingMs = emergency ? Math.min(CLOSING_MS, detectionMs / 5) : CLOSING_MS;
  return { patienceMs, closingMs, emergency };
}
