/**
 * Tests that a restarted active server asks the witness to confirm its lease only if its startup cleanup takes long.
 */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

/** Returns whether the restarted agent has written to the witness after `ms` of a long startup cleanup. */
function hasWritten(ms: number): boolean {
  const world = new World(clusterOf("two-and-witness", 1), 1);
  world.startAll();
  world.run(5_000);
  const [activeServer, before] = [world.machine("server1"), world.witness.record("failover1")];
  world.machine("server2").crash();
  activeServer.kill();
  activeServer.conditions.startupCleanupMs = 5_000;
  activeServer.start();
  world.run(ms);
  return world.witness.record("failover1") !== before;
}

Deno.test("the first interval of a startup cleanup causes no write to the witness", () => {
  assert.equal(hasWritten(190), false);
});

Deno.test("a longer startup cleanup is confirmed by the witness", () => {
  assert.equal(hasWritten(500), true);
});
