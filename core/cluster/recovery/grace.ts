/**
 * The grace period after a start. A start command returns long before a real service answers, so a start waits for
 * monitors in two places:
 *
 * - A resource with a `check` counts as started when that check has passed. If it does not pass in time, the start has
 *   failed.
 * - After the last resource, the group waits for the other monitors of the started resources. Until each has passed
 *   once, or its grace period is over, its failures do not count, and the group's status is `online-pending`.
 *
 * During the second wait, the group's phase is already `online`: it can be moved, drained and stopped, and the monitors
 * that have passed, or have no grace period, recover it. Neither wait affects the rules on which server may run the
 * group.
 *
 * Only a check that began after the start ends a wait, because the monitor is restarted. Every wait ends: with the
 * grace period, or sooner if the service dies, or the monitor is suspended, removed or forced to fail.
 *
 * Two kinds of start have a shorter time budget. A local restart is given up early while a standby is ready. And during
 * an incident (the check has already failed on some server, `incident.ts`), the start continues early without its
 * check. A budget expires only on a failed check, and progress of the service extends it.
 *
 * @module
 */
import type { EngineVerdict, Failure } from "../events.ts";
import type { ClusterSpec, MonitorSpec } from "../spec.ts";

/** The numeric code of a timeout. */
const TIMEOUT_CODE = 6;

/** During a grace period, the delay between two checks is this share of the wait so far, within these bounds. */
export const GRACE_CHECK_DELAY = { share: 0.1, leastMs: 25, mostMs: 1_000 } as const;
/** The budgets of a local restart and of a start during an incident, as multiples of the usual start time. */
export const RESTART_BUDGET = { factor: 3, leastMs: 5_000 } as const;
const INCIDENT_BUDGET = { factor: 1.5, leastMs: 8_000 } as const;

/** A start that a monitor waits for. */
export interface Start {
  group: string;
  /** When the service may have begun to start. */
  beganMs: number;
  isRestart: boolean;
}

/** The grace period of one monitor. */
export interface Grace extends Start {
  sinceMs: number;
  /** When the service last showed progress, and when the check last failed. At first both are `sinceMs`. */
  progressMs: number;
  failedMs: number;
  /** Failures in a row, and the latest verdict. */
  failures: number;
  latest: EngineVerdict | null;
}

/** Returns the time for a local restart of a service that normally needs `usualMs`. */
export function restartBudgetMs(usualMs: number): number {
  return Math.max(RESTART_BUDGET.leastMs, RESTART_BUDGET.factor * usualMs);
}

/** Returns the time for which a start waits for a check that has failed before in this incident. */
export function incidentBudgetMs(usualMs: number): number {
  return Math.max(INCIDENT_BUDGET.leastMs, INCIDENT_BUDGET.factor * usualMs);
}

/**
 * Returns whether a check has failed after the budget ran out. The budget counts from the service's latest progress. A
 * long crash recovery can have long silent phases, so the budget is at least the time for which the service has made
 * progress so far.
 */
export function isBudgetSpent({ sinceMs, progressMs, failedMs, failures }: Grace, budgetMs: number): boolean {
  return failures > 0 && failedMs - progressMs >= Math.max(budgetMs, progressMs - sinceMs);
}

/**
 * Returns the new estimate of the usual start time, after a start whose check passed at `nowMs`. One quick start at
 * most halves it. A restart never lowers it, because it may have left the slow resource running, and a crash recovery
 * does not raise it.
 */
export function usualStartMs(before: number | null, grace: Grace, nowMs: number): number {
  const tookMs = Math.round(nowMs - grace.beganMs);
  if (before === null) return tookMs;
  if (!grace.isRestart) return Math.max(tookMs, Math.round(before / 2));
  return grace.progressMs > grace.sinceMs ? before : Math.max(tookMs, before);
}

/** Returns the group that a monitor recovers; undefined if it recovers the server or all groups. */
export function groupOf({ recovery: { target } }: MonitorSpec): string | undefined {
  return "group" in target ? target.group : undefined;
}

/** Returns the check of a resource; undefined if it has none. */
export function checkOf({ monitors }: ClusterSpec, group: string, resource: string): MonitorSpec | undefined {
  return monitors.find(({ checks }) => checks?.group === group && checks.resource === resource);
}

/** Returns the monitors that are restarted when these resources of a group have been started. */
export function monitorsAfterStart(spec: ClusterSpec, group: string, started: readonly string[]): MonitorSpec[] {
  return spec.monitors.filter(({ graceMs, startDelayMs, checks, recovery: { target } }) =>
    !checks && (graceMs !== undefined || (startDelayMs ?? 0) > 0) && "group" in target && target.group === group &&
    (target.kind === "group" ? started.length > 0 : started.includes(target.resource))
  );
}

/**
 * Returns the failure of a start whose check has not passed in time. If the check has given no result at all, the
 * message is the check's name.
 */
export function failedStart(monitor: string, { latest }: Grace): Failure {
  const { code = TIMEOUT_CODE, symptom = "too-slow", message = monitor } = latest ?? {};
  return { code, symptom, message };
}
