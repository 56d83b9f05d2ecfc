/** Self-fencing by an agent that wakes from a stall during which its dead man's switch fired. */
import assert from "node:assert/strict";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import { DOWN } from "../../../core/os/switch_lines.ts";
import { recording, selfFencing, up, withOrders } from "../../unit/agent/group_orders_bench.ts";
import { FakeOs } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { onCatchUp } from "../../../core/base/stalls.ts";

/** Returns whether, after these steps, self-fencing succeeds although the stop commands hang. */
async function succeeds(
  steps: readonly ("start" | "fire" | "down")[],
  more: Partial<ResourceConfig["plugin"]> = {},
): Promise<boolean> {
  const resources = recording([], ["app"], {
    deactivate: ({ signal }) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason), { once: true })),
  });
  let succeeded = false;
  await inDirectory(async (directory) => {
    const [os, switches, fired] = [new FakeOs(), new SwitchPidFiles(directory), Promise.withResolvers<void>()];
    await withOrders(
      [...recording([], ["ip"], more), ...resources],
      async ({ order, answers }) => {
        await order(up("ip"));
        for (const step of steps) {
          if (step === "start") await order(up("app"));
          if (step === "down") await Deno.writeTextFile(switches.filesOf("g").pidFile, DOWN);
          if (step !== "fire") continue;
          os.fire();
          await fired.promise;
        }
        await order(selfFencing(1_000));
        succeeded = !("failure" in answers.at(-1)!);
      },
      os,
      { switches, fired: fired.resolve },
    );
  });
  return succeeded;
}

Deno.test("woken agent: a group that its switch has confirmed as stopped counts as stopped, however slow its stop commands are", async () => {
  assert.equal(await succeeds(["start", "fire", "down"]), true);
});

Deno.test("woken agent: the group does not count as stopped if the switch is not done, or can't have stopped everything", async () => {
  const all = await Promise.all([
    succeeds(["start", "fire"]),
    succeeds(["fire", "start", "down"]),
    succeeds(["start", "fire", "down"], { guard: () => Promise.resolve([]), cloudOnly: true }),
    succeeds(["start", "fire", "down"], { guard: () => Promise.resolve([]), address: false }),
  ]);
  assert.deepEqual(all, [false, false, false, false]);
});

Deno.test("woken agent: a resource's start does not begin if an overdue step orders self-fencing", async () => {
  const calls: string[] = [];
  await withOrders(recording(calls, ["app"]), async ({ order }) => {
    let fencing;
    const off = onCatchUp(() => fencing ??= order(selfFencing(10_000)));
    await order(up("app")).finally(off);
    await fencing;
  });
  assert.deepEqual(calls, ["down app emergency-stop"]);
});
