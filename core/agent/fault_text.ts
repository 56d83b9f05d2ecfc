/**
 * Converts errors and check results to messages and to data: the message with its remedy, the symptom (a stable name
 * for the kind of failure), and the numeric code that `baton explain` takes.
 *
 * @module
 */
import { isTimeout } from "../base/deadline.ts";
import type { Failure } from "../cluster/events.ts";
import { formatWithCode, shownCode } from "../cluster/numbers.ts";
import type { ReportedFailure } from "../cluster/reasons/kinds.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import { symptomIn } from "../base/outside_text.ts";
import { plainText } from "../base/plain_text.ts";
import type { Verdict } from "../plugin/verdict.ts";

/** Returns the numeric code of any error: that of a `Fault`, that for a timeout, or else that for an internal error. */
export function faultCodeOf(thrown: unknown): number {
  if (thrown instanceof Fault) return thrown.code;
  return isTimeout(thrown) ? FAULT_CODES.timeout : FAULT_CODES.internal;
}

/** Returns the message of an error, followed by the remedy. */
export function messageOf(thrown: unknown): string {
  if (isTimeout(thrown)) return `Timeout occurred: ${thrown.message}`;
  if (thrown instanceof Fault && thrown.remedy !== "") return `${thrown.message}; ${thrown.remedy}`;
  return plainText(thrown instanceof Error ? thrown.message : String(thrown));
}

/** Returns an error as data: its code, its symptom, and its message with the remedy. */
export function failureDetailsOf(thrown: unknown): ReportedFailure & { code: number } {
  return { code: faultCodeOf(thrown), ...defined({ symptom: symptomOf(thrown) }), message: messageOf(thrown) };
}

/** Returns a check result as data, with the code that is displayed for it. */
export function verdictDetailsOf({ status, code, symptom, message }: Verdict): ReportedFailure {
  return { ...defined({ code: shownCode(status, code), symptom }), message };
}

function symptomOf(thrown: unknown): string | undefined {
  if (thrown instanceof Fault) return thrown.symptom;
  return isTimeout(thrown) ? "too-slow" : symptomIn(thrown instanceof Error ? thrown.message : String(thrown));
}

/** Returns, for example, "(5 : the VPC does not exist; correct its id)". */
export function faultText(thrown: unknown): string {
  return formatWithCode(faultCodeOf(thrown), messageOf(thrown));
}

/**
 * Returns the message of an error, with its remedy if it has one. It is neither sanitized nor prefixed for a timeout.
 */
export function rawMessageOf(error: unknown): string {
  if (error instanceof Fault) return error.remedy === "" ? error.message : `${error.message}; ${error.remedy}`;
  return error instanceof Error ? error.message : String(error);
}

/** Returns an error as the failure of an order, for the engine. */
export function failureOf(error: unknown): Failure {
  const timedOut = isTimeout(error);
  return { ...failureDetailsOf(error), ...(timedOut ? { timedOut } : {}) };
}
