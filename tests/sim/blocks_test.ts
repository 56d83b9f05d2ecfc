/**
 * Random histories in which resources that have never been online neither start nor stop on some servers, so that Baton
 * blocks their group there.
 */
import assert from "node:assert/strict";
import { planOf } from "./faults.ts";
import { play } from "./history.ts";
import { withMistakes } from "./mistakes.ts";

const SEEDS = 120;

Deno.test("blocks: under random faults a blocked group runs nowhere else, and runs once it is fixed", () => {
  const violations: string[] = [];
  let blocked = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { plan, violation, world } = play(withMistakes(planOf(seed)), { keepTrace: true });
    if (violation !== undefined) violations.push(`seed ${seed}, ${plan.kind}: ${violation}`);
    if (world.trace.some(({ reason }) => reason.kind === "blocked")) blocked += 1;
  }
  assert.deepEqual(violations, []);
  assert.ok(blocked > SEEDS / 3, `${blocked} histories had a block`);
});
