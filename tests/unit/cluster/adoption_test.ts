/**
 * Tests the installation of Baton next to a service that is already running, in simulated clusters. The simulator fails
 * a test if a group starts while another instance runs.
 */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const GROUP = "failover1";
const reasonsOf = (world: World, kind: string) =>
  world.trace.filter(({ reason }) => reason.kind === kind).map(({ server }) => server);

function cluster(kind, copies, seed = 1, more = {}): World {
  const spec = clusterOf(kind, 1);
  const world = new World({ ...spec, groups: spec.groups.map((group) => ({ ...group, ...more })) }, seed);
  world.keepTrace = true;
  world.machines.forEach((machine, index) => copies[index] && machine.preexisting.set(GROUP, copies[index]));
  return world;
}

for (const kind of ["two-and-witness", "two-and-tie-breaker", "three"]) {
  Deno.test(`adoption: the first server with a running instance keeps it, in any order of starts (${kind})`, () => {
    const count = clusterOf(kind, 1).servers.length;
    for (let number = 0; number < 3 ** count; number++) {
      const copies = [...number.toString(3).padStart(count, "0")].map((one) => [undefined, "running", "unknown"][one]);
      const world = cluster(kind, copies, number + 1);
      const order = world.machines.map((_, index, all) => all[(index + number) % count]);
      for (const machine of order) {
        assert.equal(
          world.machines.filter(({ preexisting }) => preexisting.size).length,
          copies.filter(Boolean).length,
        );
        machine.start();
        world.run(machine === order.at(-1) ? 10_000 : [10, 8_000][number % 2]);
      }
      const keeper = world.machines[copies.indexOf("running")]?.name;
      assert.deepEqual(world.online(GROUP), [keeper ?? "server1"], String(copies));
      assert.deepEqual(reasonsOf(world, "preexisting-adopted"), keeper ? [keeper] : []);
      assert.ok(!reasonsOf(world, "swept").includes(keeper));
      assert.equal(
        reasonsOf(world, "preexisting-stopped").length,
        Math.max(0, copies.filter((is) => is === "running").length - 1),
      );
    }
  });
}

Deno.test("adoption: a server that joins a running cluster stops its instance", () => {
  const world = cluster("three", []);
  world.startAll();
  world.run(10_000);
  const late = world.machine("server3");
  late.crash(false);
  late.preexisting.set(GROUP, "running");
  late.start();
  world.run(10_000);
  assert.deepEqual([world.online(GROUP), late.preexisting.size], [["server1"], 0]);
});

Deno.test("adoption: an instance that can't be stopped leaves the other one running, and causes no power action", () => {
  const world = cluster("two-and-witness", ["running", "running"]);
  world.machine("server2").injectedFailures.sweep.set(GROUP, 30);
  world.startAll();
  world.run(20_000);
  assert.deepEqual(world.machines.map(({ powered, preexisting }) => [powered, preexisting.size]), [[true, 1], [
    true,
    1,
  ]]);
  world.run(30_000);
  assert.deepEqual(reasonsOf(world, "preexisting-adopted"), ["server1"]);
});

Deno.test("adoption: with a manual start, all instances run until an operator decides", () => {
  const world = cluster("two-and-witness", ["running", "running"], 1, { startup: "manual" });
  world.startAll();
  world.run(20_000);
  assert.ok(world.machines.every(({ preexisting }) => preexisting.size === 1));
  world.machine("server2").deliver({ type: "operator", request: { op: "start", group: GROUP, by: "alice" } });
  world.run(10_000);
  assert.deepEqual(reasonsOf(world, "preexisting-adopted"), ["server1"]);
});
