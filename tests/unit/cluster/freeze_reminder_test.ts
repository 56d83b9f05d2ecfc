/** Tests that all servers know how long a freeze has lasted, also after restarts. */
import assert from "node:assert/strict";
import { overrules } from "../../../core/cluster/protocol/message.ts";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

function frozen(...commands: string[]) {
  let world: World | undefined;
  const stage = new ScenarioRunner((last) => world = last);
  const play = (...more: string[]) => more.forEach((command) => stage.perform(command));
  play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s", ...commands);
  const viewOf = (server: string) => world!.machine(server).engine!.view().groups[0]!;
  return { play, viewOf, leftMs: (server: string) => viewOf(server).frozen!.leftMs };
}

Deno.test("freeze: every server tracks the planned time that remains, and how long the freeze is overdue", () => {
  const { play, leftMs } = frozen("freeze failover1 2min", "run 30s");
  for (const server of ["server1", "server2", "server3"]) {
    assert.ok(Math.abs(leftMs(server)! - 90_000) < 500, `${server}: ${leftMs(server)}`);
  }
  play("run 150s");
  for (const server of ["server1", "server2", "server3"]) {
    assert.ok(Math.abs(leftMs(server)! + 60_000) < 1_000, `${server}: ${leftMs(server)}`);
  }
});

Deno.test("freeze: an agent that was down learns the duration from the others", () => {
  const { play, leftMs } = frozen("freeze failover1 5min", "run 10s", "leave server1", "run 100s", "start server1");
  play("run 5s");
  assert.ok(Math.abs(leftMs("server1")! - 185_000) < 1_000, `${leftMs("server1")}`);
});

Deno.test("freeze: after all agents restart, the count lacks at most a minute plus the time in which none ran", () => {
  const { play, leftMs } = frozen("freeze failover1 5min", "run 150s", "kill all", "run 60s", "start all", "run 5s");
  const ms = leftMs("server2")!;
  assert.ok(ms >= 144_000 && ms <= 206_000, `${ms}`);
  play("thaw failover1", "run 2s", "freeze failover1", "run 2s");
  assert.equal(leftMs("server2"), null, "the next freeze has no reminder");
});

Deno.test("freeze: a later freeze restarts the count", () => {
  const { leftMs } = frozen("freeze failover1 1min", "run 50s", "freeze failover1 2min", "run 10s");
  assert.ok(Math.abs(leftMs("server3")! - 110_000) < 500, `${leftMs("server3")}`);
});

Deno.test("freeze: if two servers have counted differently, neither overrules the other", () => {
  const intent = { version: 3, run: true, by: "alice" };
  const one = { ...intent, frozen: { forMs: 5_000, lastedMs: 10 } };
  const other = { ...intent, frozen: { forMs: 5_000, lastedMs: 900 } };
  assert.deepEqual([overrules(one, other), overrules(other, one)], [false, false]);
  const longer = { ...intent, frozen: { forMs: 6_000 } };
  assert.notEqual(overrules(one, longer), overrules(longer, one));
});
