/**
 * One rule for every number that comes from outside, in a message, a record or a file: it is finite, within bounds, and
 * leaves room to grow. Baton only counts up, so a number at its bound would end everything that counts with it: every
 * server would refuse the next one. No cluster comes near these bounds by itself.
 *
 * A server does not pass them either. It refuses a request that would need a number beyond them, with the reason, so
 * its heartbeats stay valid.
 *
 * @module
 */
import { MAX_DETECTION_MS } from "./timing.ts";

/** The largest epoch, version, sequence, serial number, generation or count: at 1,000 a second it takes 8,900 years. */
export const MAX_COUNT: number = 2 ** 48;

/** The latest time on a monotonic clock, in milliseconds: 1,100 years. */
export const MAX_CLOCK_MS: number = 2 ** 45;

/** The longest time for which a server may promise anything, in milliseconds: no file can ask for more. */
export const MAX_PROMISE_MS: number = MAX_DETECTION_MS;

/** Returns whether there is a number after `count`. */
export function hasNext(count: number): boolean {
  return count < MAX_COUNT;
}

// The form of a number in a message. `baton explain` takes this number.

/** The difference between the number of an error and that of its warning, as in the guide's product. */
export const WARNING_OFFSET = 100;

/** Returns "(5 : the VPC does not exist)"; without a number, only the message in brackets. */
export function numbered(code: number | null | undefined, message: string): string {
  return code === undefined || code === null ? `(${message})` : `(${code} : ${message})`;
}

/**
 * Returns the number with which a verdict is shown. A warning, and a check that could not find out, has the error's
 * number + 100. If a plugin has already added it, it is not added again.
 */
export function shownCode(status: string, code: number | null | undefined): number | undefined {
  if (code === undefined || code === null) return undefined;
  const milder = status === "warning" || status === "unknown";
  return milder && code < WARNING_OFFSET ? code + WARNING_OFFSET : code;
}
