/**
 * The grace of a start. A start command returns long before a real service answers, so a start waits for monitors:
 *
 * - A resource with a `check` counts as started when that has passed. If it does not pass in time, the start has failed.
 * - After the last resource the group waits for the other monitors of what was started. Until each has passed once, or
 *   its own time is over, its failures do not count, and the status of the group is `online-pending`.
 *
 * In the second wait the phase is `online` already: the group can be moved, drained and stopped, and the monitors that
 * have passed, or have no grace, recover it. No rule about ownership knows of either wait.
 *
 * Only a check that began after the start ends a wait, because the monitor starts anew. Every wait ends: with the time
 * of the grace, or sooner if the monitor is suspended, removed or made to fail.
 *
 * @module
 */
import type { EngineVerdict, Failure } from "../events.ts";
import type { ClusterSpec, MonitorSpec } from "../spec.ts";

/** The number of a failure that is a time-out. */
const TIMEOUT_CODE = 6;

/** The grace of one monitor. */
export interface Grace {
  group: string;
  sinceMs: number;
  /** Failures in a row, and the latest verdict. */
  failures: number;
  latest: EngineVerdict | null;
}

/** Returns the check of a resource; undefined if it has none. */
export function checkOf({ monitors }: ClusterSpec, group: string, resource: string): MonitorSpec | undefined {
  return monitors.find(({ checks }) => checks?.group === group && checks.resource === resource);
}

/** Returns the monitors that start anew when these resources of a group have been started. */
export function monitorsAfterStart(spec: ClusterSpec, group: string, started: readonly string[]): MonitorSpec[] {
  return spec.monitors.filter(({ graceMs, startDelayMs, checks, recovery: { target } }) =>
    !checks && (graceMs !== undefined || (startDelayMs ?? 0) > 0) && "group" in target && target.group === group &&
    (target.kind === "group" ? started.length > 0 : started.includes(target.resource))
  );
}

/** Returns the failure of a start whose check has not passed in time. Without a verdict it names the check. */
export function failedStart(monitor: string, { latest }: Grace): Failure {
  const { code = TIMEOUT_CODE, symptom = "too-slow", message = monitor } = latest ?? {};
  return { code, symptom, message };
}
