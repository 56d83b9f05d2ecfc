/** Derives the figures of an event from the times at which answers arrived. */
import { type Interval, merged } from "../../kit/intervals.ts";
import { overlapMs } from "../../kit/overlap.ts";
import { DETECTION_MS, type Verdict } from "./manager.ts";

/** A client that waits longer than this is not served. */
export const PROMPT_MS = 1_000;
/** A server counts as active between two answers this close together. No group moves away and back so fast. */
const ACTIVE_MS = 2_000;

/** Returns how long two servers both answered. One answer is enough: a paused service may resume only briefly. */
export function bothAnsweredMs(servers: readonly (readonly number[])[], fromMs: number): number {
  const active = servers.map((times) => merged(times, ACTIVE_MS).map((one) => ({ ...one, toMs: one.toMs + 1 })));
  return overlapMs(active, fromMs);
}

/** The verdicts of all servers, asked for at `fromMs` and complete at `toMs`. */
export interface HealthSample extends Interval {
  verdicts: Verdict[];
}

/** Returns `right`, or how `baton health` was wrong. `atRest` has its verdicts after the recovery, if there was one. */
export function healthFinding(
  samples: readonly HealthSample[],
  down: readonly Interval[],
  needsAlarm: boolean,
  atRest: readonly Verdict[],
): string {
  const silent = samples.filter(({ verdicts }) => verdicts.every((verdict) => verdict === "ok"));
  // The end of an outage is left out: the client needs a moment to reconnect.
  const isLate = (sample: Interval) =>
    down.some(({ fromMs, toMs }) => sample.fromMs > fromMs + DETECTION_MS && sample.toMs < toMs - 5_000);
  if (silent.some(isLate)) return "OK during the outage";
  if (needsAlarm && silent.length === samples.length) return "OK throughout";
  return atRest.includes("critical") ? "critical after the recovery" : "right";
}

/** Returns how long after `fromMs` all servers still said OK, before the first alarm. */
export function unnoticedMs(samples: readonly HealthSample[], fromMs: number): number {
  const alarms = samples.filter(({ verdicts }) => verdicts.includes("warning") || verdicts.includes("critical"));
  const alarmMs = Math.min(...alarms.map((sample) => sample.fromMs));
  return Math.max(fromMs, ...samples.map((sample) => sample.fromMs).filter((ms) => ms < alarmMs)) - fromMs;
}
