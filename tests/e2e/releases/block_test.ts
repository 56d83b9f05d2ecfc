/** A blocked group in a cluster with the engine of 0.2.0, which has no concept of blocks. */
import assert from "node:assert/strict";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";
import { loadPreviousEngine } from "../../sim/previous_engine.ts";

Deno.test("0.2.0 does not start a blocked group, and ends the block after a rollback and a startup cleanup", async () => {
  let world!: World;
  const stage = new ScenarioRunner((seen) => world = seen);
  const play = (...commands: string[]) => commands.forEach((command) => stage.perform(command));
  play("cluster tie-breaker", "group g resources=app", "mistake server1 app", "start server1", "run 1s");
  const [one, two] = [world.machine("server1"), world.machine("server2")];
  world.previousEngine = await loadPreviousEngine();
  two.hasPrevious = true;
  play("start server2", "run 10s", "leave server1", "run 60s");
  assert.deepEqual([one.powered, one.running, one.active("g"), two.active("g")], [true, false, true, false]);
  one.hasPrevious = true;
  play("mistake server1", "start server1", "run 20s");
  assert.ok(two.engine!.queries.online("g"));
});
