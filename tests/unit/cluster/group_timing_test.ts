import assert from "node:assert/strict";
import * as fc from "fast-check";
import { checkTiming, groupTiming, TIMING_PRESETS, timingFor } from "../../../core/cluster/timing.ts";

Deno.test("the timing of every group satisfies both inequalities, and its detection time grows by its stop time plus at most 1 %", async () => {
  const whole = (min: number, max: number) => fc.integer({ min, max });
  const maybe = <T>(of: fc.Arbitrary<T>) => fc.option(of, { nil: undefined });
  await fc.assert(fc.property(
    whole(500, 300_000),
    maybe(whole(680, 50_000)),
    maybe(whole(100, 290_000)),
    maybe(fc.constant(true as const)),
    fc.boolean(),
    (detectionMs, killStopMs, stopTimeMs, endsAtOnce, promised) => {
      const timing = timingFor(detectionMs);
      const times = groupTiming({ timing, killStopMs }, { stopTimeMs, endsAtOnce }, promised);
      const moreMs = promised ? stopTimeMs ?? 0 : 0;
      assert.deepEqual(checkTiming(times), []);
      assert.equal(times.stopTimeMs, moreMs);
      assert.ok(times.detectionMs <= (detectionMs + moreMs) * (moreMs > 0 ? 1.01 : 1));
      assert.ok(times.leaseMs >= timing.leaseMs);
    },
  ));
});

Deno.test("only a group that needs little of the stop time gets the rest as its lease", () => {
  const cluster = { timing: TIMING_PRESETS.standard, killStopMs: 680 };
  const leaseOf = (...given: [object, boolean?]) => groupTiming(cluster, ...given).leaseMs;
  assert.equal(leaseOf({}), 5_000);
  assert.equal(leaseOf({ endsAtOnce: true }), 8_290);
  assert.equal(leaseOf({ stopTimeMs: 20_000 }), 8_290);
  // The configuration asks for a graceful stop, so the group gets as much time for it as possible.
  assert.equal(leaseOf({ stopTimeMs: 20_000, endsAtOnce: true }, false), 5_000);
  assert.equal(groupTiming({ timing: cluster.timing }, { endsAtOnce: true }).leaseMs, 5_000);
});
