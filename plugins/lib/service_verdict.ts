/** The verdict of a monitor whose request to a service has failed. */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { Verdict } from "../../core/plugin/verdict.ts";

/** Returns the verdict for a symptom. Overload is only a warning: a restart would drop the clients being served. */
export function serviceVerdict(symptom: Symptom, message: string): Verdict {
  const code = symptom === "silent" ? FAULT_CODES.timeout : FAULT_CODES.requestFailed;
  return { status: symptom === "overloaded" ? "warning" : "error", code, symptom, message };
}
