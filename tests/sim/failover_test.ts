/**
 * After a single fault, the next server is online within the bound that follows from the timing, and no sooner than is
 * safe.
 */
import { strict as assert } from "node:assert";
import { TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { KINDS } from "./kinds.ts";
import { failover, type ServerFault } from "./failover.ts";

const FAULTS: readonly ServerFault[] = ["crash", "cut", "hang"];
const SEEDS = 12;

// With two servers and no further vote, one server alone can't take over.
for (const kind of KINDS.filter((kind) => kind !== "two")) {
  for (const fault of FAULTS) {
    Deno.test(`failover: ${kind}, ${fault} of the active server`, () => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const { tookMs, boundMs } = failover(kind, fault, seed);
        assert.ok(tookMs <= boundMs, `seed ${seed}: ${tookMs} ms is more than ${boundMs} ms`);
        // Its last heartbeat arrived at most an interval before the fault.
        const { detectionMs, intervalMs } = TIMING_PRESETS.fast;
        assert.ok(
          tookMs >= 0.99 * (detectionMs - intervalMs),
          `seed ${seed}: ${tookMs} ms is before the silence is over`,
        );
      }
    });
  }
}
