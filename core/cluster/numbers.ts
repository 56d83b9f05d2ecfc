/**
 * The bounds for every number that is read from a message, a record or a file: it must be finite, within bounds, and
 * leave room to grow. Baton's counters only increase, so a counter at its bound would block everything that uses it,
 * because every server would reject the next value. No cluster comes near these bounds in normal operation.
 *
 * A server never exceeds the bounds itself. It refuses a request that would need a larger number, and gives the reason,
 * so its heartbeats stay valid.
 *
 * @module
 */
import { MAX_DETECTION_MS } from "./timing.ts";

/** The largest epoch, version, sequence, serial number, generation or count: at 1,000 a second it takes 8,900 years. */
export const MAX_COUNT: number = 2 ** 48;

/** The latest time on a monotonic clock, in milliseconds: 1,100 years. */
export const MAX_CLOCK_MS: number = 2 ** 45;

/** The longest wait that a server may promise, in milliseconds. No configuration can require more. */
export const MAX_PROMISE_MS: number = MAX_DETECTION_MS;

/** Returns whether `count` can still be incremented. */
export function hasNext(count: number): boolean {
  return count < MAX_COUNT;
}

// The formatting of numeric error codes in messages. `baton explain` takes these codes.

/** The offset from an error's code to that of the corresponding warning, as in NEC EXPRESSCLUSTER. */
export const WARNING_OFFSET = 100;

/** Returns, for example, "(5 : the VPC does not exist)"; without a code, only the message in parentheses. */
export function formatWithCode(code: number | null | undefined, message: string): string {
  return code === undefined || code === null ? `(${message})` : `(${code} : ${message})`;
}

/**
 * Returns the code to display for a check result. A warning or an unknown result has the error's code + 100. If a
 * plugin has already added the offset, it is not added again.
 */
export function shownCode(status: string, code: number | null | undefined): number | undefined {
  if (code === undefined || code === null) return undefined;
  const milder = status === "warning" || status === "unknown";
  return milder && code < WARNING_OFFSET ? code + WARNING_OFFSET : code;
}
