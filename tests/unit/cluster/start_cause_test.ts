/** Tests the cause that scripts and notifications get when a group starts on a different server than before. */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

Deno.test("cause: a start by an operator is no failover, but the takeover after it is", () => {
  const world = new World(clusterOf("two-and-witness", 1), 1);
  world.keepTrace = true;
  world.startAll();
  for (const request of [{ op: "move", to: "server2" }, { op: "stop" }, { op: "start" }]) {
    world.run(5_000);
    world.machine("server1").deliver({ type: "operator", request: { ...request, group: "failover1", by: "alice" } });
  }
  world.run(5_000);
  world.machine("server1").deliver({ type: "operator", request: { op: "leave", by: "alice" } });
  world.run(5_000);
  const wins = world.trace.filter(({ reason }) => reason.kind === "won");
  assert.deepEqual(wins.map(({ server, reason }) => `${server} ${reason.cause}`), [
    "server1 start",
    "server2 move",
    "server1 start",
    "server2 failover",
  ]);
});
