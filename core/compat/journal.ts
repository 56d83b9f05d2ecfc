/**
 * The lines of the journal as the preview had them.
 *
 * @module
 */
import type { Reason } from "../cluster/reasons.ts";
import type { ReasonCode } from "../cluster/reasons/code.ts";

/** The words that the preview had for some codes. */
type PreviewWord =
  | "both-active"
  | "device-lost"
  | "device-reached"
  | "fence-failed"
  | "fenced"
  | "permit-lost"
  | "roster";

const WORDS: Readonly<Record<PreviewWord, ReasonCode>> = {
  "both-active": "dual-active",
  "device-lost": "tie-breaker-lost",
  "device-reached": "tie-breaker-reached",
  "fence-failed": "emergency-stop-failed",
  "fenced": "emergency-stopped",
  "permit-lost": "lease-lost",
  "roster": "voter-set",
};

const OLD_WORDS = new Map(Object.entries(WORDS).map(([old, code]) => [code, old as PreviewWord]));

/** The facts that the preview had at the top of a line. */
export interface PreviewFacts {
  /** The number for `baton explain`. */
  number?: number;
  /** The votes with which a group was won. */
  votes?: readonly string[];
}

/** The fields in which a line of the preview differs. */
export interface PreviewLine extends PreviewFacts {
  code: ReasonCode | PreviewWord;
}

/** Returns today's word for one that may be the preview's. */
export function presentWord(word: string): string {
  return Object.hasOwn(WORDS, word) ? WORDS[word as PreviewWord] : word;
}

/** Returns a table by code, with its entries also under the words of the preview. */
export function withPreviewWords<Entry>(table: Readonly<Record<ReasonCode, Entry>>): Record<string, Entry> {
  return { ...table, ...Object.fromEntries([...OLD_WORDS].map(([code, old]) => [old, table[code]])) };
}

/** Adds the number of a failure, which the preview had at the top. The votes are still there. */
export function withPreviewFacts<Line extends Reason>(line: Line): Line & PreviewFacts {
  const number = (line as { failure?: { code?: number } }).failure?.code;
  return (number === undefined ? line : { ...line, number }) as Line & PreviewFacts;
}

/** Returns a line with the word and the facts of the preview. */
export function previewLine<Line extends Reason>(line: Line): Omit<Line, "code"> & PreviewLine {
  return { ...withPreviewFacts(line), code: OLD_WORDS.get(line.code) ?? line.code };
}
