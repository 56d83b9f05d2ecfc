/** A switch that has no supervisor still fences: through cgroups, and through an `ip` that already waits. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram } from "../../../core/os/switch_script.ts";
import { cgroupOf, removeEmptyCgroups } from "../../../core/os/linux/cgroups.ts";
import { LinuxOs } from "../../../core/os/linux/mod.ts";
import { killMarked, marked } from "../../../core/os/marked_processes.ts";
import type { SwitchResource } from "../../../core/os/switch_plan.ts";
import { lacks } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { planned, stops } from "./plan.ts";
import { endOf, withoutSupervisor } from "./supervised.ts";

const signal = new AbortController().signal;
const ignore = lacks("fencing by a switch", "root and cgroups of version 2", cgroupOf(":a:") !== undefined);

for (const shell of ["/bin/bash", "/bin/sh"] as const) {
  /**
   * Fires a switch in hurried mode (its stop time is already running). Returns whether it took its last resort, a power
   * action. `network` sets up its network namespace.
   */
  const fire = async (dir: string, resource: SwitchResource, withinMs: number, network = "true") => {
    const lastResort = { action: "shutdown", ways: [["touch", join(dir, "power")]], withinMs: 10 } as const;
    const program = withoutSupervisor(
      shellSwitchProgram(stops([], 10_000, { resources: [resource], lastResort, killsFirst: true }), shell),
    );
    const command = ["unshare", "--net", "sh", "-c", `${network} && exec "$@"`, "sh", ...program.command] as const;
    const armed = await startDeadMansSwitch({ ...program, command }, { leaveCgroup: () => Promise.resolve(undefined) });
    armed.hurry();
    armed.deadline!(withinMs);
    armed.alive(100);
    await endOf(armed);
    await armed.disarm();
    return existsSync(join(dir, "power"));
  };

  Deno.test(
    `${shell}: a paused service is barred from restarting and killed, and never runs again`,
    { ignore },
    () =>
      inDirectory(async (dir) => {
        const mark = `:${crypto.randomUUID()}:`;
        const [cgroup, fenceFile] = [cgroupOf(`${mark}db`)!, join(dir, "fence")];
        const service = '(until [ -e "$0/go" ]; do :; done; : >"$0/acted") >/dev/null 2>&1 &';
        try {
          await exec(["sh", "-c", service, dir], { env: { BATON_MARK: mark, BATON_RESOURCE: "db" }, signal });
          await Deno.writeTextFile(join(cgroup, "cgroup.freeze"), "1");
          await until("frozen", () => Deno.readTextFileSync(join(cgroup, "cgroup.events")).includes("frozen 1"));
          await Deno.writeTextFile(join(dir, "go"), "");
          await Deno.writeTextFile(fenceFile, `bar ${dir}/a\\x2d bar\ncgroup ${cgroup}/missing\ncgroup ${cgroup}\n`);
          assert.equal(await fire(dir, planned("db", [], { fencedBy: "processes", fenceFile }), -30_000), false);
          await until("its end", async () => (await marked(mark, signal)).length === 0);
          assert.deepEqual(["a\\x2d bar", "acted"].map((name) => existsSync(join(dir, name))), [true, false]);
        } finally {
          await killMarked(mark, signal);
          await removeEmptyCgroups(mark);
        }
      }),
  );

  Deno.test(
    `${shell}: an empty fence file fences; a missing one, or a failure to bar restarts, does not`,
    { ignore },
    async () => {
      for (const text of ["", undefined, "bar /dev/null/bar\n"]) {
        await inDirectory(async (dir) => {
          const fenceFile = join(dir, "fence");
          if (text !== undefined) await Deno.writeTextFile(fenceFile, text);
          assert.equal(
            await fire(dir, planned("db", [["false"]], { fencedBy: "processes", fenceFile }), 0),
            text !== "",
          );
        });
      }
    },
  );

  Deno.test(
    `${shell}: a floating address is fenced without its command, but only if it is gone`,
    { ignore },
    async () => {
      const stop = ["false", ...new LinuxOs().removeAddressCommand("lo", "192.0.2.7")] as const;
      const address = planned("ip", [stop], { address: true, fencedBy: "address" });
      for (const [block, stays] of [["192.0.2.7/32", false], ["192.0.2.8/32", false], ["192.0.2.7/24", true]]) {
        await inDirectory(async (dir) =>
          assert.equal(await fire(dir, address, 1_000, `ip addr add ${block} dev lo`), stays)
        );
      }
    },
  );
}
