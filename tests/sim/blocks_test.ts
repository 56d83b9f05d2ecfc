/** Random histories in which resources that have never been online neither start nor stop on some servers. */
import assert from "node:assert/strict";
import { planOf } from "./faults.ts";
import { play } from "./history.ts";

const SEEDS = 120;

Deno.test("blocks: under random faults a blocked group runs nowhere else, and runs once it is fixed", () => {
  const violations: string[] = [];
  let blocked = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const plan = planOf(seed, {});
    // The simulated operators of these histories wait for groups that are down or online.
    if (plan.changes) continue;
    let hasMistakes = false;
    const { violation, world } = play({ ...plan, grey: false, maintained: false, trial: false }, {
      keepTrace: true,
      look({ nowMs, machines, spec }) {
        if (hasMistakes === nowMs < plan.quietMs) return;
        hasMistakes = !hasMistakes;
        const resources = hasMistakes ? [spec.groups[0]!.resources.at(-1)!.name] : [];
        for (const machine of machines.slice(0, 1 + seed % 2)) machine.setMistakes(resources);
      },
    });
    if (violation !== undefined) violations.push(`seed ${seed}, ${plan.kind}: ${violation}`);
    if (world.trace.some(({ reason }) => reason.kind === "blocked")) blocked += 1;
  }
  assert.deepEqual(violations, []);
  assert.ok(blocked > SEEDS / 3, `${blocked} histories had a block`);
});
