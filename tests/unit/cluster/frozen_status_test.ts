/** Tests that the status of a freeze is accurate, because operators rely on it to stop agents. */
import assert from "node:assert/strict";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

const THREE = "servers=server1,server2,server3";
const stage = (...commands: string[]) => stageOf(THREE, ...commands);

function stageOf(cluster: string, ...commands: string[]) {
  let world: World | undefined;
  const stage = new ScenarioRunner((last) => world = last);
  const play = (...more: string[]) => more.forEach((command) => stage.perform(command));
  play(`cluster ${cluster}`, "group failover1", "start all", "run 10s", ...commands);
  const machineOf = (server: string) => world!.machine(server);
  return { play, machineOf, engineOf: (server: string) => machineOf(server).engine! };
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

Deno.test("freeze: after a reboot, the group is left to the operator only once a majority confirms the freeze", () => {
  const { play, engineOf } = stage("freeze failover1", "run 1s", "crash server1", "cut server1 all", "run 5s");
  const after = (...commands: string[]) => {
    play(...commands);
    const { phase, isUnmanaged = false } = engineOf("server1").state().groups[0]!;
    return [phase, isUnmanaged];
  };
  assert.deepEqual(after("start server1", "run 10s"), ["offline", false]);
  assert.deepEqual(after("heal", "run 2s"), ["offline", true]);
  // The next agent of this boot stops nothing, but the thaw does.
  assert.deepEqual(after("kill server1", "start server1"), ["offline", true]);
  assert.deepEqual(after("run 2s", "thaw failover1"), ["sweeping", false]);
  assert.deepEqual(after("run 5s"), ["online", false]);
});

Deno.test("freeze: a freeze that has ended while its server was off leaves nothing to the operator", () => {
  const { play, engineOf } = stage("freeze failover1", "run 1s", "crash server1", "run 5s");
  play("confirm server1 at=server2", "run 5s", "start server1");
  assert.equal(engineOf("server2").queries.status("failover1"), "online");
  for (let step = 0; step < 100; step++) {
    play("run 10ms");
    assert.equal(engineOf("server1").state().groups[0]!.isUnmanaged, undefined);
  }
});

Deno.test("thaw: it is unconfirmed until a majority has stored it", () => {
  const { play, engineOf } = stage("freeze failover1", "run 1s", "cut server1 all", "thaw failover1", "run 500ms");
  const group = () => engineOf("server1").view().groups[0]!;
  assert.deepEqual([group().frozen, group().thawUnconfirmed], [undefined, true]);
  play("heal", "run 1s");
  assert.equal(group().thawUnconfirmed, undefined);
});

Deno.test("thaw: it does not wait for an unreachable standby", () => {
  for (
    const cluster of [
      THREE,
      ...["witness", "tie-breaker", "fence=auto"].map((one) => `servers=server1,server2 ${one}`),
    ]
  ) {
    const { play, engineOf } = stageOf(cluster, "freeze failover1", "run 1s", "crash server2", "run 10s");
    play("thaw failover1", "run 3s");
    const { frozen, thawUnconfirmed } = engineOf("server1").view().groups[0]!;
    assert.deepEqual([frozen, thawUnconfirmed], [undefined, undefined], cluster);
  }
});

Deno.test("thaw: a service that was started by hand and is slow to stop causes no power action", () => {
  const { play, engineOf, machineOf } = stage(
    "freeze failover1",
    "run 1s",
    "crash server1",
    "start server1",
    "run 20s",
  );
  play("thaw failover1");
  const failure = { code: 5, message: "app1: timed out" };
  machineOf("server1").deliver({ type: "swept", group: "failover1", failure, seen: true, resources: ["app1"] });
  play("run 5s");
  assert.equal(engineOf("server1")?.queries.status("failover1"), "online");
});
