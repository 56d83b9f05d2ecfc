/**
 * Deadlines and abortable waits. `withDeadline` is for work that honours its signal: the caller waits until the work
 * has really ended. `bounded` is for all other work: it always settles, and abandons work that ignores the signal.
 *
 * @module
 */
import { later, onAbort } from "./callbacks.ts";
import { duration } from "./durations.ts";

/** The time that a plugin gets to notice its deadline before it is abandoned, in milliseconds. */
export const GRACE_MS = 250;

/** The deadline (a `performance.now()` value) of each signal that this module has created. */
const deadlines = new WeakMap<AbortSignal, () => number>();

/** Returns the milliseconds until the deadline of a signal of this module; undefined for any other signal. */
export function remainingMs(signal: AbortSignal): number | undefined {
  const endMs = deadlines.get(signal)?.();
  return endMs === undefined ? undefined : Math.max(0, endMs - performance.now());
}

/** Records the deadline of `signal`: `ms` from now, or the deadline of `outer` if that is earlier. */
function recordDeadline(signal: AbortSignal, ms: number, outer: AbortSignal): AbortSignal {
  const [endMs, outerEndMs] = [performance.now() + ms, deadlines.get(outer)];
  return announceDeadline(signal, () => Math.min(endMs, outerEndMs?.() ?? Infinity));
}

/** Makes a deadline that may move known to {@linkcode remainingMs}. The caller must abort `signal` when it passes. */
export function announceDeadline(signal: AbortSignal, endMs: () => number): AbortSignal {
  deadlines.set(signal, endMs);
  return signal;
}

/**
 * Runs `work` with a signal that aborts with `signal`, or with a `TimeoutError` after `ms` milliseconds. Waits for the
 * work to end, so the work has to honour its signal.
 */
export async function withDeadline<T>(
  signal: AbortSignal,
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = new AbortController();
  const timer = later("a deadline", Math.max(0, Math.ceil(ms)), () => deadline.abort(timeoutError(ms)));
  try {
    return await work(recordDeadline(AbortSignal.any([signal, deadline.signal]), ms, signal));
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Runs `work` with a signal that aborts with `signal`, or with the error of `timeout` after `ms` milliseconds. Always settles: work
 * that ignores its signal is abandoned after another `graceMs`, and its late result is dropped.
 */
export async function bounded<T>(
  signal: AbortSignal,
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
  graceMs = GRACE_MS,
  timeout: (ms: number) => Error = timeoutError,
): Promise<T> {
  const deadline = new AbortController();
  let graceTimer: ReturnType<typeof setTimeout> | undefined;
  let abandon: (reason: unknown) => void = () => {};
  const abandoned = new Promise<never>((_, reject) => abandon = reject);
  const forwardAbort = () => deadline.abort(signal.reason);
  // Registered before the work can add its own listener, so that without a grace period the caller gets this reason.
  onAbort("a deadline", deadline.signal, () => {
    if (graceMs <= 0) return abandon(deadline.signal.reason);
    graceTimer ??= later("the grace period after a deadline", graceMs, () => abandon(deadline.signal.reason));
  });
  const timer = later("a deadline", Math.max(0, Math.ceil(ms)), () => deadline.abort(timeout(ms)));
  const off = onAbort("the abort of an operation with a deadline", signal, forwardAbort);
  if (signal.aborted) forwardAbort();
  try {
    // A drop-in in plain JavaScript may return no promise, or throw synchronously.
    const running = (async () => await work(recordDeadline(deadline.signal, ms, signal)))();
    // The result of abandoned work must not become an unhandled rejection.
    running.catch(() => {});
    return await Promise.race([running, abandoned]);
  } finally {
    clearTimeout(timer);
    clearTimeout(graceTimer);
    off();
  }
}

/**
 * Returns the result of `work`, or throws the reason of `signal` as soon as that aborts. The work itself goes on, and
 * its late result is dropped.
 */
export async function until<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  let off = () => {};
  const aborted = new Promise<never>((_, reject) => {
    if (signal.aborted) reject(signal.reason);
    else off = onAbort("the abort of a wait", signal, () => reject(signal.reason));
  });
  try {
    return await Promise.race([work, aborted]);
  } finally {
    off();
  }
}

/** Waits for `work` for at most `ms`. Never rejects. Returns true when the work has ended. */
export async function atMost(ms: number, work: Promise<unknown>): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = later("a wait", Math.max(0, Math.ceil(ms)), () => resolve(false));
  try {
    return await Promise.race([work.then(() => true, () => true), promise]);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns true for the error of an expired deadline, whether from this module or from the runtime. */
export function isTimeout(thrown: unknown): thrown is DOMException {
  return thrown instanceof DOMException && thrown.name === "TimeoutError";
}

/** Returns the error for work that has timed out after `ms` milliseconds. */
export function timeoutError(ms: number): DOMException {
  return new DOMException(`no response within ${duration(Math.max(0, Math.ceil(ms)))}`, "TimeoutError");
}

// Sleeping. On abort, `delay` throws the signal's reason, and `elapsed` returns false.

/** Resolves after `ms` milliseconds, or rejects with the reason of `signal` as soon as it aborts. */
export async function delay(ms: number, signal: AbortSignal): Promise<void> {
  if (!await elapsed(ms, signal)) throw signal.reason;
}

/** Resolves with true after `ms` milliseconds, or with false as soon as `signal` aborts. Never rejects. */
export function elapsed(ms: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const off = onAbort("the abort of a wait", signal, () => {
      clearTimeout(timer);
      resolve(false);
    });
    const timer = later("a wait", Math.max(0, Math.ceil(ms)), () => {
      off();
      resolve(true);
    });
  });
}

/**
 * Waits until all of `works` have settled, and then throws the first failure. `Promise.all` would throw immediately and
 * leave the others running: an address could then be added after its deactivation, and stay.
 */
export async function together<Works extends readonly unknown[]>(
  works: readonly [...{ [Index in keyof Works]: Promise<Works[Index]> }],
): Promise<Works> {
  const results = await Promise.allSettled(works);
  for (const result of results) if (result.status === "rejected") throw result.reason;
  return results.map((result) => (result as PromiseFulfilledResult<unknown>).value) as unknown as Works;
}
