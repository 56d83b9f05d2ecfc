/**
 * Callbacks of timers, signals and sockets, which have no caller to throw to. An error in one of them would end the
 * process without saying where it came from. Here each callback has a name: its error is reported with that name, and
 * the timer or loop that it belongs to continues.
 *
 * A reported error reaches the process as an uncaught one: an agent writes it to its journal and leaves in order, a
 * command ends with it, a test fails.
 *
 * @module
 */
import { clearImmediate, setImmediate } from "node:timers";

/** An error that a callback threw. */
class CallbackError extends Error {
  override name = "CallbackError";
}

/** Runs a callback and reports what it throws. `place` names the callback: a noun with its article. */
export function runNamed(place: string, work: () => void): void {
  const startedMs = performance.now();
  try {
    work();
  } catch (thrown) {
    const said = thrown instanceof Error ? thrown.message : String(thrown);
    reportError(
      new CallbackError(`internal error, please report it as a bug (debug label "${place}"): ${said}`, {
        cause: thrown,
      }),
    );
  }
  const endedMs = performance.now();
  if (endedMs - startedMs >= LONG_MS) long = [...long.slice(-7), { place, startedMs, endedMs }];
}

/** A callback that took long. Its times are on the clock of `performance.now()`. */
export interface LongCallback {
  place: string;
  startedMs: number;
  endedMs: number;
}

const LONG_MS = 3;
let long: readonly LongCallback[] = [];

/** Returns the latest callbacks that took 3 ms or more. */
export function longCallbacks(): readonly LongCallback[] {
  return long;
}

/** Runs `work` once after `ms`; `clearTimeout` calls it off. */
export function later(place: string, ms: number, work: () => void): ReturnType<typeof setTimeout> {
  return setTimeout(() => runNamed(place, work), ms);
}

/** Runs `work` every `ms` until `clearInterval`, even after it has thrown. */
export function every(place: string, ms: number, work: () => void): ReturnType<typeof setInterval> {
  return setInterval(() => runNamed(place, work), ms);
}

/** Runs `work` once the sockets have been read. Returns a function that calls it off. */
export function afterIo(place: string, work: () => void): () => void {
  const immediate = setImmediate(() => runNamed(place, work));
  return () => clearImmediate(immediate);
}

/** Runs `work` after the current step. */
export function soon(place: string, work: () => void): void {
  queueMicrotask(() => runNamed(place, work));
}

/**
 * Runs `work` once when `signal` aborts; an abort before the call is missed. Returns a function that removes the
 * listener.
 */
export function onAbort(place: string, signal: AbortSignal, work: () => void): () => void {
  const listener = () => runNamed(place, work);
  signal.addEventListener("abort", listener, { once: true });
  return () => signal.removeEventListener("abort", listener);
}
