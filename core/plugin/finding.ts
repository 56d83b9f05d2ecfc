/**
 * The results of a preflight, which tests in advance whether a server could run its groups: one finding for each
 * checked item, including those that pass.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import type { Symptom } from "../base/symptom.ts";
import { unknownVerdict, type Verdict } from "./verdict.ts";

/** `error`: anything that depends on the checked item will fail. `unknown`: the item could not be checked. */
export type FindingStatus = "ok" | "warning" | "error" | "unknown";

/** The preflight result for one checked item. */
export interface Finding {
  status: FindingStatus;
  /** The error code, without the 100 that is added for warnings; null if the status is `ok`. */
  code: number | null;
  /** A stable name for the kind of failure. Absent if the code is specific enough, or if the status is `ok`. */
  symptom?: string;
  /** The checked item: the name of a resource, a server or a file. */
  subject: string;
  /** The result, as a sentence without a final period. */
  message: string;
  /** The action that the operator should take; empty if there is no advice. */
  remedy: string;
  /** For mirrored data: the size of this server's partition, which the other servers compare with their own. */
  volume?: VolumeSize;
  /**
   * For an error: the path of the missing file, or true if an unidentified file may be missing. A file on the group's
   * own storage does not count as a problem on a standby.
   */
  missing?: string | true;
}

/** The size of the partition that holds one replica of mirrored data. */
export interface VolumeSize {
  /** The size of the data partition, in KiB. */
  sizeKiB: number;
  /** The part of the partition that holds mirrored data; 0 if there is no replica yet. */
  usedKiB: number;
}

/** Returns an `ok` finding. */
export function okFinding(subject: string, message: string): Finding {
  return { status: "ok", code: null, subject, message, remedy: "" };
}

/** Returns an `error` finding, for an item that will fail. */
export function errorFinding(
  subject: string,
  code: number,
  message: string,
  remedy: string,
  symptom?: Symptom,
): Finding {
  return { status: "error", code, ...defined({ symptom }), subject, message, remedy };
}

/** Returns a `warning` finding, for an item that works now but may cause trouble later. */
export function warningFinding(
  subject: string,
  code: number,
  message: string,
  remedy: string,
  symptom?: Symptom,
): Finding {
  return { status: "warning", code, ...defined({ symptom }), subject, message, remedy };
}

/** Returns an `unknown` finding, for an item that could not be checked. */
export function unknownFinding(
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
 * it, but a preflight is testing exactly that permission.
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
  if (status === "normal") return okFinding(subject, message);
  return { status, code: code ?? FAULT_CODES.internal, ...defined({ symptom }), subject, message, remedy: "" };
}
