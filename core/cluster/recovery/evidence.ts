/**
 * The conclusions that the recovery draws from a failed check.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";

/** A verdict, or the state that it has left. */
export type Symptomatic = { symptom?: string | undefined; stopped?: boolean };

const CONCLUSIVE: ReadonlySet<string | undefined> = new Set([
  "role-wrong",
  "role-unknown",
  "service-down",
  "service-restarts",
  "not-on-server",
  "not-mounted",
  "mount-failed",
  "no-volume",
  "volume-elsewhere",
  "mirror-down",
  "disk-failed",
  "write-stuck",
]);

/** Returns whether the service is stopped, or its role or storage is wrong or unconfirmed. It is never kept then. */
export function isConclusive({ symptom, stopped }: Symptomatic): boolean {
  return stopped === true || CONCLUSIVE.has(symptom);
}

/** Returns whether the service works. A unit that is starting or stopping is a warning too, but proves nothing. */
export function isPass({ status, symptom }: EngineVerdict): boolean {
  return status === "normal" || (status === "warning" && symptom !== "service-down");
}

/**
 * Returns whether a check outside the schedule has failed. That does not count: a service that is starting, and the
 * later steps of a recovery, have the whole interval.
 */
export function isFailedExtra({ isExtra, status }: EngineVerdict): boolean {
  return isExtra === true && (status === "error" || status === "unknown");
}

/** Returns whether the check failed only for its own credentials or trust. */
export function isRefusal({ symptom }: Symptomatic): boolean {
  return symptom === "login-refused" || symptom === "certificate-invalid" || symptom === "role-unknown";
}

/** Returns whether suspended I/O could explain the failure. A script with its own timeout reports any symptom. */
export function mayBeStall(verdict: Symptomatic): boolean {
  return !isConclusive(verdict) && !isRefusal(verdict) && verdict.symptom !== "connection-refused";
}

/** Returns whether a service that fails its check is still working on its start. */
export function showsProgress({ symptom, activity }: EngineVerdict): boolean {
  return symptom === "starting" || isWorking(activity);
}

/** Returns whether a service is at work, and only too slow for its check. A restart would add to its load. */
export function isOverloaded({ symptom, timedOut, activity }: EngineVerdict): boolean {
  return isWorking(activity) && (timedOut === true || symptom === "silent" || symptom === "too-slow");
}

/** Returns whether a crash recovery could explain the failure. An answer that is wrong comes from a service that is up. */
export function mayBeRecovery({ symptom, stopped }: Symptomatic): boolean {
  return !stopped && (symptom === undefined || symptom === "program-failed" || symptom === "connection-refused");
}

function isWorking(activity: EngineVerdict["activity"]): boolean {
  return activity === "busy" || activity === "starved";
}
