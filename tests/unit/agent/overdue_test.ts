/** Tests when a check counts as overdue. */
import assert from "node:assert/strict";
import { Monitors } from "../../../core/agent/monitors/monitors.ts";
import { delay } from "../../../core/base/deadline.ts";
import { timerTest } from "../fake_clock.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

/** Runs checks that take these times, and returns whether one is overdue at each of the times `atMs`. */
async function overdueAt(intervalMs: number, tookMs: number[], atMs: number[]): Promise<boolean[]> {
  const contexts = contextsOn(new FakeOs()), startedMs = performance.now(), found: boolean[] = [];
  const config = monitor(async ({ signal }) => {
    await delay(tookMs.shift() ?? 0, signal);
    return { status: "normal", message: "" };
  }, { intervalMs, timeoutMs: 120_000, startDelayMs: 0 });
  const monitors = new Monitors([config], contexts, () => {});
  monitors.run(config.name, true);
  for (const ms of atMs) {
    await sleep(startedMs + ms - performance.now());
    found.push(config.name in monitors.overdueMs);
  }
  monitors.run(config.name, false);
  assert.deepEqual(monitors.overdueMs, {}, "a stopped monitor");
  await monitors.close();
  contexts.close();
  return found;
}

timerTest("a check is overdue after its interval, within bounds, until it returns", async () => {
  assert.deepEqual(await overdueAt(5_000, [0, 20_000], [9_000, 11_000, 24_000, 26_000]), [false, true, true, false]);
  assert.deepEqual(await overdueAt(60_000, [100_000], [9_000, 11_000]), [false, true]);
  assert.deepEqual(await overdueAt(100, [100_000], [1_900, 2_100]), [false, true]);
});

timerTest("a check that is always slow is overdue only when it takes twice as long", async () => {
  assert.deepEqual(await overdueAt(60_000, [20_000, 50_000], [95_000, 105_000]), [false, true]);
});
