import assert from "node:assert/strict";
import { NOT_RUNNING, OTHER_WORK, TimerDelays } from "../../../core/agent/lateness.ts";
import { longCallbacks, runNamed } from "../../../core/base/callbacks.ts";

Deno.test("lateness: a late engine step is attributed to a long callback, to other work, or to the wait for a CPU", () => {
  let [nowMs, cpuMs] = [0, 0];
  const callbacks = [{ place: "a packet", startedMs: 950, endedMs: 1_030 }];
  const lateness = new TimerDelays({ nowMs: () => nowMs, cpuMs: () => cpuMs, longCallbacks: () => callbacks });
  const step = (atMs: number, lateMs: number, usedMs: number) => {
    [nowMs, cpuMs] = [atMs, cpuMs + usedMs];
    lateness.add(lateMs);
  };
  step(1_040, 40, 80);
  // The callback had ended long before these were due.
  step(2_100, 100, 1);
  step(3_020, 20, 1);
  step(4_060, 60, 55);
  step(5_002, 2, 1);
  assert.deepEqual(
    lateness.bySource.map(({ source, count, worstMs }) => [source, count, worstMs]),
    [[NOT_RUNNING, 2, 100], [OTHER_WORK, 1, 60], ["a packet", 1, 40]],
  );
  assert.equal(lateness.all.view.count, 5);
});

Deno.test("lateness: a callback that takes long is remembered by its name", () => {
  runNamed("a long one", () => {
    for (const endMs = performance.now() + 4; performance.now() < endMs;);
  });
  assert.equal(longCallbacks().at(-1)?.place, "a long one");
});
