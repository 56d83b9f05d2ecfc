/** Tests how the startup cleanups of several groups wait for each other to share one scan for leftover processes. */
import assert from "node:assert/strict";
import { ScanBarrier } from "../../../core/agent/groups/scan_barrier.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "../../kit/wait.ts";

/**
 * Runs startup cleanups whose stop commands take these times. Returns when each may scan for leftover processes, or
 * null if it never scans.
 */
function scanTimes(stopsMs, skipping = []) {
  const [gathering, startedMs] = [new ScanBarrier(), performance.now()];
  return Promise.all(stopsMs.map((ms, index) =>
    gathering.during(async () => {
      await sleep(ms);
      if (skipping.includes(index)) return null;
      await gathering.arrive();
      return performance.now() - startedMs;
    })
  ));
}

timerTest("gathering: a single startup cleanup never waits, and several share one process scan", async () => {
  assert.deepEqual(await scanTimes([5]), [5]);
  assert.deepEqual(await scanTimes([5, 10, 20]), [20, 20, 20]);
});

timerTest("gathering: a slow stop command delays the others only briefly", async () => {
  assert.deepEqual(await scanTimes([5, 10, 30_000]), [65, 65, 30_000]);
});

timerTest("gathering: no cleanup waits for one that has ended without a scan", async () => {
  assert.deepEqual(await scanTimes([5, 10], [1]), [10, null]);
});
