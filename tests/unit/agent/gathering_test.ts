import assert from "node:assert/strict";
import { Gathering } from "../../../core/agent/groups/gathering.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "./helpers.ts";

/** Runs sweeps whose stop commands take these times. Returns when each could look; null if it never does. */
function looks(stopsMs, skipping = []) {
  const [gathering, startedMs] = [new Gathering(), performance.now()];
  return Promise.all(stopsMs.map((ms, index) =>
    gathering.during(async () => {
      await sleep(ms);
      if (skipping.includes(index)) return null;
      await gathering.arrive();
      return performance.now() - startedMs;
    })
  ));
}

timerTest("gathering: a single sweep never waits, and several look together", async () => {
  assert.deepEqual(await looks([5]), [5]);
  assert.deepEqual(await looks([5, 10, 20]), [20, 20, 20]);
});

timerTest("gathering: a slow stop command holds the others up only briefly", async () => {
  assert.deepEqual(await looks([5, 10, 30_000]), [65, 65, 30_000]);
});

timerTest("gathering: nobody waits for a sweep that has ended without a look", async () => {
  assert.deepEqual(await looks([5, 10], [1]), [10, null]);
});
