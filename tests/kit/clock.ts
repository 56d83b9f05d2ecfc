/** Control over the monotonic clock of the test's own process. */

/**
 * Makes `performance.now()` return `shown` of the real time, until the result is disposed. Timers still fire on time,
 * but the deadline of `until` follows this clock.
 */
export function replaceClock(shown: (realMs: number) => number): Disposable {
  const { now } = performance;
  performance.now = () => shown(now.call(performance));
  return { [Symbol.dispose]: () => void (performance.now = now) };
}
