/**
 * Tests of timers, back-offs and deadlines, on a clock that jumps to the next timer whenever nothing else can run. They
 * take no time, and their durations are exact on any machine.
 *
 * The clock does not wait for files, sockets or processes, so it is for tests that have none.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import FakeTimers from "@sinonjs/fake-timers";

/** A test that fires more timers than this counts as endless. */
const MAX_TIMERS = 200_000;

/** The clock of a test. `jump` lets time pass in which no timer can fire, as in a process that stalls. */
interface FakeClock {
  jump(ms: number): void;
}

/** Declares a test in which `setTimeout`, `setInterval`, `Date` and `performance.now` are the fake clock's. */
export function timerTest(name: string, test: (clock: FakeClock, t: Deno.TestContext) => unknown): void {
  Deno.test(name, async (t) => {
    const clock = FakeTimers.install({
      now: Date.UTC(2026, 0, 1),
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
    });
    try {
      let ended = false;
      const running = (async () => await test(clock, t))();
      void running.catch(() => {}).finally(() => ended = true);
      for (let fired = 0; await settled(), !ended; fired++) {
        assert.ok(clock.countTimers() > 0, "the test waits, but for no timer");
        assert.ok(fired < MAX_TIMERS, `the test has not ended after ${MAX_TIMERS} timers`);
        clock.next();
      }
      await running;
      // Deno looks for leaks among its own timers only.
      assert.equal(clock.countTimers(), 0, "the test leaves timers behind");
    } finally {
      clock.uninstall();
    }
  });
}

/** Resolves when all pending promise callbacks have run. */
function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
