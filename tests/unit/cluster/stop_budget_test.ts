import assert from "node:assert/strict";
import * as fc from "fast-check";
import { SELF_FENCING_SHARE } from "../../../core/cluster/stopping/self_fencing.ts";
import {
  agentExitMs,
  agentSelfFenceMs,
  deadlineMs,
  powerMs,
  selfFencingBudget,
  switchBudget,
  switchMs,
} from "../../../core/cluster/stopping/stop_budget.ts";
import { MAX_DETECTION_MS, MIN_DETECTION_MS, timingFor } from "../../../core/cluster/timing.ts";

const stopTimes = fc.integer({ min: MIN_DETECTION_MS, max: MAX_DETECTION_MS }).map((ms) => timingFor(ms).stopMs);

Deno.test("the steps of self-fencing never add up to more than its time", async () => {
  await fc.assert(fc.property(fc.integer({ min: 0, max: 1_000_000 }), (budgetMs) => {
    const { addressesMs, stopsMs, killMs, againMs, graceMs } = selfFencingBudget(budgetMs);
    const sum = addressesMs + stopsMs + killMs + againMs + graceMs;
    assert.ok(sum <= budgetMs && sum >= budgetMs - 5, `${sum} of ${budgetMs}`);
  }));
});

Deno.test("self-fencing and the action that follows its failure fit into the stop time together", async () => {
  await fc.assert(fc.property(stopTimes, (stopMs) => {
    const budgetMs = Math.floor(stopMs * SELF_FENCING_SHARE);
    for (const action of ["shutdown", "reboot"] as const) {
      assert.ok(agentSelfFenceMs(budgetMs, action) + powerMs(stopMs) <= stopMs);
      assert.ok(switchMs(stopMs, action) < stopMs);
    }
    const handedOver = agentSelfFenceMs(budgetMs, "stop-service") + agentExitMs(stopMs) +
      switchMs(stopMs, "stop-service");
    assert.ok(handedOver <= stopMs, `${handedOver} of ${stopMs}`);
  }));
});

Deno.test("the steps at the fast timing match the documentation", () => {
  assert.deepEqual(selfFencingBudget(1_117), {
    addressesMs: 139,
    stopsMs: 642,
    killMs: 111,
    againMs: 167,
    graceMs: 55,
  });
  assert.deepEqual([
    powerMs(1_490),
    agentSelfFenceMs(1_117, "stop-service"),
    agentExitMs(1_490),
    switchMs(1_490, "stop-service"),
  ], [
    373,
    558,
    186,
    745,
  ]);
});

Deno.test("with a group's own timing, the dead man's switch ends by its deadline, and the last resort within the stop time", async () => {
  const groups = fc.tuple(stopTimes, fc.integer({ min: 0, max: 600_000 }), fc.boolean());
  await fc.assert(fc.property(groups, ([restMs, stopTimeMs, killsFirst]) => {
    const timing = { pauseMs: 100, stopMs: restMs + stopTimeMs, stopTimeMs, killsFirst };
    const budgetMs = Math.floor(restMs * SELF_FENCING_SHARE) + stopTimeMs;
    const parts = Object.values(selfFencingBudget(budgetMs, timing));
    assert.ok(parts.reduce((sum, ms) => sum + ms, stopTimeMs) <= budgetMs);
    const { sharesMs, poolMs } = switchBudget(timing, "shutdown");
    assert.equal(timing.pauseMs + sharesMs + poolMs, deadlineMs(0, timing));
    assert.equal(deadlineMs(0, timing) + powerMs(timing.stopMs, stopTimeMs), timing.pauseMs + timing.stopMs);
  }));
});
