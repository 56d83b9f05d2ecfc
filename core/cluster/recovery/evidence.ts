/**
 * The conclusions that the recovery draws from a failed check.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";

type Symptomatic = { symptom?: string | undefined };

const CONCLUSIVE: ReadonlySet<string | undefined> = new Set([
  "role-wrong",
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

/** Returns whether the service is stopped, or its role or storage is wrong. A broken check can't explain that. */
export function isConclusive({ symptom }: Symptomatic): boolean {
  return CONCLUSIVE.has(symptom);
}

/** Returns whether the check failed only for its own credentials or trust. */
export function isRefusal({ symptom }: Symptomatic): boolean {
  return symptom === "login-refused" || symptom === "certificate-invalid";
}

/** Returns whether suspended I/O could explain the failure. A script with its own timeout reports any symptom. */
export function mayBeStall(verdict: Symptomatic): boolean {
  return !isConclusive(verdict) && !isRefusal(verdict) && verdict.symptom !== "connection-refused";
}

/** Returns whether a service that fails its check is still working on its start. */
export function showsProgress({ symptom, activity }: EngineVerdict): boolean {
  return symptom === "starting" || activity === "busy";
}
