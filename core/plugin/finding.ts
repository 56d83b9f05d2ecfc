/**
 * The results of a preflight: one line for each thing that was checked, also when it is in order.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import type { Symptom } from "../base/symptom.ts";
import { unknownVerdict, type Verdict } from "./verdict.ts";

/** `error`: whatever depends on it will fail. `unknown`: the preflight could not find out. */
export type FindingStatus = "ok" | "warning" | "error" | "unknown";

/** The result for one thing. */
export interface Finding {
  status: FindingStatus;
  /** The fault code, without the 100 that is added for warnings; null when the thing is in order. */
  code: number | null;
  /** The symptom, as in a verdict. Absent when the code says it all, and when the thing is in order. */
  symptom?: string;
  /** The thing that was checked: the name of a resource, a server, a file. */
  subject: string;
  /** The result as a sentence without its full stop. */
  message: string;
  /** The next step; empty if there is none. */
  remedy: string;
  /** For mirrored data: this server's partition, which the others compare with theirs. */
  volume?: VolumeSize;
  /**
   * For an error: the path of the file that is missing, or true if some file may be. It does not count against a standby
   * if the file is on the storage of the group.
   */
  missing?: string | true;
}

/** The partition of one copy of mirrored data. */
export interface VolumeSize {
  sizeKiB: number;
  /** The part of it that has data of the mirror. 0: there is no copy yet. */
  usedKiB: number;
}

/** Returns the finding for a thing that is in order. */
export function fine(subject: string, message: string): Finding {
  return { status: "ok", code: null, subject, message, remedy: "" };
}

/** Returns the finding for a thing that will fail. */
export function broken(
  subject: string,
  code: number,
  message: string,
  remedy: string,
  symptom?: Symptom,
): Finding {
  return { status: "error", code, ...defined({ symptom }), subject, message, remedy };
}

/** Returns the finding for a thing that works now, but may cause trouble later. */
export function doubtful(
  subject: string,
  code: number,
  message: string,
  remedy: string,
  symptom?: Symptom,
): Finding {
  return { status: "warning", code, ...defined({ symptom }), subject, message, remedy };
}

/** Returns the finding for a thing that could not be checked. */
export function unclear(
  subject: string,
  code: number,
  message: string,
  remedy = "",
  symptom?: Symptom,
): Finding {
  return { status: "unknown", code, ...defined({ symptom }), subject, message, remedy };
}

/**
 * Returns the finding for a thrown value. With `denied`, a denied call is an error: a monitor can conclude nothing from
 * it, but a preflight was asking for just that permission.
 */
export function findingOfThrown(subject: string, thrown: unknown, denied = false): Finding {
  if (thrown instanceof Fault) {
    const { code, symptom, message, remedy, uncertain } = thrown;
    const status = uncertain && !denied ? "unknown" : "error";
    return { status, code, ...defined({ symptom }), subject, message, remedy };
  }
  return findingOfVerdict(subject, unknownVerdict(thrown));
}

/** Returns the finding for a verdict. Its message already contains the remedy, if there is one. */
export function findingOfVerdict(subject: string, { status, code, symptom, message }: Verdict): Finding {
  if (status === "normal") return fine(subject, message);
  return { status, code: code ?? FAULT_CODES.internal, ...defined({ symptom }), subject, message, remedy: "" };
}
