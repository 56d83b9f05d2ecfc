import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  checkTiming,
  MAX_DETECTION_MS,
  MIN_DETECTION_MS,
  safeDetectionMs,
  TIMING_PRESETS,
  timingFor,
  worstConfirmationMs,
} from "../../../core/cluster/timing.ts";

Deno.test("every preset satisfies both inequalities, and relaxed has the numbers of the EXPRESSCLUSTER guide", () => {
  for (const timing of Object.values(TIMING_PRESETS)) assert.deepEqual(checkTiming(timing), []);
  assert.equal(TIMING_PRESETS.relaxed.intervalMs, 3_000);
  assert.equal(TIMING_PRESETS.relaxed.detectionMs, 30_000);
});

Deno.test("timingFor returns a safe timing for every allowed detection time", async () => {
  await fc.assert(fc.property(fc.integer({ min: MIN_DETECTION_MS, max: MAX_DETECTION_MS }), (detectionMs) => {
    const timing = timingFor(detectionMs);
    assert.deepEqual(checkTiming(timing), [], JSON.stringify(timing));
    assert.equal(timing.detectionMs, detectionMs);
  }));
});

Deno.test("safeDetectionMs is the smallest detection time that is accepted", async () => {
  const part = fc.integer({ min: 1, max: 60_000 });
  await fc.assert(fc.property(part, part, part, (leaseMs, pauseMs, stopMs) => {
    const timing = { intervalMs: 1, leaseMs: leaseMs + 100, pauseMs, stopMs };
    const detectionMs = safeDetectionMs(timing);
    assert.deepEqual(checkTiming({ ...timing, detectionMs }), []);
    assert.deepEqual(checkTiming({ ...timing, detectionMs: detectionMs - 1 }).map(({ key }) => key), ["detectionMs"]);
  }));
});

Deno.test("a lease that a healthy server would lose is refused, with an interval that would work", () => {
  const timing = { ...TIMING_PRESETS.fast, intervalMs: 300 };
  const [problem] = checkTiming(timing);
  assert.ok(problem?.key === "leaseMs");
  assert.ok(problem.kind === "lease-too-short");
  const would = problem.enoughMs;
  assert.ok(worstConfirmationMs({ intervalMs: would }) < timing.leaseMs);
  assert.ok(worstConfirmationMs({ intervalMs: would + 1 }) >= timing.leaseMs);
});

Deno.test("invalid times are refused before anything is computed from them", () => {
  for (const wrong of [0, -1, NaN, Infinity]) {
    assert.deepEqual(checkTiming({ ...TIMING_PRESETS.fast, stopMs: wrong }).map(({ key }) => key), ["stopMs"]);
  }
});
