/**
 * The exponential backoff between attempts to start or stop a resource. An immediate retry would probably fail for the
 * same reason.
 *
 * @module
 */

/** The delay before the second attempt, and the longest delay, in milliseconds. It doubles with each attempt. */
const FIRST_DELAY_MS = 500;
const MAX_DELAY_MS = 10_000;

/** Returns the delay before attempt number `attempt` (the first is 1). */
export function retryDelayMs(attempt: number): number {
  return attempt < 2 ? 0 : Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** Math.min(attempt - 2, 16));
}
