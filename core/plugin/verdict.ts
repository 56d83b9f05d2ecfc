/**
 * A verdict is the result of one health check. This file declares it, derives it from errors, and validates it.
 *
 * @module
 */
import { isTimeout } from "../base/deadline.ts";
import { defined } from "../base/defined.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { symptomIn } from "../base/outside_text.ts";
import { plainText } from "../base/plain_text.ts";
import { validSymptom } from "../base/symptom.ts";

/**
 * The status of a check. `unknown` means that the check could not determine the state, for example because an API call
 * was throttled, timed out or was refused. It never counts as success, and by default never triggers recovery, because
 * an unreachable control plane says nothing about the service.
 */
export type VerdictStatus = "normal" | "warning" | "error" | "unknown";

/** The result of one check of a monitor or of a tie-breaker. */
export interface Verdict {
  status: VerdictStatus;
  /**
   * The error code for `baton explain` (5, 6, 7, 8, 12, 99 ...). Baton displays the code of a `warning` or `unknown`
   * result with 100 added; do not add it yourself. Omit the code if the status is `normal`.
   */
  code?: number;
  /**
   * A stable name for the kind of failure, for programs and `baton explain`: one of the symptoms in docs/types.md, or
   * your own (lowercase letters, digits and hyphens). Optional; omit it if the status is `normal`.
   */
  symptom?: string;
  /** Set with `error` if the service is definitely not running, so that Baton does not suspect a broken check. */
  stopped?: boolean;
  /** One sentence that describes what the check observed. */
  message: string;
  /**
   * Numbers to show in the status, with the unit at the end of the name (`connectMs`). Entries with an empty name or a
   * non-finite value are dropped, and a note is added to the message.
   */
  measurements?: Record<string, number>;
}

/** Returns a normal verdict. */
export function normal(message: string, measurements?: Record<string, number>): Verdict {
  return measurements ? { status: "normal", message, measurements } : { status: "normal", message };
}

/**
 * Returns the verdict of a check that threw. A `Fault` is an `error` with its code. One that is marked `uncertain`, and
 * any other thrown value, says nothing about the thing that was checked, so it is `unknown`.
 */
export function faultVerdict(error: unknown): Verdict {
  if (error instanceof Fault && !error.uncertain) {
    return { status: "error", ...facts(error) };
  }
  return unknownVerdict(error);
}

/** The symptoms with which the `tcp` and `http` helpers report a failure of the remote end. */
const REMOTE_SYMPTOMS: readonly (string | undefined)[] = [
  "connection-refused",
  "silent",
  "unreachable",
  "answer-wrong",
  "certificate-invalid",
];

/**
 * Returns the verdict of a resource's `check` that threw. The check contacts the service itself, so a definite
 * connection failure is an error, as it is for the built-in types.
 */
export function thrownCheckVerdict(error: unknown): Verdict {
  return error instanceof Fault && REMOTE_SYMPTOMS.includes(error.symptom)
    ? faultVerdict(error)
    : unknownVerdict(error);
}

/** Returns the verdict of a check that got no result, for whatever reason. */
export function unknownVerdict(error: unknown): Verdict {
  if (error instanceof Fault) return { status: "unknown", ...facts(error) };
  if (isTimeout(error)) {
    const message = `the check timed out: ${error.message}`;
    return { status: "unknown", code: FAULT_CODES.timeout, symptom: "too-slow", message };
  }
  const detail = error instanceof Error ? error.message : String(error);
  return {
    status: "unknown",
    code: FAULT_CODES.internal,
    symptom: symptomIn(detail) ?? "plugin-failed",
    message: `the check itself failed: ${plainText(detail)}`,
  };
}

function facts({ code, symptom, message, remedy }: Fault): Pick<Verdict, "code" | "symptom" | "message"> {
  return { code, ...defined({ symptom }), message: remedy === "" ? message : `${message}; ${remedy}` };
}

// Turns the value that a plugin has returned into a valid verdict. The value may be anything, and its text may come
// from elsewhere.

/** The maximum length of a message, and of the name of a measurement. */
const MAX_MESSAGE = 2_000;
const MAX_NAME = 64;
const MAX_MEASUREMENTS = 32;
/** The maximum number of dropped measurements that the message names. */
const MAX_REPORTED = 3;

/**
 * Validates the result that the plugin `type` has returned. Throws a `TypeError` if it is not a verdict. Drops
 * measurements without a name or a finite number, and notes that in the message; the status still counts. Also drops a
 * malformed symptom.
 */
export function sanitizeVerdict(type: string, value: unknown): Verdict {
  const { status, code, symptom, stopped, message, measurements } = fields(value);
  if (typeof message !== "string" || !["normal", "warning", "error", "unknown"].includes(status as string)) {
    throw new TypeError(`the result that "${type}" returned must have a valid status and a message`);
  }
  const { valid, refused } = partitionMeasurements(fields(measurements));
  const why = refused.length === 0
    ? ""
    : ` (Baton ignored invalid metrics from this check: ${refused.slice(0, MAX_REPORTED).join(", ")})`;
  return {
    status: status as Verdict["status"],
    ...(Number.isSafeInteger(code) ? { code: code as number } : {}),
    ...defined({ symptom: validSymptom(symptom) }),
    ...(stopped === true && status === "error" ? { stopped } : {}),
    message: plainText(message, MAX_MESSAGE - why.length) + why,
    ...(valid.length > 0 ? { measurements: Object.fromEntries(valid) } : {}),
  };
}

function partitionMeasurements(
  measurements: Record<string, unknown>,
): { valid: [string, number][]; refused: string[] } {
  const valid: [string, number][] = [];
  const refused: string[] = [];
  for (const [given, number] of Object.entries(measurements)) {
    const name = plainText(given, MAX_NAME).trim();
    if (name === "" || given.length > MAX_NAME) refused.push("a name is empty or too long");
    else if (typeof number !== "number" || !Number.isFinite(number)) {
      refused.push(`"${name}" is not a finite number`);
    } else if (valid.length >= MAX_MEASUREMENTS) refused.push(`only ${MAX_MEASUREMENTS} are allowed`);
    else valid.push([name, number]);
  }
  return { valid, refused: [...new Set(refused)] };
}

function fields(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? value as Record<string, unknown> : {};
}
