/** Tests what a server does when it resumes after its machine has slept or its agent has stalled. */
import assert from "node:assert/strict";
import type { Machine } from "../../../core/simulation/machine.ts";
import { checkTiming, TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

const { leaseMs, detectionMs } = TIMING_PRESETS.fast;

/** Returns two servers with a tie-breaker, one of which runs the group. */
function cluster(): { world: World; activeServer: Machine; other: Machine } {
  const world = new World(clusterOf("two-and-tie-breaker", 1), 1);
  world.keepTrace = true;
  world.startAll();
  world.run(2 * detectionMs);
  const activeServer = world.machines.find((machine) => machine.active("failover1"))!;
  return { world, activeServer, other: world.machines.find((machine) => machine !== activeServer)! };
}

Deno.test("a server that slept while another took over cleanly leaves the group there", () => {
  const { world, activeServer, other } = cluster();
  activeServer.hang(3 * detectionMs);
  world.run(2 * detectionMs);
  assert.ok(other.active("failover1"), "the other has taken over");
  world.run(4 * detectionMs);
  assert.ok(other.active("failover1"), "and still has it after the first one woke up");
  assert.ok(!activeServer.active("failover1"));
  assert.ok(!world.trace.some(({ reason }) => reason.code === "dual-active"));
});

Deno.test("a server that wakes up with a running group neither sends nor receives until it has stopped the group", () => {
  const { world, activeServer } = cluster();
  const engine = activeServer.engine!;
  activeServer.stall(60_000);
  const woken = engine.step({ type: "tick" }, activeServer.clockMs + leaseMs + 1);
  assert.equal(woken.heartbeat, undefined);
  assert.ok(woken.commands.some((command) => command.do === "emergency-stop"));
  const epoch = engine.view().groups[0]!.epoch;
  const still = engine.step({ type: "tick" }, activeServer.clockMs + leaseMs + 20);
  assert.equal(still.heartbeat, undefined);
  const after = step(
    engine,
    { type: "emergency-stopped", group: "failover1", epoch },
    activeServer.clockMs + leaseMs + 30,
  );
  assert.ok(after.heartbeat, "with nothing up it speaks at once");
  assert.equal(world.machines.length, 2);
});

Deno.test("a server that wakes up stays silent no longer than its stop time, and not at all without a running group", () => {
  const { activeServer, other } = cluster();
  const { stopMs } = TIMING_PRESETS.fast;
  const engine = activeServer.engine!;
  const wokenMs = activeServer.clockMs + 10 * leaseMs;
  activeServer.stall(600_000);
  const woken = engine.step({ type: "tick" }, wokenMs);
  assert.equal(woken.heartbeat, undefined);
  assert.ok(woken.wakeMs > wokenMs && woken.wakeMs <= wokenMs + stopMs, "it does not spin until then");
  for (const laterMs of [500, 1_000, stopMs - 1]) {
    assert.equal(engine.step({ type: "tick" }, wokenMs + laterMs).heartbeat, undefined, `${laterMs} ms after`);
  }
  assert.ok(engine.step({ type: "tick" }, wokenMs + stopMs + 1).heartbeat);
  other.stall(600_000);
  assert.ok(other.engine!.step({ type: "tick" }, other.clockMs + 10 * leaseMs).heartbeat);
});

Deno.test("a server's own stall of less than a lease does not count as silence of its peers", () => {
  // With this lease, two short gaps in the heartbeats add up to the detection time. `cluster.yaml` allows such a
  // timing.
  const timing = { intervalMs: 1_000, leaseMs: 4_100, pauseMs: 900, stopMs: 667, detectionMs: 6_000 };
  assert.deepEqual(checkTiming(timing), []);
  for (let phaseMs = 0; phaseMs < timing.intervalMs; phaseMs += 50) {
    const world = new World(clusterOf("two-and-tie-breaker", 1, { timing }), 1);
    world.startAll();
    world.run(20_000 + phaseMs);
    const [activeServer, other] = [world.machine("server1"), world.machine("server2")];
    assert.ok(activeServer.active("failover1"));
    world.cut(activeServer.name, other.name);
    world.cut(other.name, activeServer.name);
    world.setTieBreakerReachable(activeServer.name, false);
    world.run(2_300);
    world.heal();
    // The server checks the clock first when it resumes. The simulator fails the test on a split brain.
    other.stall(3_500);
    world.run(20_000);
    assert.ok(!other.active("failover1"), `${phaseMs} ms`);
  }
});
