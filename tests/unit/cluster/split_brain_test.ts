/** Tests that a heartbeat from before a failover is not mistaken for a split brain, and that a real one is found. */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const GROUP = "failover1";

function cluster(kind, seed) {
  const world = new World(clusterOf(kind, 1), seed);
  world.keepTrace = true;
  world.startAll();
  world.run(2 * world.spec.timing.detectionMs);
  assert.deepEqual(activeServers(world), ["server1"]);
  return world;
}

const activeServers = (world) => world.machines.filter((machine) => machine.active(GROUP)).map(({ name }) => name);
const reporters = (world) => world.trace.filter(({ reason }) => reason.code === "dual-active").map((one) => one.server);

for (const kind of ["two-and-tie-breaker", "two-and-witness", "three"]) {
  for (const fault of ["hang", "crash"]) {
    Deno.test(`${kind}: heartbeats from before a ${fault} that arrive after the failover are no split brain`, () => {
      for (let seed = 1; seed <= 6; seed++) {
        const world = cluster(kind, seed);
        const { detectionMs, intervalMs } = world.spec.timing;
        const [former, ...others] = world.machines;
        const lateMs = 2 * detectionMs;
        for (const { name } of others) world.network.delay("server1", name, [lateMs, lateMs]);
        world.run((1 + seed % 3) * intervalMs);
        world.network.clearDelays();
        if (fault === "hang") former.hang(lateMs);
        else former.crash();
        world.run(1.5 * detectionMs);
        for (let ms = 0; ms < 2 * detectionMs; ms += 50) {
          assert.deepEqual(reporters(world), [], `seed ${seed}`);
          assert.deepEqual(activeServers(world), ["server2"], `seed ${seed}`);
          for (const { engine } of others) {
            const online = engine.view().groups[0].servers.filter(({ status }) => status === "online");
            assert.deepEqual(online.map(({ name }) => name), ["server2"], `the status, seed ${seed}`);
          }
          world.run(50);
        }
      }
    });
  }
}

for (const [from, to] of [["server1", "server2"], ["server2", "server1"]]) {
  Deno.test(`a real split brain is found by the first heartbeat, also if only ${to} receives any`, () => {
    const world = cluster("two-and-tie-breaker", 1);
    const { detectionMs, intervalMs } = world.spec.timing;
    world.tolerated = [];
    world.cut(from, to);
    world.cut(to, from);
    for (let ms = 0; ms < 2 * detectionMs && activeServers(world).length < 2; ms += 10) world.run(10);
    assert.equal(activeServers(world).length, 2);
    world.restore(from, to);
    world.run(intervalMs + 10);
    assert.deepEqual(reporters(world), [to]);
  });
}
