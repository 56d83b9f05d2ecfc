/**
 * Helpers for building the messages in this package.
 *
 * @module
 */
import type { ReportedFailure } from "../cluster/reasons/kinds.ts";
import { formatWithCode } from "../cluster/numbers.ts";

/** Maps each kind of reason to the function that formats its facts. */
export type Formatters<Kinds> = { readonly [Kind in keyof Kinds]: (facts: Kinds[Kind]) => string };

/**
 * Returns the text of a reason. Never throws: a reason from another version of Baton may have an unknown kind or lack
 * facts, and an incomplete status is better than none.
 */
export function formatByKind<Kinds>(formatters: Formatters<Kinds>, of: { kind: keyof Kinds }): string {
  const format = Object.hasOwn(formatters, of.kind) ? formatters[of.kind] as (facts: unknown) => string : undefined;
  try {
    return format?.(of) ?? `"${String(of.kind)}" (unknown to this version of Baton)`;
  } catch {
    return `details unavailable (this Baton version can't display another version's "${String(of.kind)}" message)`;
  }
}

/**
 * Adds a full stop to `text` unless it has one, which may be followed by a code in brackets: "Failed. (5 : no such
 * id)".
 */
export function withFullStop(text: string): string {
  return /[.!?]$|[.!?] \(\d+ : [^]*\)$/.test(text) ? text : `${text}.`;
}

/** Capitalizes the first letter. */
export function capitalize(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** Joins clauses as sentences, without the last full stop. A name at the start of a clause keeps its case. */
export function joinClauses(clauses: readonly string[]): string {
  return clauses.map((text, index) => index > 0 && /^(the|there) /.test(text) ? capitalize(text) : text).join(". ");
}

/** Returns "a, b and c". */
export function list(names: readonly string[]): string {
  if (names.length === 0) return "nobody";
  if (names.length === 1) return names[0]!;
  return `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** Formats an external error message with its numeric code: "(5 : the VPC does not exist)". */
export function quoted({ code, message }: ReportedFailure): string {
  return formatWithCode(code, message);
}
