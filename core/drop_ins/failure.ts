/**
 * Serializes errors, to pass them between the agent and the host process of its drop-ins.
 *
 * @module
 */
import { isTimeout } from "../base/deadline.ts";
import { Fault } from "../base/fault.ts";
import { PluginError } from "../plugin/loader.ts";
import { defined } from "../base/defined.ts";
import { plainText } from "../base/plain_text.ts";
import { type Symptom, validSymptom } from "../base/symptom.ts";

/** An error as data. */
export interface Failure {
  kind: "fault" | "timeout" | "abort" | "plugin" | "error";
  message: string;
  code?: number;
  symptom?: string;
  remedy?: string;
  uncertain?: boolean;
  /** For a `PluginError`: the place in the source file. */
  place?: { file?: string; line?: number; column?: number };
}

const MAX_MESSAGE_LENGTH = 2_000;

/** Converts any thrown value to data. Never throws. */
export function failureOf(error: unknown): Failure {
  try {
    const message = truncate(error instanceof Error || error instanceof DOMException ? error.message : String(error));
    if (error instanceof Fault) {
      const { code, remedy, uncertain, symptom } = error;
      return {
        kind: "fault",
        message,
        code: Number(code),
        ...defined({ symptom }),
        remedy: truncate(String(remedy)),
        uncertain: uncertain === true,
      };
    }
    if (error instanceof PluginError) return { kind: "plugin", message, place: { ...error.place } };
    if (isTimeout(error)) return { kind: "timeout", message };
    if (error instanceof DOMException && error.name === "AbortError") return { kind: "abort", message };
    return { kind: "error", message };
  } catch {
    return { kind: "error", message: "the drop-in plugin threw a value that can't be displayed" };
  }
}

/** Converts the data back to an error. */
export function errorOf(failure: Failure, type = ""): Error {
  const message = truncate(String(failure.message));
  switch (failure.kind) {
    case "fault": {
      const code = Number.isSafeInteger(failure.code) && failure.code! > 0 ? failure.code! : 99;
      const remedy = typeof failure.remedy === "string" ? truncate(failure.remedy) : "";
      // A symptom that this version does not know is harmless.
      const symptom = validSymptom(failure.symptom) as Symptom | undefined;
      return new Fault(code, message, { symptom, remedy, uncertain: failure.uncertain === true });
    }
    case "plugin":
      return new PluginError(type, message, failure.place ?? {});
    case "timeout":
      return new DOMException(message, "TimeoutError");
    case "abort":
      return new DOMException(message, "AbortError");
    default:
      return new Error(message);
  }
}

function truncate(text: string): string {
  return plainText(text, MAX_MESSAGE_LENGTH) + (text.length > MAX_MESSAGE_LENGTH ? "…" : "");
}
