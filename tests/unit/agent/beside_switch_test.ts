/** Self-fencing while the group's dead man's switch is stopping it too. */
import assert from "node:assert/strict";
import { timerTest } from "../fake_clock.ts";
import { selfFencing, up, withOrders } from "./group_orders_bench.ts";
import { FakeOs, resource } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

for (const hasFired of [true, false]) {
  const outcome = hasFired ? "waits for the switch that has killed it" : "fails by itself without a switch at work";
  timerTest(`a stop command that is killed ${outcome}`, async () => {
    let isKilled = true;
    const app = resource("app", {
      stopTraits: () => ({ fencedBy: "stop", programs: true }),
      stopPlan: () => Promise.resolve({ stop: [["stop"]] }),
      deactivate: () => isKilled ? Promise.reject(new Error("status 137")) : Promise.resolve(),
    });
    await withOrders([app], async ({ os, order, answers }) => {
      await order(up("app"));
      if (hasFired) os.fire();
      await Promise.all([order(selfFencing(3_000)), sleep(200).then(() => isKilled = false)]);
      assert.deepEqual([answers.at(-1).type, answers.at(-1).failure === undefined], ["emergency-stopped", hasFired]);
    }, new FakeOs());
  });
}
