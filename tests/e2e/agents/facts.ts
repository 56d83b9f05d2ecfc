/**
 * Helpers for asserting the kinds and facts in Baton's JSON, so that tests don't depend on the wording of its messages.
 *
 * @module
 */
import assert from "node:assert/strict";
import { inspect, isDeepStrictEqual } from "node:util";

/** Expected fields. A nested object lists only the fields that matter, and a regular expression matches a string. */
export type Facts = Readonly<Record<string, unknown>>;

function matches(actual: unknown, expected: unknown): boolean {
  if (expected instanceof RegExp) return typeof actual === "string" && expected.test(actual);
  if (typeof expected !== "object" || expected === null || Array.isArray(expected)) {
    return isDeepStrictEqual(actual, expected);
  }
  return typeof actual === "object" && actual !== null &&
    Object.entries(expected).every(([key, value]) => matches((actual as Facts)[key], value));
}

/** Returns whether `value`, or an object at any depth in it, has all these facts. */
export function contains(value: unknown, facts: Facts): boolean {
  return typeof value === "object" && value !== null &&
    (matches(value, facts) || Object.values(value).some((part) => contains(part, facts)));
}

/** Asserts that `value`, or an object at any depth in it, has all these facts. */
export function assertContains(value: unknown, facts: Facts): void {
  assert.ok(contains(value, facts), `expected ${inspect(facts, { depth: null })} in ${JSON.stringify(value)}`);
}

/** Parses one JSON value per line. A last line without a line break may be half written, and is left out. */
export function jsonLines(text: string): Facts[] {
  return text.split("\n").slice(0, -1).map((line) => JSON.parse(line));
}
