/** Detects failing monitors, and problems of the monitors themselves. `problem.ts` describes each kind. */
import type { KeepReason } from "../cluster/reasons/recovery.ts";
import type { MonitorView } from "../cluster/view.ts";
import { type Problem, problem, type Subject } from "./problem.ts";
import type { ObservedState } from "./observed_state.ts";

/** A recovery that starts this often within an hour is reported as a loop. */
const RECOVERY_LOOP_THRESHOLD = 5;

/** Returns the problems of all monitors that run on the local server. */
export function monitorProblems({ view: { me, monitors, groups }, troubles = [] }: ObservedState): Problem[] {
  return monitors.flatMap((monitor) => {
    const { name, group, begun: recoveriesLastHour } = monitor;
    const subject: Subject = { kind: "monitor", name, ...(group ? { group } : {}) };
    // `troubles.ts` reports these as critical problems.
    const isReported = troubles.some((one) =>
      (one.kind === "unchecked" || one.kind === "stalled") && one.name === name && one.server === me
    );
    const isGroupActiveHere = groups.some((one) => one.name === group && one.status !== "offline");
    const kept = troubles.find((one) => one.name === name && one.server === me)?.kept;
    return [
      ...(isReported ? [] : resultProblems(monitor, subject, isGroupActiveHere, kept)),
      ...((recoveriesLastHour ?? 0) >= RECOVERY_LOOP_THRESHOLD
        ? [problem("recovery-loop", subject, { times: recoveriesLastHour })]
        : []),
    ];
  });
}

function resultProblems(
  { status, condition, code, message, failures, forcedBy }: MonitorView,
  subject: Subject,
  isGroupActiveHere: boolean,
  kept: KeepReason | undefined,
): Problem[] {
  if (forcedBy) return [problem("monitor-forced", subject, { by: forcedBy })];
  const failure = code === null ? { message } : { code, message };
  // An error in a group that runs here affects clients now. Other errors may only impair a failover.
  if (status === "error") {
    return [
      problem("monitor-error", subject, { failure, failures, ...kept && { kept }, ...condition && { condition } }, {
        severity: isGroupActiveHere ? "critical" : "warning",
      }),
    ];
  }
  if (status !== "warning" && status !== "unknown") return [];
  return [problem("monitor-unsure", subject, { status, failure, ...condition && { condition } })];
}
