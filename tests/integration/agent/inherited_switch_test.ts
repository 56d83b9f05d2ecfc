/** A real dead man's switch passes from one agent to the next, which is too busy to arm its own. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { InheritedSwitch, noteWaitingSwitch } from "../../../core/agent/groups/inherited_switch.ts";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { shellSwitchProgram } from "../../../core/os/switch_script.ts";
import { uptimeMs } from "../../../core/os/machine_facts.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { stops } from "../os/plan.ts";

const IDENTITY = { boot: "boot", digest: "digest" };

for (const shell of ["/bin/bash", "/bin/sh"] as const) {
  Deno.test(`an inherited switch (${shell}) follows the lease of the next agent, and fires when that ends`, () =>
    inDirectory(async (directory) => {
      const [stopped, switches] = [join(directory, "stopped"), new SwitchPidFiles(directory)];
      const first = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", stopped]], 1_000), shell));
      await switches.add("g", first.pid);
      const firesMs = uptimeMs() + 3_000;
      // A switch does not keep the event loop going by itself.
      assert.ok((await Promise.all([first.detach(firesMs), sleep(1_000)]))[0]);
      await noteWaitingSwitch(switches, "g", { pid: first.pid, firesMs, fencedMs: firesMs + 1_000, ...IDENTITY });
      const inherited = await InheritedSwitch.find(switches, "g", IDENTITY);
      try {
        let hasFired = false;
        const fired = inherited.fired.then((is) => hasFired = is);
        inherited.alive(600_000);
        await sleep(firesMs + 1_000 - uptimeMs());
        assert.deepEqual([existsSync(stopped), hasFired], [false, false]);
        inherited.alive(500);
        await until("the stop command", () => existsSync(stopped) && hasFired);
        await fired;
      } finally {
        await inherited.disarm();
      }
    }));
}
