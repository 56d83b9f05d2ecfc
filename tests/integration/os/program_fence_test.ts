/** Pausing a script resource's processes, on real cgroups. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { exec } from "../../../core/os/exec.ts";
import { cgroupOf, removeEmptyCgroups } from "../../../core/os/linux/cgroups.ts";
import { ProgramFence, whyNoProgramFence } from "../../../core/os/linux/program_fence.ts";
import { Supervisor } from "../../../core/os/linux/supervisor.ts";
import { CGROUPS, killMarked, marked } from "../../../core/os/marked_processes.ts";
import { lacks } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { planned, stops } from "./plan.ts";
import { endOf, supervisorOf } from "./supervised.ts";

const signal = new AbortController().signal;
const ignore = lacks("pausing programs", "root and cgroups of version 2", whyNoProgramFence(":a:") === undefined);
/** A daemon that creates the file `acted` as soon as it is running and sees the file `go`. */
const DAEMON = '(until [ -e "$0/go" ]; do :; done; : >"$0/acted"; exec sleep 600) >/dev/null 2>&1 &';

function withPaused(name: string, work) {
  Deno.test(name, { ignore }, () =>
    inDirectory(async (dir) => {
      const group = `:${crypto.randomUUID()}:`;
      const [mark, env] = [`${group}app`, { BATON_MARK: group, BATON_RESOURCE: "app" }];
      const fence = new ProgramFence(mark);
      try {
        await fence.refresh("starting");
        await exec(["sh", "-c", DAEMON, dir], { env, signal });
        await fence.refresh("running");
        fence.freeze();
        await fence.confirm(signal);
        await Deno.writeTextFile(join(dir, "go"), "");
        const hasActed = () => existsSync(join(dir, "acted"));
        const isGone = () => until("its end", async () => (await marked(group, signal)).length === 0);
        await work({ fence, group, mark, dir, hasActed, isGone, stop: () => exec(["true"], { env, signal }) });
      } finally {
        fence.disable("the test has ended");
        await killMarked(group, signal);
        await removeEmptyCgroups(group);
      }
    }));
}

withPaused("paused programs act only after the resume", async ({ fence, hasActed }) => {
  await sleep(200);
  assert.ok(!hasActed());
  fence.thaw();
  await until("it acts", hasActed);
});

withPaused("killed programs never run again, and the stop command does", async ({ fence, hasActed, isGone, stop }) => {
  assert.ok(fence.kill());
  assert.equal((await stop()).status, 0);
  await isGone();
  assert.ok(!hasActed());
  assert.throws(() => fence.thaw(), /was killed/);
});

withPaused("the same holds if a later agent finds them paused", async ({ mark, hasActed, isGone, stop }) => {
  CGROUPS.wake(mark);
  assert.equal((await stop()).status, 0);
  await isGone();
  assert.ok(!hasActed());
});

withPaused("a thaw by another program ends the pause", async ({ fence, mark }) => {
  const held = fence.hold(signal);
  await Deno.writeTextFile(join(cgroupOf(mark)!, "cgroup.freeze"), "0");
  assert.match(await held, /another program unfroze/);
});

for (const isTracked of [true, false]) {
  withPaused(
    `a switch needs ${isTracked ? "no" : "its"} last resort for programs that Baton ${
      isTracked ? "tracks" : "can't track"
    }`,
    async ({ fence, group, dir, hasActed, isGone }) => {
      if (!isTracked) fence.disable("one has escaped");
      const app = planned("app", [["false"]], { fencedBy: "processes", programs: true, fenceFile: fence.file });
      const lastResort = { action: "shutdown", ways: [["touch", join(dir, "power")]], withinMs: 10 } as const;
      const plan = stops([], 1_000, { resources: [app], mark: group, lastResort, killsFirst: true });
      const armed = await new Supervisor(() => Promise.resolve(undefined)).arm(plan);
      await supervisorOf(armed.pid);
      armed.hurry();
      armed.alive(1);
      await endOf(armed);
      await armed.disarm();
      await isGone();
      assert.deepEqual([existsSync(join(dir, "power")), hasActed()], [!isTracked, false]);
    },
  );
}
