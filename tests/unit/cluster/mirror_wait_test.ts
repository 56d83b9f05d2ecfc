/** A check that stalls on suspended I/O starts no recovery, and a real hang still does. */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { CheckedService, HANGS, type TimedMonitor } from "../../sim/checked_service.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { withRecovery } from "../../sim/recovery.ts";

function online(): { world: World; service: CheckedService } {
  const spec = withRecovery(clusterOf("two-and-witness", 1, { mirrored: true }), 1);
  const monitor: TimedMonitor = { ...spec.monitors[0]!, retries: 0, intervalMs: 1_000, timeoutMs: 2_000 };
  const world = new World({ ...spec, monitors: [monitor] }, 1);
  const service = world.services = new CheckedService(world, monitor, 0);
  world.startAll();
  world.run(30_000);
  assert.equal(service.servedBy()?.name, "server1");
  return { world, service };
}

const STALLS: Record<string, (world: World) => void> = {
  "the standby is silent, and the mirror has not noticed": (world) => world.machine("server2").stall(3_000),
  "the mirror holds writes back": (world) => {
    world.run(1_000);
    world.mirrors.get("failover1")!.cut = true;
  },
};

for (const [name, stall] of Object.entries(STALLS)) {
  Deno.test(`mirror wait: a check times out while ${name}`, () => {
    const { world, service } = online();
    const { engine } = world.machine("server1");
    service.checkFault = HANGS;
    const untilMs = world.nowMs + 3_000;
    stall(world);
    world.runUntil(untilMs);
    assert.notEqual(engine!.state().monitors[0]!.wait, null);
    assert.equal(engine!.view().monitors[0]!.recoveries, 0);
    world.run(10_000);
    assert.equal(engine!.view().monitors[0]!.recoveries, 1, "the hang has outlasted the wait");
  });
}

Deno.test("mirror wait: processes that stay blocked are recovered after the time of a start", () => {
  const { world, service } = online();
  service.checkFault = { ...HANGS, activity: "blocked" };
  world.run(service.monitor.graceMs!);
  assert.equal(service.starts.length, 1);
  world.run(10_000);
  assert.equal(service.starts.length, 2);
});
