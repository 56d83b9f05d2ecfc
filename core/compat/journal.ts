/**
 * Converts journal entries and their codes to and from the format of the preview, the release before 0.1.0.
 *
 * @module
 */
import type { Reason } from "../cluster/reasons.ts";
import type { ReasonCode } from "../cluster/reasons/code.ts";

/** The journal codes of the preview that have since been renamed. */
type PreviewCode =
  | "both-active"
  | "device-lost"
  | "device-reached"
  | "fence-failed"
  | "fenced"
  | "permit-lost"
  | "roster";

const CURRENT_CODES: Readonly<Record<PreviewCode, ReasonCode>> = {
  "both-active": "dual-active",
  "device-lost": "tie-breaker-lost",
  "device-reached": "tie-breaker-reached",
  "fence-failed": "emergency-stop-failed",
  "fenced": "emergency-stopped",
  "permit-lost": "lease-lost",
  "roster": "voter-set",
};

const PREVIEW_CODES = new Map(Object.entries(CURRENT_CODES).map(([old, code]) => [code, old as PreviewCode]));

/** The top-level fields of an entry in the preview. */
export interface PreviewFacts {
  /** The numeric code for `baton explain`. */
  number?: number;
  /** The votes with which a group was won. */
  votes?: readonly string[];
}

/** The fields in which a line of the preview differs. */
export interface PreviewLine extends PreviewFacts {
  code: ReasonCode | PreviewCode;
}

/** Returns the current name of a journal code that may be the preview's. */
export function currentCode(word: string): string {
  return Object.hasOwn(CURRENT_CODES, word) ? CURRENT_CODES[word as PreviewCode] : word;
}

/** Returns a copy of a table keyed by journal code, with its entries also under the preview's codes. */
export function withPreviewCodes<Entry>(table: Readonly<Record<ReasonCode, Entry>>): Record<string, Entry> {
  return { ...table, ...Object.fromEntries([...PREVIEW_CODES].map(([code, old]) => [old, table[code]])) };
}

/** Adds a failure's numeric code, which the preview had at the top level. `votes` has not moved. */
export function withPreviewFacts<Line extends Reason>(line: Line): Line & PreviewFacts {
  const number = (line as { failure?: { code?: number } }).failure?.code;
  return (number === undefined ? line : { ...line, number }) as Line & PreviewFacts;
}

/** Returns an entry with the preview's code and top-level fields. */
export function previewLine<Line extends Reason>(line: Line): Omit<Line, "code"> & PreviewLine {
  return { ...withPreviewFacts(line), code: PREVIEW_CODES.get(line.code) ?? line.code };
}
