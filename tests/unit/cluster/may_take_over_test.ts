import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

Deno.test("a standby expects a takeover before it starts the group, and not while the active server is heard", () => {
  const spec = clusterOf("two-and-witness", 1, { mirrored: true });
  const world = new World(spec, 1);
  world.startAll();
  world.run(30_000);
  const { queries } = world.machine("server2").engine;
  const seen = () => [queries.status("failover1"), queries.mayTakeOver()];
  assert.deepEqual(seen(), ["offline", false]);
  world.machine("server1").crash();
  world.run(spec.timing.leaseMs + 2 * spec.timing.intervalMs);
  assert.deepEqual(seen(), ["offline", true]);
  world.run(60_000);
  assert.deepEqual(seen(), ["online", false]);
});
