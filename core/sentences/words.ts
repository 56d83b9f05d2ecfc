/**
 * The building blocks of all sentences.
 *
 * @module
 */
import type { Said } from "../cluster/reasons/kinds.ts";
import { numbered } from "../cluster/numbers.ts";

/** A map of kinds to functions that make a text of their facts. */
export type Wording<Kinds> = { readonly [Kind in keyof Kinds]: (facts: Kinds[Kind]) => string };

/**
 * Returns the text of a reason. Another version of Baton may have kinds, or lack facts, that this one does not expect.
 * A status that says less is better than none.
 */
export function worded<Kinds>(words: Wording<Kinds>, of: { kind: keyof Kinds }): string {
  const word = Object.hasOwn(words, of.kind) ? words[of.kind] as (facts: unknown) => string : undefined;
  try {
    return word?.(of) ?? `"${String(of.kind)}" (unknown to this version of Baton)`;
  } catch {
    return `details unavailable (this Baton version can't display another version's "${String(of.kind)}" message)`;
  }
}

/**
 * Adds the full stop to `text`. A text that ends with a number in brackets, "Failed. (5 : no such id)", has one
 * already.
 */
export function sentence(text: string): string {
  return /[.!?]$|[.!?] \(\d+ : [^]*\)$/.test(text) ? text : `${text}.`;
}

/** Returns `text` with a capital at its start. */
export function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** Joins clauses as sentences, without the last full stop. A name at the start of a clause keeps its case. */
export function inSentences(clauses: readonly string[]): string {
  return clauses.map((text, index) => index > 0 && /^(the|there) /.test(text) ? capital(text) : text).join(". ");
}

/** Returns "a, b and c". */
export function list(names: readonly string[]): string {
  if (names.length === 0) return "nobody";
  if (names.length === 1) return names[0]!;
  return `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** Returns words from outside with their number: "(5 : the VPC does not exist)". */
export function quoted({ code, message }: Said): string {
  return numbered(code, message);
}
