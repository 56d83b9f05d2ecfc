import { isTimeout } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { given } from "../base/defined.ts";
import { symptomIn } from "../base/outside_text.ts";
import { plainText } from "../base/plain_text.ts";
import type { Verdict } from "./verdict.ts";

/**
 * Returns the verdict of a check that threw. A certain fault is an `error` with its code. An uncertain fault, and any
 * other thrown value, says nothing about the thing that was checked, so it is `unknown`.
 */
export function faultVerdict(error: unknown): Verdict {
  if (error instanceof Fault && !error.uncertain) {
    return { status: "error", ...facts(error) };
  }
  return unknownVerdict(error);
}

/** Returns the verdict of a check that got no answer, for whatever reason. */
export function unknownVerdict(error: unknown): Verdict {
  if (error instanceof Fault) return { status: "unknown", ...facts(error) };
  if (isTimeout(error)) {
    const message = `the check got no answer: ${error.message}`;
    return { status: "unknown", code: FAULT_CODES.timeout, symptom: "too-slow", message };
  }
  const said = error instanceof Error ? error.message : String(error);
  return {
    status: "unknown",
    code: FAULT_CODES.internal,
    symptom: symptomIn(said) ?? "plugin-failed",
    message: `the check itself failed: ${plainText(said)}`,
  };
}

function facts({ code, symptom, message, remedy }: Fault): Pick<Verdict, "code" | "symptom" | "message"> {
  return { code, ...given({ symptom }), message: remedy === "" ? message : `${message}; ${remedy}` };
}
