/**
 * Parses and validates the `watchdog` section of `cluster.yaml`: a device that resets the machine when the agent no
 * longer supervises its leases.
 *
 * The agent feeds the watchdog in the same step that checks the leases, as long as all of them are valid. So the reset
 * comes at most `timeout` plus one step after a lease expires. It comes before another server takes over if
 *
 *     (lease + timeout + feeding interval) * (1 + drift) / (1 - drift) <= detection                       (safety)
 *
 * and a tolerated stall of the agent (`pause`) does not reset a healthy server if
 *
 *     feeding interval + pause < timeout                                                                  (liveness)
 *
 * SBD has the same rule: the other servers wait longer (`stonith-watchdog-timeout`) than the watchdog's timeout.
 *
 * @module
 */
import { CLOCK_DRIFT, type Timing } from "../cluster/timing.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { WatchdogConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { duration } from "../base/durations.ts";
import { readSection } from "./shape/read.ts";
import type { SectionShape, ShapeKeys } from "./shape/shape.ts";

const KEYS = {
  device: {
    type: "string",
    default: "/dev/watchdog",
    pattern: { test: /^\/dev\/watchdog\d*$/, expected: "/dev/watchdog, or /dev/watchdog0, /dev/watchdog1 ..." },
    description: "path of the watchdog device; Linux only",
  },
  timeout: {
    type: "duration",
    required: true,
    min: 1_000,
    max: 300_000,
    description:
      "time without a keepalive from the agent after which the watchdog resets the machine, in whole seconds",
  },
  required: {
    type: "boolean",
    default: true,
    description:
      "whether the agent refuses to start (true) or only warns (false) when the watchdog device is unavailable",
  },
} as const satisfies ShapeKeys;

export const WATCHDOG_SHAPE: SectionShape<typeof KEYS> = {
  form: "section",
  description: "kernel watchdog that resets the machine if the agent hangs or dies, or fails to stop its groups " +
    "after a loss of quorum",
  keys: KEYS,
};

/** Reads `watchdog`. */
export function readWatchdog(
  at: Cursor | undefined,
  timing: Timing,
  context: FileContext,
): WatchdogConfig | undefined {
  if (at === undefined) return undefined;
  const { values, written } = readSection(at, WATCHDOG_SHAPE, context);
  const { device, timeout: timeoutMs, required } = values;
  if (timeoutMs === undefined) return undefined;
  const { place } = written.get("timeout") ?? at;
  if (timeoutMs % 1_000 !== 0) {
    context.problems.add(place, `is ${duration(timeoutMs)}, but a watchdog timeout must be a whole number of seconds`);
  }
  for (const problem of watchdogProblems(timing, timeoutMs)) {
    context.problems.add(place, problem, FAULT_CODES.fileTimes);
  }
  return { device, timeoutMs, required };
}

/** Returns the interval at which the device is fed: at least four times per timeout, and twice per tolerated stall. */
export function feedEveryMs(timing: Timing, timeoutMs: number): number {
  return Math.max(1, Math.floor(Math.min(timeoutMs / 4, timing.pauseMs / 2)));
}

/** Returns how soon after a lease expires the reset must happen, in milliseconds on this server's clock. */
export function resetWithinMs({ detectionMs, leaseMs }: Timing): number {
  return Math.floor((detectionMs * (1 - CLOCK_DRIFT)) / (1 + CLOCK_DRIFT)) - leaseMs;
}

/** Returns a message for each of the two inequalities that this timeout violates. */
export function watchdogProblems(timing: Timing, timeoutMs: number): string[] {
  const problems: string[] = [];
  const everyMs = feedEveryMs(timing, timeoutMs);
  const sum = safetyMs(timing, timeoutMs);
  if (sum > timing.detectionMs) {
    problems.push(
      "the watchdog would reset the machine too late. A standby may take over after " +
        `${duration(timing.detectionMs)}, but the reset can take ${duration(sum)} (lease ` +
        `${duration(timing.leaseMs)} + watchdog timeout ${duration(timeoutMs)} + keepalive interval ` +
        `${duration(everyMs)} + clock drift). To fix this, ` +
        remedy(timing),
    );
  }
  if (everyMs + timing.pauseMs >= timeoutMs) {
    problems.push(
      `the watchdog could reset a healthy server: keepalives can be ${duration(everyMs + timing.pauseMs)} apart ` +
        `(sent every ${duration(everyMs)}, and timing.pause lets the agent stall for ${duration(timing.pauseMs)}), ` +
        `but the timeout is only ${duration(timeoutMs)}. To fix this, ${remedy(timing)}`,
    );
  }
  return problems;
}

/** Returns the line for `baton check`. */
export function describeWatchdog(timing: Timing, { device, timeoutMs }: WatchdogConfig): string {
  return `watchdog ${device}: resets a hung server within ${duration(safetyMs(timing, timeoutMs))}. ` +
    `That is in time, because a standby waits ${duration(timing.detectionMs)} before taking over. The reset ` +
    `time is ${safetyFormula(timing, timeoutMs)}`;
}

function safetyMs(timing: Timing, timeoutMs: number): number {
  const wholeMs = timing.leaseMs + timeoutMs + feedEveryMs(timing, timeoutMs);
  return Math.ceil((wholeMs * (1 + CLOCK_DRIFT)) / (1 - CLOCK_DRIFT));
}

function safetyFormula(timing: Timing, timeoutMs: number): string {
  return `(lease ${duration(timing.leaseMs)} + watchdog timeout ${duration(timeoutMs)} + keepalive interval ` +
    `${duration(feedEveryMs(timing, timeoutMs))}) * ${1 + CLOCK_DRIFT} / ${1 - CLOCK_DRIFT} (margin for clock drift)`;
}

/** Returns advice that names the timeouts that satisfy both inequalities, if there are any. */
function remedy(timing: Timing): string {
  const validSeconds: number[] = [];
  for (let seconds = 1; seconds <= timing.detectionMs / 1_000; seconds++) {
    const ms = seconds * 1_000;
    const late = safetyMs(timing, ms) > timing.detectionMs;
    if (!late && feedEveryMs(timing, ms) + timing.pauseMs < ms) validSeconds.push(seconds);
  }
  const [least] = validSeconds;
  if (least === undefined) {
    return "raise `timing.detection` or lower `timing.lease`. Changing only the watchdog timeout is not " +
      "enough";
  }
  const most = validSeconds.at(-1);
  return least === most ? `use a timeout of ${least} s` : `use a timeout of ${least} s to ${most} s`;
}
