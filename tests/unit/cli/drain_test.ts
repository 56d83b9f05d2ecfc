import assert from "node:assert/strict";
import { drainProgress } from "../../../core/cli/operations/progress.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { describeView } from "../../../core/messages/view.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { isolate } from "../../sim/trials.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns two servers with two groups on the first, which an operator drains. */
function drained(before: (world: World) => void, force = false) {
  const world = new World(clusterOf("two-and-witness", 1), 1);
  world.startAll();
  world.run(12_000);
  before(world);
  const server = world.machine("server1");
  const progressNow = (keepWaiting = false) =>
    drainProgress(describeView(server.engine!.view()), "server1", keepWaiting);
  assert.match(progressNow().text, /server1 .*undrained/);
  server.deliver({ type: "operator", request: { op: "drain", server: "server1", force, by: "alice" } });
  return { world, fate: progressNow };
}

Deno.test("drain: it is in progress until no group is left, and then done", async (t) => {
  const { world, fate: progressNow } = drained(() => {});
  const { text, ...progress } = progressNow();
  assert.deepEqual(progress, { is: "in progress", brief: "moving failover1", isAdvancing: true });
  while (world.machine("server1").active("failover1")) world.run(1);
  assert.equal(progressNow().is, "in progress", "it is not online on the other server yet");
  world.run(3_000);
  assert.equal(progressNow().is, "done");
  await wording(t, [text, progressNow().text]);
});

Deno.test("drain: a group that no other server can take is reported with the reason, and moves later", async (t) => {
  const { world, fate: progressNow } = drained((world) => {
    world.machine("server2").crash();
    world.run(5_000);
  });
  const { is, text } = progressNow();
  assert.equal(is, "over");
  await wording(t, text);
  assert.equal(progressNow(true).is, "in progress", "somebody who wants to wait does");
  world.machine("server2").start();
  world.run(8_000);
  assert.equal(progressNow().is, "done");
});

Deno.test("drain: for a group that failed to start elsewhere, the next step is named", () => {
  const { world, fate: progressNow } = drained((world) => {
    const { injectedFailures } = world.machine("server2");
    injectedFailures.activate.set("vip1", 2);
  });
  world.run(15_000);
  assert.match(progressNow().text, /server2 .*baton reset failover1/);
});

Deno.test("drain: a forced drain names the groups that are down", async (t) => {
  const { world, fate: progressNow } = drained((world) => {
    world.machine("server2").crash();
    world.run(5_000);
  }, true);
  world.run(3_000);
  assert.equal(progressNow().is, "done");
  await wording(t, progressNow().text);
});

Deno.test("drain: a server whose group has lost its lease does not call an unreachable server drained", () => {
  const { world } = drained((world) => world.machine("server2").crash());
  const view = describeView(world.machine("server1").engine!.view());
  const [group] = view.groups, [own, other] = view.servers;
  Object.assign(other, { status: "offline", drained: { ...own.drained, left: [] } });
  assert.equal(drainProgress(view, "server2", false).is, "done");
  view.votes.quorum = false;
  group.servers[0].status = "offline-pending";
  assert.match(drainProgress(view, "server2", false).text, /server2 is unreachable, and may still run failover1/);
});

for (const maxPauseMs of [60_000, 0]) {
  Deno.test(`drain: a replaced server that regains only the witness waits for its successor (pause ${maxPauseMs})`, () => {
    const spec = clusterOf("two-and-witness", 1, { timing: TIMING_PRESETS.standard });
    const groups = spec.groups.map((group) => ({ ...group, endsAtOnce: true as const, maxPauseMs }));
    const world = new World({ ...spec, killStopMs: 680, groups }, 1);
    const server = world.machine("server1");
    const progressNow = () => drainProgress(describeView(server.engine!.view()), "server2", true);
    world.startAll();
    world.run(30_000);
    isolate(world, server);
    world.run(15_000);
    server.deliver({ type: "operator", request: { op: "drain", server: "server2", force: false, by: "alice" } });
    world.witness.setReachable("server1", true);
    for (let ms = 0; ms < 8_000; ms += 5) {
      world.run(5);
      assert.deepEqual(world.online("failover1"), ["server2"]);
      assert.match(progressNow().text, /server2 is unreachable, and may still run failover1/, `after ${ms} ms`);
    }
    world.heal();
    world.run(30_000);
    assert.deepEqual([progressNow().is, world.online("failover1")], ["done", ["server1"]]);
  });
}

Deno.test("drain: a server that has missed a takeover waits for the unreachable server that the others name", () => {
  const world = new World(clusterOf("three", 1, { timing: TIMING_PRESETS.standard }), 1);
  const server = world.machine("server1");
  const progressNow = () => drainProgress(describeView(server.engine!.view()), "server2", true);
  world.startAll();
  world.run(30_000);
  server.crash();
  world.run(20_000);
  isolate(world, world.machine("server2"));
  server.start();
  world.run(1_000);
  server.deliver({ type: "operator", request: { op: "drain", server: "server2", force: false, by: "alice" } });
  assert.deepEqual(world.online("failover1"), ["server2"]);
  for (; world.machine("server2").active("failover1"); world.run(5)) assert.equal(progressNow().is, "in progress");
  world.run(20_000);
  assert.equal(progressNow().is, "done");
});
