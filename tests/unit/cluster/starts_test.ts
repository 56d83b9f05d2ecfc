import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const GROUPS = 6;

/**
 * Returns the largest number of groups that start at once in a failover. With `isStrained`, the standby reports
 * overload with each witness answer.
 */
function mostAtOnce(isStrained) {
  const world = new World(clusterOf("two-and-witness", GROUPS), 1);
  world.startAll();
  world.run(20_000);
  const { engine } = world.machine("server2");
  const phases = () => engine.state().groups.map(({ phase }) => phase);
  const [before, step] = [phases().filter((phase) => phase === "online").length, engine.step.bind(engine)];
  assert.ok(before <= GROUPS / 2);
  let most = 0;
  engine.step = (event, ...rest) => {
    const output = step(isStrained && event.type === "witness" ? { ...event, strained: true } : event, ...rest);
    most = Math.max(most, phases().filter((phase) => phase === "activating").length);
    return output;
  };
  world.machine("server1").crash();
  world.run(60_000);
  assert.deepEqual(phases(), Array(GROUPS).fill("online"));
  return most;
}

Deno.test("starts: a server whose overload slows its writes to the witness takes over one group at a time", () => {
  assert.ok(mostAtOnce(false) > 1);
  assert.equal(mostAtOnce(true), 1);
});

/** Starts three servers. `lag()` makes their confirmations late, but not so late that a lease ends. */
function coldStart(groups) {
  const world = new World(clusterOf("three", groups), 1);
  const { servers, timing } = world.spec;
  const lag = () => {
    for (const from of servers) for (const to of servers) world.network.delay(from, to, [240, 260]);
  };
  const online = () => world.spec.groups.filter(({ name }) => world.online(name).length > 0).length;
  return { world, lag, online, detectionMs: timing.detectionMs };
}

Deno.test("starts: a large cluster whose confirmations lag starts its groups when that is over", () => {
  const { world, lag, online, detectionMs } = coldStart(40);
  lag();
  world.startAll();
  world.run(5 * detectionMs);
  assert.equal(online(), 0);
  assert.equal(world.machine("server1").engine.view().groups[0].waiting.kind, "cluster-busy");
  world.network.clearDelays();
  world.run(5 * detectionMs);
  assert.equal(online(), 40);
});

Deno.test("starts: a lag that never ends delays a large cluster only for a while, and a small one not at all", () => {
  for (const [groups, detectionTimes] of [[12, 10], [4, 2]]) {
    const { world, lag, online, detectionMs } = coldStart(groups);
    lag();
    world.startAll();
    world.run(detectionTimes * detectionMs);
    assert.equal(online(), groups);
  }
});

Deno.test("starts: a lag holds back no failover, even right after the cluster's start", () => {
  const { world, lag, online, detectionMs } = coldStart(40);
  world.startAll();
  world.run(3 * detectionMs);
  assert.equal(online(), 40);
  lag();
  world.machine("server1").crash();
  world.run(7 * detectionMs);
  assert.equal(online(), 40);
});
