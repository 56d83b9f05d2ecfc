/**
 * Tests the detection promise: the time for which a voter promises to wait for a silent active server before it votes
 * for another. The promise must hold across restarts and changes of the timing.
 */
import assert from "node:assert/strict";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { LocalContext, newLocalContext } from "../../../core/cluster/local_context.ts";
import {
  newPromisedDetectionTime,
  PromisedDetectionTime,
} from "../../../core/cluster/protocol/promised_detection_time.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf, type Kind } from "../../sim/kinds.ts";

const { fast, relaxed } = TIMING_PRESETS;

function bench(detectionMs: number) {
  const localState = newLocalContext({ me: "server1", incarnation: "1", remembers: true, nowMs: 1_000, seed: 1 });
  const local = new LocalContext(clusterOf("three", 1), localState, { ...emptyDurableState(), detectionMs });
  return {
    desk: localState,
    local,
    detectionPromise: new PromisedDetectionTime(newPromisedDetectionTime(local), local),
  };
}

function cutOff(world: World, server: string): void {
  for (const { name } of world.machines) {
    if (name === server) continue;
    world.cut(server, name);
    world.cut(name, server);
  }
  world.witness.setReachable(server, false);
  world.setTieBreakerReachable(server, false);
}

Deno.test("on its first start, a server promises the configured detection time and persists it", () => {
  const { local, detectionPromise } = bench(0);
  assert.equal(detectionPromise.excessMs, 0);
  assert.equal(local.durable.detectionMs, fast.detectionMs);
  assert.ok(local.dirty);
});

Deno.test("a longer promise from an earlier configuration is honoured once more for its full length, and then dropped", () => {
  const { desk: localState, local, detectionPromise } = bench(relaxed.detectionMs);
  assert.equal(detectionPromise.excessMs, relaxed.detectionMs - fast.detectionMs);
  localState.nowMs += relaxed.detectionMs - 1;
  detectionPromise.expirePromises();
  assert.equal(local.durable.detectionMs, relaxed.detectionMs);
  localState.nowMs += 1;
  detectionPromise.expirePromises();
  assert.equal(detectionPromise.excessMs, 0);
  assert.equal(local.durable.detectionMs, fast.detectionMs);
});

Deno.test("a server that receives a transferred vote waits as long as the previous owner promised", () => {
  const { local, detectionPromise } = bench(fast.detectionMs);
  detectionPromise.inherit(relaxed.detectionMs);
  assert.equal(detectionPromise.excessMs, relaxed.detectionMs - fast.detectionMs);
  assert.equal(local.durable.detectionMs, relaxed.detectionMs);
});

for (const kind of ["three", "two-and-witness", "four-and-witness", "five", "two-and-tie-breaker"] satisfies Kind[]) {
  Deno.test(`two configurations with different timing, then a partition: only one server is active (${kind})`, () => {
    for (const slow of ["server1", "server2"]) {
      const world = new World(clusterOf(kind, 1), 1);
      world.machine(slow).file = { ...world.spec, timing: relaxed };
      world.startAll();
      world.run(60_000);
      const [activeServer] = world.online("failover1");
      assert.ok(activeServer, "one of them carries");
      cutOff(world, activeServer);
      world.run(60_000);
    }
  });
}

Deno.test("voters that switch to a shorter timing just as the active server is cut off still wait for it", () => {
  const world = new World(clusterOf("three", 1, { timing: relaxed }), 1);
  world.startAll();
  world.run(30_000);
  assert.deepEqual(world.online("failover1"), ["server1"]);
  cutOff(world, "server1");
  for (const name of ["server2", "server3"]) {
    const machine = world.machine(name);
    machine.file = { ...world.spec, timing: fast };
    machine.kill();
    machine.start();
  }
  world.run(60_000);
  assert.deepEqual(world.online("failover1"), ["server2"]);
});
