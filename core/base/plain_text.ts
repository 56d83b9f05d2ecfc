/**
 * Makes external text safe to print: output of programs and plugins, responses of AWS and its SDK, messages of servers
 * on the network. In a terminal, a log or the journal, raw text could move the cursor, change the colours, ring the
 * bell, or forge a line. core/agent/README.md lists the places that call this module.
 *
 * @module
 */

/**
 * Characters that move the cursor, change colours, end a line or change the writing direction, and lone surrogates,
 * which truncation may leave.
 */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u061c\u200e\u200f\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu;

/** Returns `text` as one printable line of at most `maxLength` characters. */
export function plainText(text: string, maxLength = Infinity): string {
  return text.slice(0, maxLength).replaceAll(UNPRINTABLE, " ");
}

/** Returns `text` with each line made printable. */
export function plainLines(text: string): string {
  return text.split("\n").map((line) => plainText(line)).join("\n");
}

/** Returns a JSON value with each string and each key made one printable line. */
export function plainValue<T>(value: T): T {
  if (typeof value === "string") return plainText(value) as T;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(plainValue) as T;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [plainText(key), plainValue(each)])) as T;
}
