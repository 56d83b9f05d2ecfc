/**
 * Names the condition of a service from the evidence, and says what to do about each condition. `monitor_run.ts`
 * gathers the evidence and carries out the action.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import type { KeepReason, ServiceCondition } from "../reasons/recovery.ts";
import type { MonitorSpec } from "../spec.ts";
import {
  isConclusive,
  isNoAnswer,
  isRefusal,
  mayBeCrashRecovery,
  mayBeStall,
  saysBusy,
  servesOthers,
  showsProgress,
} from "./evidence.ts";

/**
 * The responses to a condition:
 *
 * - `warn`: the check counts as passed, with a warning.
 * - `alarm`: the same, but the problem is critical.
 * - `ignore`: the check does not count at all.
 * - `wait`: the failure counts, but causes no recovery step.
 * - `script`: only the recovery script runs.
 * - `retry`: the service stays up, and gets further recovery steps at growing intervals (`incident.ts`).
 * - `recover`: each failure beyond the retries causes the next recovery step (`escalation.ts`).
 */
type Action = "warn" | "alarm" | "ignore" | "wait" | "script" | "retry" | "recover";

/** The action for each condition. */
export const ACTIONS: Readonly<Record<ServiceCondition, Action>> = {
  "down": "recover",
  "hung": "recover",
  "wrong-answer": "recover",
  "busy": "warn",
  "stalled": "alarm",
  "working": "wait",
  "mirror-wait": "ignore",
  "refused": "script",
  "in-doubt": "retry",
};

/** A period for which a service has been left alone. It ends with a pass, a refusal or a start. */
export interface Wait {
  /** True if the service says that it is busy, and false if its check fails. */
  isBusy: boolean;
  /** When it began. For a busy service, it begins again with each sign of work. */
  sinceMs: number;
  /** When the service last did work that may be followed by a quiet phase. */
  workedMs: number;
}

/** Everything that decides a condition. */
export interface Evidence {
  /** A result that counts as a failure, or in which the service says that it is busy. */
  verdict: EngineVerdict;
  nowMs: number;
  wait: Wait | null;
  /** The longest wait: the time that a start may take. */
  limitMs: number;
  /** True if an operator forces the failure. */
  isForced: boolean;
  /** True if a start waits for the check. It has time limits of its own (`grace.ts`). */
  isInGrace: boolean;
  /** True if the group's mirror held writes during the check. */
  isMirrorHeld: boolean;
  /** True if the service's work is observed, and its latest start is not known to have failed. */
  countsWork: boolean;
  /** True if recovery has not made the check pass, and the configuration lets the service stay up in that case. */
  isRecoveryFutile: boolean;
  /** Whether the configuration has a refused check, and a service that does not get on, recovered. */
  recoversRefusal: boolean;
  recoversStall: boolean;
}

/**
 * Returns the result as that of a busy service if the service works, and its answers are right but late. An explicit
 * policy for timeouts keeps its effect.
 */
export function acceptLateAnswer(
  { hasDefaultOnTimeout, recovery }: MonitorSpec,
  verdict: EngineVerdict,
): EngineVerdict {
  if (!verdict.answeredLate || !isNoAnswer(verdict) || !showsProgress(verdict)) return verdict;
  const followsPolicy = verdict.status === "unknown" || (recovery.onTimeout ?? recovery.onUnknown) === "recover";
  return followsPolicy && !hasDefaultOnTimeout ? verdict : { ...verdict, status: "warning", symptom: "overloaded" };
}

