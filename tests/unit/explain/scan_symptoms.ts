/**
 * Scans the source code for the faults and verdicts that it creates, with their symptoms, and for its messages.
 *
 * @module
 */
import { lineAt } from "../source_scanner.ts";

/** A fault or verdict that a source file creates. */
export interface FaultSite {
  /** `path:line`. */
  place: string;
  /** The names in `FAULT_CODES`. Empty if the code comes from elsewhere. */
  codes: string[];
  /** The symptoms that appear as literals. */
  symptoms: string[];
  /** False when it has no symptom, not even one that comes from elsewhere. */
  named: boolean;
}

/** Returns all faults that the source creates, and all verdict literals that are not normal. */
export function faultSitesIn(path: string, source: string): FaultSite[] {
  const made = (start: number, text: string): FaultSite => ({
    place: `${path}:${lineAt(source, start)}`,
    codes: [...text.matchAll(/\bFAULT_CODES\.(\w+)/g)].map((match) => match[1]!),
    symptoms: [...text.matchAll(/\bsymptom: "([a-z\d-]+)"/g)].map((match) => match[1]!),
    named: /\bsymptom\b|\.\.\.facts\b/.test(text),
  });
  const faults = [...source.matchAll(/\bnew \w*Fault\(/g)].map(({ index, 0: { length } }) =>
    made(index, source.slice(index, closing(source, index + length, "(", ")")))
  );
  const verdicts = [...source.matchAll(/\bstatus: "(?:error|warning|unknown)",/g)].flatMap(({ index }) => {
    const text = source.slice(index, closing(source, index, "{", "}"));
    return /\bcode\b|\.\.\.facts\b/.test(text) ? [made(index, text)] : [];
  });
  return [...faults, ...verdicts];
}

/** Returns the strings of a source that have three words or more. Interpolated values appear as `…`. */
export function messagesIn(source: string): string[] {
  const strings = source.matchAll(/"((?:[^"\\\n]|\\.)*)"|`((?:[^`\\]|\\[^])*)`/g);
  return [...strings]
    .map(([, plain, template]) => plain ?? template!.replaceAll(/\$\{[^{}]*(?:\{[^{}]*\}[^{}]*)*\}/g, "…"))
    .filter((text) => /\S+\s+\S+\s+\S+/.test(text));
}

function closing(source: string, from: number, open: string, close: string): number {
  for (let depth = 0, index = from; index < source.length; index++) {
    if (source[index] === open) depth++;
    else if (source[index] === close && depth-- === 0) return index;
  }
  return source.length;
}
