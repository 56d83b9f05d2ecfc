/** Tests that the status of a freeze is accurate, because operators rely on it to stop agents. */
import assert from "node:assert/strict";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../scenarios/scenario_runner.ts";

function stage(...commands: string[]) {
  let world: World | undefined;
  const stage = new ScenarioRunner((last) => world = last);
  const play = (...more: string[]) => more.forEach((command) => stage.perform(command));
  play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s", ...commands);
  return { play, engineOf: (server: string) => world!.machine(server).engine! };
}

Deno.test("freeze: it is confirmed only once it is on disk and the agent may safely be stopped", () => {
  const { play, engineOf } = stage("disk server1 300ms", "freeze failover1");
  let confirmed = false;
  for (let step = 0; step < 100 && !confirmed; step++) {
    play("run 20ms");
    confirmed = engineOf("server1").view().groups[0]!.frozen!.confirmed;
    assert.equal(engineOf("server1").queries.frozen("failover1"), confirmed);
  }
  assert.equal(confirmed, true);
});

Deno.test("freeze: a thaw reports that it waits for the probes of the group, and starts the resources that they find down", () => {
  const { play, engineOf } = stage("freeze failover1", "run 1s", "leave server1", "run 1s");
  play("lose server1 failover1 app1", "start server1", "run 5ms");
  const group = () => engineOf("server1").view().groups[0]!;
  assert.deepEqual(group().waiting, { kind: "adoption-waits", group: "failover1", thawed: false });
  play("thaw failover1");
  assert.deepEqual(group().waiting, { kind: "adoption-waits", group: "failover1", thawed: true });
  play("run 3s");
  assert.deepEqual([group().status, group().frozen], ["online", undefined]);
});
