import assert from "node:assert/strict";
import { drainProgress } from "../../../core/cli/operations/progress.ts";
import { toldView } from "../../../core/sentences/view.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

/** Two servers with two groups on the first, which somebody drains. */
function drained(before: (world: World) => void, force = false) {
  const world = new World(clusterOf("two-and-witness", 1), 1);
  world.startAll();
  world.run(12_000);
  before(world);
  const server = world.machine("server1");
  const fate = (patient = false) => drainProgress(toldView(server.engine!.view()), "server1", patient);
  assert.match(fate().text, /server1 has been undrained in the meantime/);
  server.deliver({ type: "operator", request: { op: "drain", server: "server1", force, by: "alice" } });
  return { world, fate };
}

Deno.test("drain: it is in flight until nothing is left, and then done", () => {
  const { world, fate } = drained(() => {});
  assert.deepEqual(fate(), { is: "in progress", text: "failover1 is moving to another server", isAdvancing: true });
  while (world.machine("server1").active("failover1")) world.run(1);
  assert.equal(fate().is, "in progress", "it is not online on the other server yet");
  world.run(3_000);
  assert.deepEqual(fate(), { is: "done", text: "server1 is drained: it runs no groups" });
});

Deno.test("drain: what no other server can take is said, with the reason, and goes later", () => {
  const { world, fate } = drained((world) => {
    world.machine("server2").crash();
    world.run(5_000);
  });
  const { is, text } = fate();
  assert.equal(is, "over");
  assert.match(
    text,
    /^failover1 stays on server1: no other server can take over the group \(server2 has been unreachable for 5\.\d s\)\n/,
  );
  assert.match(text, /The drain continues as soon as another server can take over$/);
  assert.equal(fate(true).is, "in progress", "somebody who wants to wait does");
  world.machine("server2").start();
  world.run(8_000);
  assert.equal(fate().is, "done");
});

Deno.test("drain: a group that failed elsewhere names the way on", () => {
  const { world, fate } = drained((world) => {
    const { trouble } = world.machine("server2");
    trouble.activate.set("vip1", 2);
  });
  world.run(15_000);
  assert.match(
    fate().text,
    /server2 .*; fix what prevents failover1 from starting elsewhere, then run: baton reset failover1/,
  );
});

Deno.test("drain: by force the groups that are down are named", () => {
  const { world, fate } = drained((world) => {
    world.machine("server2").crash();
    world.run(5_000);
  }, true);
  world.run(3_000);
  assert.deepEqual(fate(), {
    is: "done",
    text: "failover1 is down: server1 was drained by alice\nserver1 is drained: it runs no groups",
  });
});
