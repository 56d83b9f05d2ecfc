/**
 * Named wrappers for timer, signal and socket callbacks. Such a callback has no caller to throw to, so an error in it
 * would terminate the process with no hint of its origin. Here the error is reported with the callback's name, and the
 * timer or loop continues.
 *
 * A reported error reaches the process as an uncaught error: an agent logs it and shuts down gracefully, a CLI command
 * exits with it, and a test fails.
 *
 * @module
 */
import { clearImmediate, setImmediate } from "node:timers";

/** An error that a callback threw. */
class CallbackError extends Error {
  override name = "CallbackError";
}

/** Runs a callback and reports what it throws. `label` names the callback: a noun phrase such as "a deadline". */
export function runNamed(label: string, work: () => void): void {
  const startedMs = performance.now();
  try {
    work();
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : String(thrown);
    reportError(
      new CallbackError(`internal error, please report it as a bug (debug label "${label}"): ${message}`, {
        cause: thrown,
      }),
    );
  }
  const endedMs = performance.now();
  if (endedMs - startedMs >= LONG_THRESHOLD_MS) {
    recentLong = [...recentLong.slice(-7), { place: label, startedMs, endedMs }];
  }
}

/** A callback that ran for a long time. The times are `performance.now()` values. */
export interface LongCallback {
  place: string;
  startedMs: number;
  endedMs: number;
}

const LONG_THRESHOLD_MS = 3;
let recentLong: readonly LongCallback[] = [];

/** Returns the latest callbacks that took 3 ms or more. */
export function longCallbacks(): readonly LongCallback[] {
  return recentLong;
}

/** Runs `work` once after `ms`; `clearTimeout` cancels it. */
export function later(label: string, ms: number, work: () => void): ReturnType<typeof setTimeout> {
  return setTimeout(() => runNamed(label, work), ms);
}

/** Runs `work` every `ms` until `clearInterval`, even after it has thrown. */
export function every(label: string, ms: number, work: () => void): ReturnType<typeof setInterval> {
  return setInterval(() => runNamed(label, work), ms);
}

/** Runs `work` after pending socket I/O has been processed. Returns a function that cancels it. */
export function afterIo(label: string, work: () => void): () => void {
  const immediate = setImmediate(() => runNamed(label, work));
  return () => clearImmediate(immediate);
}

/** Runs `work` in a microtask. */
export function soon(label: string, work: () => void): void {
  queueMicrotask(() => runNamed(label, work));
}

/**
 * Runs `work` once when `signal` aborts; an abort before the call is missed. Returns a function that removes the
 * listener.
 */
export function onAbort(label: string, signal: AbortSignal, work: () => void): () => void {
  const listener = () => runNamed(label, work);
  signal.addEventListener("abort", listener, { once: true });
  return () => signal.removeEventListener("abort", listener);
}
