import assert from "node:assert/strict";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

Deno.test("one hang costs two groups their leases, and counts once", () => {
  const groups = ["group a resources=a1", "group b resources=b1"];
  let world;
  const runner = new ScenarioRunner((made) => world = made);
  for (const command of ["cluster servers=server1,server2,server3", ...groups, "start all", "run 1s"]) {
    runner.perform(command);
  }
  while (world.online("a").length + world.online("b").length < 2) world.run(50);
  const machine = world.machine("server1");
  machine.hang(2 * world.spec.timing.leaseMs);
  world.run(2 * world.spec.timing.leaseMs + 100);
  const { shortMs, again } = machine.engine.state().lateness;
  assert.deepEqual([shortMs > 0, again], [true, false]);
});
