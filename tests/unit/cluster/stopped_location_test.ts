/** When a server that can't reach the active one may say that a stopped group is down. */
import assert from "node:assert/strict";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

Deno.test("stopped group: its location is unknown while another voter still hears the active server", () => {
  let world;
  const runner = new ScenarioRunner((seen) => world = seen);
  const isKnownAfter = (...commands: string[]): boolean => {
    for (const command of commands) runner.perform(command);
    return world.machine("server2").engine.view().groups[0].known;
  };
  isKnownAfter("cluster servers=server1,server2,server3", "group web", "start all", "run 12s");
  isKnownAfter("cut server1 server2", "run 12s", "hold server3 > server1");
  assert.equal(isKnownAfter("stop web at=server2", "run 500ms"), false);
  assert.equal(isKnownAfter("crash server1", "run 12s"), true);
});
