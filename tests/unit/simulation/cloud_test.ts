import assert from "node:assert/strict";
import { HEALTHY_CLOUD } from "../../../core/simulation/cloud.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

function bench() {
  const world = new World(clusterOf("two-and-tie-breaker", 1, { cloud: true }), 1);
  const cloud = world.enableCloud();
  world.startAll();
  world.run(8_000);
  const [activeServer = ""] = world.online("failover1");
  assert.equal(cloud.route("vip1"), activeServer, "the route follows the carrier");
  return { world, cloud, carrier: activeServer, other: activeServer === "server1" ? "server2" : "server1" };
}

Deno.test("a route that was changed externally is found by the monitor and repaired", () => {
  const { world, cloud, carrier: activeServer, other } = bench();
  cloud.setRoute(world.machine(other), "vip1", () => {});
  world.run(300);
  assert.equal(cloud.route("vip1"), other);
  world.run(4_000);
  assert.equal(cloud.route("vip1"), activeServer);
  assert.deepEqual(world.online("failover1"), [activeServer]);
});

Deno.test("a delayed request reports a timeout, and still takes effect", () => {
  const { world, cloud, carrier: activeServer, other } = bench();
  cloud.conditions = { ...HEALTHY_CLOUD, late: 1, lateMs: [500, 500] };
  const heard: (string | undefined)[] = [];
  cloud.setRoute(world.machine(other), "vip1", (problem) => heard.push(problem));
  world.run(1_400);
  assert.deepEqual(heard, ["the request timed out"]);
  assert.equal(cloud.route("vip1"), activeServer);
  world.run(200);
  assert.equal(cloud.route("vip1"), other);
});

Deno.test("a server that does not reach the cloud changes nothing, and its monitor does not guess", () => {
  const { world, cloud, carrier: activeServer, other } = bench();
  cloud.setReachable(activeServer, false);
  cloud.setRoute(world.machine(other), "vip1", () => {});
  world.run(10_000);
  assert.equal(cloud.route("vip1"), other, "unknown is not an error: nothing is reactivated");
  world.heal();
  world.run(5_000);
  assert.equal(cloud.route("vip1"), activeServer);
});

Deno.test("no request is sent after the end of the lease, also not by a process that slept", () => {
  const { world, cloud, carrier: activeServer, other } = bench();
  world.machine(other).conditions.activateMs = [1_000, 1_000];
  world.machine(activeServer).crash();
  let active = false;
  for (let waited = 0; !active && waited < 10_000; waited += 10) {
    world.run(10);
    active = world.machine(other).active("failover1");
  }
  assert.ok(active, "the other one takes over");
  // Asleep before the address is up, and until its lease is over.
  world.setTieBreakerReachable(other, false);
  world.machine(other).stall(5_000);
  world.run(5_500);
  assert.equal(cloud.route("vip1"), activeServer, "the route was never touched");
});
