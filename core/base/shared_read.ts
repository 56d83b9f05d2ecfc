/**
 * Coalesces concurrent calls into one read, so that a hundred groups don't start a hundred programs.
 *
 * @module
 */
import { atMost, until } from "./deadline.ts";

/**
 * The maximum wait for an earlier read, which may hang. It grows with the number of unfinished reads: on an overloaded
 * machine they are merely slow, and each additional one would slow them down further.
 */
const WAIT_MS = [10, 100, 1_000] as const;

interface PendingRead<T> {
  result: Promise<T>;
  callers: number;
  stop: AbortController;
}

/**
 * Returns a function that resolves with the result of a read that began after the call, so the result is as fresh as
 * that of an unshared read. It rejects when its signal aborts. The signal of `read` aborts when no caller is left.
 */
export function sharedRead<T>(read: (signal: AbortSignal) => Promise<T>): (signal: AbortSignal) => Promise<T> {
  let inFlight: Promise<unknown> | undefined;
  let next: PendingRead<T> | undefined;
  let unfinished = 0;

  async function readAfterPrevious(signal: AbortSignal): Promise<T> {
    await (inFlight && atMost(WAIT_MS[Math.min(unfinished, WAIT_MS.length) - 1]!, inFlight));
    signal.throwIfAborted();
    next = undefined;
    const own = inFlight = read(signal);
    unfinished += 1;
    try {
      return await own;
    } finally {
      unfinished -= 1;
      if (inFlight === own) inFlight = undefined;
    }
  }

  return async (signal) => {
    signal.throwIfAborted();
    const stop = new AbortController();
    const reading = next ??= { result: readAfterPrevious(stop.signal), callers: 0, stop };
    reading.callers += 1;
    try {
      return await until(reading.result, signal);
    } finally {
      // The last caller waits for the read to end, as if it were unshared. No new caller may join a cancelled read.
      if (--reading.callers === 0 && signal.aborted) {
        if (next === reading) next = undefined;
        reading.stop.abort(signal.reason);
        await reading.result.catch(() => {});
      }
    }
  };
}
