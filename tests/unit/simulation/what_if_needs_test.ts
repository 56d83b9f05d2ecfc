/** Tests the functions of the simulated world that only what-if queries need. */
import assert from "node:assert/strict";
import { HEALTHY_FENCE } from "../../../core/simulation/fence.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

function running(): World {
  const world = new World(clusterOf("two", 1), 1);
  world.startAll();
  world.run(1_000);
  return world;
}

Deno.test("a server that is being fenced can't fence another, if the fence checks for that", () => {
  for (const spares of [true, false]) {
    const world = running();
    world.fence.conditions = { ...HEALTHY_FENCE, sendMs: [10, 10], stopMs: [5_000, 5_000], spares };
    world.fence.fence(world.machine("server1"), { do: "fence", server: "server2", request: 1 });
    world.run(2_000);
    world.fence.fence(world.machine("server2"), { do: "fence", server: "server1", request: 1 });
    world.run(10_000);
    assert.equal(world.machine("server2").running, false);
    assert.equal(world.machine("server1").running, spares);
    assert.equal(world.fence.pending, 0);
  }
});

Deno.test("an observer is called after each event", () => {
  const world = running();
  const seen: number[] = [];
  world.observer = () => seen.push(world.nowMs);
  world.after(10, () => {});
  world.after(20, () => {});
  world.run(20);
  assert.ok(seen.includes(1_010) && seen.includes(1_020));
  assert.deepEqual(seen, [...seen].sort((a, b) => a - b));
});
