/**
 * Lets callers that ask at the same time share one reading, so that a hundred groups don't start a hundred programs.
 *
 * @module
 */
import { atMost, until } from "./deadline.ts";

/**
 * The longest wait for an earlier reading, which may hang, in milliseconds. It grows with each one that is still open:
 * on an overloaded machine they are only slow, and every further one would slow them down more.
 */
const WAIT_MS = [10, 100, 1_000] as const;

interface Reading<T> {
  result: Promise<T>;
  callers: number;
  stop: AbortController;
}

/**
 * Returns a function that gives the result of a reading that began after its call, so it is never older than an own one
 * would be. It rejects when its signal aborts. The signal of `read` aborts when nobody waits any more.
 */
export function sharedRead<T>(read: (signal: AbortSignal) => Promise<T>): (signal: AbortSignal) => Promise<T> {
  let inFlight: Promise<unknown> | undefined;
  let next: Reading<T> | undefined;
  let open = 0;

  async function afterFormer(signal: AbortSignal): Promise<T> {
    await (inFlight && atMost(WAIT_MS[Math.min(open, WAIT_MS.length) - 1]!, inFlight));
    signal.throwIfAborted();
    next = undefined;
    const own = inFlight = read(signal);
    open += 1;
    try {
      return await own;
    } finally {
      open -= 1;
      if (inFlight === own) inFlight = undefined;
    }
  }

  return async (signal) => {
    signal.throwIfAborted();
    const stop = new AbortController();
    const reading = next ??= { result: afterFormer(stop.signal), callers: 0, stop };
    reading.callers += 1;
    try {
      return await until(reading.result, signal);
    } finally {
      // The last caller waits for the end, as if the reading were its own. Nobody joins one that is called off.
      if (--reading.callers === 0 && signal.aborted) {
        if (next === reading) next = undefined;
        reading.stop.abort(signal.reason);
        await reading.result.catch(() => {});
      }
    }
  };
}