/** Returns the condition of the service. The first rule that matches decides. */
export function assess(evidence: Evidence): ServiceCondition {
  const { verdict, wait, isMirrorHeld } = evidence, { symptom, activity } = verdict;
  if (evidence.isForced) return "wrong-answer";
  const isOverdue = wait?.isBusy === saysBusy(verdict) && isOver(wait, evidence);
  if (saysBusy(verdict)) {
    if (!isOverdue || !evidence.countsWork || getsWorkDone(verdict)) return "busy";
    return verdict.isStorageHung && evidence.recoversStall && !isMirrorHeld ? "hung" : "stalled";
  }
  if (isRefusal(verdict) && !evidence.recoversRefusal) return "refused";
  // A slow disk on the standby shows only as blocked processes.
  const waitsForMirror = isMirrorHeld || (activity === "blocked" && !isOverdue);
  if (waitsForMirror && mayBeStall(verdict) && !evidence.isInGrace) return "mirror-wait";
  if (evidence.isRecoveryFutile && !isConclusive(verdict)) return "in-doubt";
  if (isWorking(evidence) && !isOverdue) return "working";
  if (verdict.stopped || symptom === "service-down" || symptom === "connection-refused") return "down";
  if (activity === "absent" && symptom !== "answer-wrong") return "down";
  return isNoAnswer(verdict) ? "hung" : "wrong-answer";
}

/** Returns whether the service's work explains why its check fails. */
function isWorking({ verdict, wait, nowMs, countsWork }: Evidence): boolean {
  if (!countsWork) return false;
  if (verdict.symptom === "starting" || worksInBursts(verdict)) return true;
  if (isNoAnswer(verdict) && showsProgress(verdict)) return true;
  // A crash recovery has quiet phases, so the service may be idle for as long as it has worked.
  return mayBeCrashRecovery(verdict) && verdict.activity !== "absent" && wait !== null &&
    nowMs - wait.workedMs <= wait.workedMs - wait.sinceMs;
}

/**
 * Returns whether a busy service works. Competing for a CPU proves that only together with a right answer, because
 * turning away clients and checks takes CPU time too.
 */
function getsWorkDone({ activity, answeredLate }: EngineVerdict): boolean {
  return activity === "busy" || activity === "serving" || answeredLate === true;
}

function worksInBursts(verdict: EngineVerdict): boolean {
  return servesOthers(verdict) || (mayBeCrashRecovery(verdict) && verdict.activity === "busy");
}

/** Returns whether a wait has reached its limit. */
export function isOver({ sinceMs }: Wait, { nowMs, limitMs }: Evidence): boolean {
  return nowMs - sinceMs >= limitMs;
}

/** Returns a wait that begins at `sinceMs`. */
export function newWait(sinceMs: number, isBusy = false): Wait {
  return { isBusy, sinceMs, workedMs: -Infinity };
}

/** Returns the wait after a result. An expired one remains, so that the same failure does not earn another. */
export function nextWait(evidence: Evidence, condition: ServiceCondition): Wait | null {
  const { verdict, nowMs } = evidence;
  const wait = evidence.wait?.isBusy === saysBusy(verdict) ? evidence.wait : null;
  if (saysBusy(verdict)) return wait && !getsWorkDone(verdict) ? wait : newWait(nowMs, true);
  if (condition !== "mirror-wait" && !isWorking(evidence)) return wait;
  return { ...wait ?? newWait(nowMs), ...worksInBursts(verdict) && { workedMs: nowMs } };
}

/** Returns why a group counts as serving although its monitor is in error, in the terms that all releases know. */
export function keptBecause({ condition }: { condition: ServiceCondition | null }): KeepReason | undefined {
  return condition === "refused" ? "refused" : condition === "in-doubt" ? "unrecovered" : undefined;
}

/** Returns whether a monitor's warning is a critical problem. */
export function raisesAlarm({ condition }: { condition: ServiceCondition | null }): boolean {
  return condition !== null && ACTIONS[condition] === "alarm";
}

/**
 * Returns a monitor's condition if it speaks for a service. The timeout of a route's monitor, or of one that only asks
 * the service manager, does not show that the service hangs.
 */
export function serviceCondition(
  { service, adaptive }: MonitorSpec,
  { condition, forcedBy }: { condition: ServiceCondition | null; forcedBy: string | null },
): ServiceCondition | undefined {
  if (!service || condition === null || forcedBy !== null) return undefined;
  return !service.isAutomatic || adaptive || condition === "down" ? condition : undefined;
}
