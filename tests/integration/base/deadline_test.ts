import assert from "node:assert/strict";
import { atMost, bounded, elapsed, GRACE_MS } from "../../../core/base/deadline.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../../unit/fake_clock.ts";

const never = () => new Promise<never>(() => {});
const live = () => new AbortController().signal;

/** Returns how long it took, in milliseconds. */
async function took(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return performance.now() - startedMs;
}

timerTest("work that ends in time passes on its result or its error", async () => {
  assert.equal(await bounded(live(), 1_000, () => Promise.resolve(7)), 7);
  await assert.rejects(bounded(live(), 1_000, () => Promise.reject(new Error("mine"))), /mine/);
});

timerTest("work that throws synchronously, or returns no promise, ends like any other", async () => {
  await assert.rejects(
    bounded(live(), 1_000, () => {
      throw new Error("at once");
    }),
    /at once/,
  );
  assert.equal(await bounded(live(), 1_000, (() => undefined) as unknown as () => Promise<void>), undefined);
});

timerTest("work that ignores its signal is abandoned soon after its deadline", async () => {
  const ms = await took(() => assert.rejects(bounded(live(), 50, never), { name: "TimeoutError" }));
  assert.equal(ms, 50 + GRACE_MS);
  const shortMs = await took(() => assert.rejects(bounded(live(), 50, never, 10), { name: "TimeoutError" }));
  assert.equal(shortMs, 60);
});

timerTest("work that ignores an abort is abandoned with the abort reason", async () => {
  const stop = new AbortController();
  const running = bounded(stop.signal, 60_000, never);
  stop.abort(new Error("a later order"));
  const ms = await took(() => assert.rejects(running, /a later order/));
  assert.equal(ms, GRACE_MS);
});

timerTest("work that honours its signal decides its own result, within the grace period", async () => {
  const tidy = (signal: AbortSignal) =>
    new Promise<string>((resolve) => {
      signal.addEventListener("abort", () => setTimeout(() => resolve("tidied up"), 20));
    });
  assert.equal(await bounded(live(), 20, tidy), "tidied up");
  const stop = new AbortController();
  const running = bounded(stop.signal, 60_000, tidy);
  stop.abort();
  assert.equal(await running, "tidied up");
});

timerTest("a signal that is already aborted reaches the work as aborted", async () => {
  const stop = new AbortController();
  stop.abort(new Error("over"));
  await assert.rejects(bounded(stop.signal, 1_000, (signal) => Promise.reject(signal.reason)), /over/);
});

timerTest("a failure of abandoned work is no unhandled rejection", async () => {
  let fail = (_: Error) => {};
  await assert.rejects(
    bounded(live(), 1, () => new Promise<never>((_, reject) => fail = reject), 1),
    { name: "TimeoutError" },
  );
  fail(new Error("late"));
  await sleep(5);
});

timerTest("elapsed returns whether the time has passed, and never rejects", async () => {
  assert.equal(await elapsed(5, live()), true);
  const stop = new AbortController();
  const waiting = elapsed(60_000, stop.signal);
  stop.abort(new Error("x"));
  assert.equal(await waiting, false);
  assert.equal(await elapsed(60_000, stop.signal), false);
});

timerTest("atMost waits no longer than its limit, whatever the work does", async () => {
  assert.equal(await atMost(60_000, Promise.resolve()), true);
  assert.equal(await atMost(60_000, Promise.reject(new Error("x"))), true);
  assert.equal(await atMost(5, never()), false);
});
