/**
 * The one way in which tests and labs wait for a condition.
 *
 * @module
 */
import assert from "node:assert/strict";

/** The default timeout, which is generous even for a busy machine. */
const TIMEOUT_MS = 240_000;
const POLL_INTERVAL_MS = 10;

/** The options of a wait. */
export interface WaitOptions {
  withinMs?: number;
  everyMs?: number;
  /** Returns details for the error message, instead of those of `describeFailuresWith`. */
  describeFailure?: () => string | Promise<string>;
}

/** The results of a poll that mean "not yet". */
type NotYet = false | null | undefined | 0 | "";

const describers = new Set<() => Promise<string>>();

/** Adds details, such as the logs of agents, to the error of every wait that fails in this test file. */
export function describeFailuresWith(describe: () => Promise<string>): void {
  describers.add(describe);
}

/** Polls until the result is truthy, and returns it. Fails at the timeout. */
export async function until<T>(
  what: string,
  poll: () => T | Promise<T>,
  { withinMs = TIMEOUT_MS, everyMs = POLL_INTERVAL_MS, describeFailure }: WaitOptions = {},
): Promise<Exclude<T, NotYet>> {
  let result: T | undefined;
  if (await happensWithin(withinMs, async () => Boolean(result = await poll()), everyMs)) {
    return result as Exclude<T, NotYet>;
  }
  const details = await Promise.all((describeFailure ? [describeFailure] : [...describers]).map((one) => one()));
  assert.fail([`not within ${withinMs} ms: ${what}`, ...details].join("\n"));
}

/** Returns whether a condition becomes true in time, for a lab that records a miss and goes on. */
export async function happensWithin(
  ms: number,
  condition: () => boolean | Promise<boolean>,
  everyMs = 20,
): Promise<boolean> {
  for (const endMs = performance.now() + ms; performance.now() < endMs; await sleep(everyMs)) {
    if (await condition()) return true;
  }
  return await condition();
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}
