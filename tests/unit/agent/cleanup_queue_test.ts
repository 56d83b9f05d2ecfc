import assert from "node:assert/strict";
import { CleanupQueue } from "../../../core/agent/groups/cleanup_queue.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "../../kit/wait.ts";

/** Queues startup cleanups that take these times. Returns when each began. */
function startTimes(sweepsMs, { isOverloaded = false, urgent = [] } = {}) {
  const [queue, startedMs] = [new CleanupQueue(() => isOverloaded), performance.now()];
  return Promise.all(sweepsMs.map((ms, index) =>
    queue.run(async () => {
      const beganMs = performance.now() - startedMs;
      await sleep(ms);
      return beganMs;
    }, urgent.includes(index))
  ));
}

const eight = (ms) => Array(8).fill(ms);

timerTest("cleanup queue: startup cleanups begin in rounds, and one slow cleanup delays no round", async () => {
  assert.deepEqual(await startTimes([60_000, ...eight(10), ...eight(10)]), [...eight(0), ...eight(10), 20]);
});

timerTest("cleanup queue: slow cleanups delay the next round only while the agent is overloaded", async () => {
  assert.deepEqual(await startTimes([...eight(9_000), 10]), [...eight(0), 500]);
  assert.deepEqual(await startTimes([...eight(9_000), 10], { isOverloaded: true }), [...eight(0), 9_000]);
});

timerTest("cleanup queue: the cleanup of a group that may be running never waits", async () => {
  assert.deepEqual(await startTimes([...eight(100), 10, 10], { urgent: [9] }), [...eight(0), 100, 0]);
});
