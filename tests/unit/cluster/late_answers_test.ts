/**
 * Tests that a server whose heartbeats are acknowledged late extends its detection time, announces that once it is on
 * disk, and keeps to it.
 */
import assert from "node:assert/strict";
import { extraLeaseMs, safeDetectionMs, TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf, type Kind } from "../../sim/kinds.ts";

const { fast } = TIMING_PRESETS;

function started(kind: Kind = "two-and-tie-breaker"): World {
  const world = new World(clusterOf(kind, 1), 1);
  world.startAll();
  world.run(10_000);
  return world;
}

function delay(world: World, ms: number): void {
  world.network.delay("server1", "server2", [ms, ms]);
  world.network.delay("server2", "server1", [ms, ms]);
}

/** Returns what server1 knows about the late answers of server2. */
function late(world: World) {
  return world.machine("server1").engine?.view().servers.find(({ name }) => name === "server2")?.late;
}

Deno.test("a lease with the added time still satisfies the timing inequality", () => {
  for (const timing of Object.values(TIMING_PRESETS)) {
    assert.equal(extraLeaseMs(timing.detectionMs, timing), 0);
    assert.equal(extraLeaseMs(timing.detectionMs - 1, timing), 0);
    for (const detectionMs of [timing.detectionMs + 1, timing.detectionMs + timing.leaseMs, 3 * timing.detectionMs]) {
      const leaseMs = timing.leaseMs + extraLeaseMs(detectionMs, timing);
      assert.ok(safeDetectionMs({ ...timing, leaseMs }) <= detectionMs, `${detectionMs}`);
    }
  }
});

Deno.test("late answers: the other server waits longer, but only until the answers are prompt again", () => {
  const world = started();
  assert.equal(late(world), undefined);
  delay(world, 600);
  world.run(10_000);
  assert.equal(late(world)?.waitsMs, fast.detectionMs + fast.leaseMs);
  delay(world, 0);
  world.run(3 * fast.detectionMs);
  assert.equal(late(world), undefined);
  assert.equal(world.machine("server2").engine?.state().detectionPromise.lateByMs, 0);
});

Deno.test("the first answers after a partition are stale, and extend no wait", () => {
  const world = started();
  world.cut("server1", "server2");
  world.cut("server2", "server1");
  world.setTieBreakerReachable("server2", false);
  world.run(5_000);
  world.heal();
  world.run(2_000);
  for (const { engine } of world.machines) assert.equal(engine?.state().detectionPromise.lateByMs, 0);
});

Deno.test("no wait is extended for a majority that needs no tie-breaker", () => {
  const world = started("two-and-witness");
  delay(world, 600);
  world.run(10_000);
  for (const { engine } of world.machines) assert.equal(engine?.state().detectionPromise.lateByMs, 0);
});

Deno.test("a longer wait is announced once it is on disk, and survives a restart", () => {
  const world = started();
  const standby = world.machine("server2");
  standby.syncMs = [5_000, 5_000];
  delay(world, 600);
  world.run(4_000);
  assert.equal(late(world)?.waitsMs, fast.detectionMs, "a power loss would forget it");
  standby.syncMs = [0, 0];
  world.run(20_000);
  assert.equal(late(world)?.waitsMs, fast.detectionMs + fast.leaseMs);
  standby.kill();
  standby.start();
  const promise = standby.engine?.state().detectionPromise;
  assert.equal(promise?.lateByMs, fast.leaseMs);
  const activeServer = standby.engine?.state().peers.get("server1");
  assert.equal(activeServer?.heardMs, standby.clockMs + fast.leaseMs, "the silence counts from then");
});
