import assert from "node:assert/strict";
import { recallStartTimes, rememberStartTimes } from "../../../core/agent/monitors/start_times.ts";
import { Remembered } from "../../../core/agent/state/remembered.ts";
import { World } from "../../../core/simulation/world.ts";
import { inDirectory } from "../../kit/directory.ts";
import { CheckedService, REFUSED, type TimedMonitor } from "../../sim/checked_service.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { withRecovery } from "../../sim/recovery.ts";

for (const isStored of [true, false]) {
  Deno.test(`start times: a new agent ${isStored ? "fails over quickly with" : "waits without"} the file`, async () => {
    const spec = withRecovery(clusterOf("two-and-witness", 1), 1);
    const monitor: TimedMonitor = { ...spec.monitors[0]!, retries: 0, intervalMs: 1_000, timeoutMs: 2_000 };
    monitor.recovery = { ...monitor.recovery, maxReactivations: 3 };
    const world = new World({ ...spec, monitors: [monitor] }, 1);
    const service = world.services = new CheckedService(world, monitor, 0);
    world.startAll();
    world.run(30_000);
    const active = world.machine("server1"), { monitors } = active.engine!.state();
    const [earlier, later] = [new Remembered(), new Remembered()];
    await inDirectory(async (dir) => {
      await earlier.open(dir);
      if (isStored) rememberStartTimes(monitors, earlier);
      await earlier.saved();
      await later.open(dir);
    });
    monitors[0]!.startTookMs = null;
    for (const event of recallStartTimes(monitors, later)) active.deliver(event);
    service.broken.set("server1", REFUSED);
    world.run(15_000);
    assert.equal(service.servedBy()?.name, isStored ? "server2" : undefined);
  });
}
