/**
 * The exit statuses of OCF agents (OCF Resource Agent API).
 *
 * @module
 */

import type { Symptom } from "../../core/base/symptom.ts";
import type { ExecResult } from "../../core/os/exec_result.ts";
import { isInconclusive, lastLine, symptomOfStatus } from "../lib/program_verdict.ts";

/** The statuses that the standard names. */
export const OCF = {
  success: 0,
  generic: 1,
  unimplemented: 3,
  noRights: 4,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  runningPromoted: 8,
  failedPromoted: 9,
  degraded: 190,
  degradedPromoted: 191,
} as const;

const STATUS_NAMES: Readonly<Record<number, string>> = {
  0: "success",
  1: "generic error",
  2: "invalid argument",
  3: "unimplemented action",
  4: "insufficient privileges",
  5: "not installed",
  6: "not configured",
  7: "not running",
  8: "running in the promoted role",
  9: "failed in the promoted role",
  190: "degraded",
  191: "degraded in the promoted role",
};

/** Returns the meaning of a status in words. */
export function ocfStatusName(status: number): string {
  return STATUS_NAMES[status] ?? `status ${status}, which the OCF standard does not define`;
}

/** Returns true when an action has done its work. To Pacemaker, a degraded resource is one that runs. */
export function ocfSucceeded(status: number): boolean {
  return status === OCF.success || status === OCF.degraded || status === OCF.degradedPromoted;
}

/**
 * Returns true if the agent could not run the action on this server, according to its own status or that of a shell or
 * signal.
 */
export function ocfUnable(status: number): boolean {
  return (status >= 2 && status <= 6) || isInconclusive(status);
}

/** Returns the symptom of a status that is not a success. */
export function ocfSymptom(status: number): Symptom {
  if (status === OCF.noRights) return "no-rights";
  return status === OCF.notInstalled ? "program-missing" : symptomOfStatus(status);
}

/** The prefix with which agents mark the line that explains a failure; other lines are only logs. */
const REASON = /^ocf-exit-reason:\s*(.+)$/gm;

/** Returns why an agent failed: its own reason, or else its last line. */
export function ocfReason(result: ExecResult): string | undefined {
  return [...result.stderr.matchAll(REASON)].at(-1)?.[1]?.trim().slice(0, 300) ?? lastLine(result);
}
