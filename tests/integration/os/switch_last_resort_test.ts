/** The deadline of a dead man's switch, and its last resort (a power action) if the group is not down by then. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cgroupOf } from "../../../core/os/linux/cgroups.ts";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram } from "../../../core/os/switch_script.ts";
import { sysRqCommand } from "../../../core/os/linux/power.ts";
import { killMarked, marked } from "../../../core/os/marked_processes.ts";
import { LINES, ticks } from "../../../core/os/switch_lines.ts";
import { uptimeMs } from "../../../core/os/machine_facts.ts";
import { lacks } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { stops } from "./plan.ts";

/** A deadline that no test reaches. */
const NEVER_MS = 600_000;
const signal = new AbortController().signal;
const within = (ms: number) => LINES.by(uptimeMs() + ms);

/**
 * Simulates an agent that sends some lines to its switch and dies. The commands are shell texts that run in their own
 * directory.
 */
function afterDeath(shell, { stop, lines = () => "", ways = ["echo power >>log"], withinMs, ...more }, work) {
  return inDirectory(async (dir) => {
    const command = (text: string) => ["sh", "-c", `cd "$0"; ${text}`, dir] as const;
    const [later, pidFile] = [join(dir, "later"), join(dir, "pid")];
    const lastResort = {
      ways: ways.map(command),
      otherWays: [command("echo other >>log")],
      withinMs: withinMs ?? 20_000 * (ways.length - 1) + 2_000,
      later,
    };
    const { command: [program, ...args], env, plan } = shellSwitchProgram(
      stops(stop.map(command), NEVER_MS, { lastResort, pidFile, sharesMs: 0, ...more }),
      shell,
    );
    const child = new Deno.Command(program, { args, env, stdin: "piped", stdout: "piped" }).spawn();
    const [input, output] = [child.stdin.getWriter(), child.stdout.getReader()];
    await input.write(new TextEncoder().encode(plan));
    const pid = new TextDecoder().decode((await output.read()).value).match(/\d+/)![0];
    await Deno.writeTextFile(pidFile, pid);
    await input.write(new TextEncoder().encode(lines({ pid, later })));
    await input.close();
    const ended = (async () => {
      while (!(await output.read()).done);
      await child.status;
    })();
    const read = (name: string) => Deno.readTextFile(join(dir, name)).catch(() => "");
    await work({ ended, read, dir });
    await ended;
  });
}

for (const shell of ["/bin/bash", "/bin/sh"]) {
  Deno.test(`${shell}: a switch that fires late gets its stop time from now, and no lease`, () =>
    afterDeath(shell, {
      stop: ["until [ -e off ] || [ ! -e pid ]; do sleep 0.05; done; exit 1"],
      lines: () => within(100),
      ways: ["echo power >>log; touch off"],
      ...{ sharesMs: 1_000, poolMs: NEVER_MS, stopTimeMs: 200 },
    }, ({ read }) => until("the last resort", async () => await read("log") === "power\n", { withinMs: 30_000 })));

  Deno.test(`${shell}: a stop that hangs does not hold up the last resort, whose methods run in sequence`, () =>
    afterDeath(shell, {
      stop: ["until [ -e off ] || [ ! -e pid ]; do sleep 0.05; done; exit 1"],
      lines: () => within(100),
      ways: ["echo first >>log; exit 1", "echo second >>log; touch off; exit 1"],
    }, async ({ ended, read }) => {
      await ended;
      assert.equal(await read("log"), "first\nsecond\n");
      assert.notEqual(await read("pid"), "down");
    }));

  Deno.test(`${shell}: the last power method is not cut off on a machine that is too slow for its share of the time`, () =>
    afterDeath(shell, {
      stop: ["until [ -e off ] || [ ! -e pid ]; do sleep 0.05; done; exit 1"],
      lines: () => within(100),
      ways: ["sleep 600", "sleep 1.2; echo power >>log; touch off"],
      withinMs: 20,
    }, ({ read }) => until("the last resort", async () => await read("log") === "power\n", { withinMs: 30_000 })));

  Deno.test(`${shell}: killing what the stop commands have left does not kill the last resort`, () =>
    inDirectory(async (dir) => {
      const [mark, stopped, power] = [`:${crypto.randomUUID()}:`, join(dir, "stopped"), join(dir, "power")];
      const stop = ["sh", "-c", 'sleep 600 & touch "$0"; sleep 0.1; exit 1', stopped] as const;
      const lastResort = { ways: [["touch", power] as const], withinMs: 20_000 };
      const armed = await startDeadMansSwitch(
        shellSwitchProgram(stops([stop], NEVER_MS, { mark, lastResort, sharesMs: 1_500 }), shell),
      );
      try {
        armed.deadline!(1_500);
        armed.alive(1);
        await until("it stops", () => existsSync(stopped));
        await killMarked(mark, signal);
        await until("the last resort", () => existsSync(power));
      } finally {
        await armed.disarm();
        // A disarm waits only a second for its kill. This kills what the later stops have left, and outlasts that kill.
        await killMarked(mark, signal);
      }
    }));

  Deno.test(`${shell}: the last resort follows the action that the agent has begun`, () =>
    afterDeath(shell, { stop: ["false"], lines: () => LINES.other() + within(100) }, async ({ ended, read }) => {
      await ended;
      assert.equal(await read("log"), "other\n");
    }));

  Deno.test(`${shell}: a switch retries until its group is down, and records that`, () =>
    afterDeath(shell, {
      stop: ["echo stop >>log; [ $(wc -l <log) -eq 5 ]"],
      lines: () => within(NEVER_MS),
    }, async ({ ended, read }) => {
      await ended;
      assert.deepEqual([await read("log"), await read("pid")], ["stop\n".repeat(5), "down"]);
    }));

  Deno.test(`${shell}: the stop of a resource that is down may fail, and no other`, async () => {
    const lines = (ms: number) => () =>
      LINES.excuse(0, true) + LINES.excuse(1, true) + LINES.excuse(1, false) + within(ms);
    await afterDeath(shell, { stop: ["false", "true"], lines: lines(NEVER_MS) }, async ({ ended, read }) => {
      await ended;
      assert.deepEqual([await read("log"), await read("pid")], ["", "down"]);
    });
    await afterDeath(shell, { stop: ["true", "false"], lines: lines(100) }, async ({ ended, read }) => {
      await ended;
      assert.equal(await read("log"), "power\n");
    });
  });

  Deno.test(`${shell}: a later deadline postpones the last resort`, () => {
    let firstMs = Infinity;
    return afterDeath(shell, {
      stop: ["until [ -e go ]; do sleep 0.05; done"],
      lines({ pid, later }) {
        Deno.writeTextFileSync(later, `${pid} ${ticks(uptimeMs() + NEVER_MS)}`);
        return LINES.by(firstMs = uptimeMs() + 4_000);
      },
    }, async ({ ended, read, dir }) => {
      await until("the first deadline is over", () => uptimeMs() > firstMs + 500);
      await Deno.writeTextFile(join(dir, "go"), "");
      await ended;
      assert.deepEqual([await read("log"), await read("pid")], ["", "down"]);
    });
  });

  Deno.test(`${shell}: a later deadline for another switch has no effect`, () =>
    afterDeath(shell, {
      stop: ["false"],
      lines: ({ later }) => (Deno.writeTextFileSync(later, `1 ${ticks(uptimeMs() + NEVER_MS)}`), within(800)),
    }, async ({ ended, read }) => {
      await ended;
      assert.equal(await read("log"), "power\n");
    }));

  Deno.test({
    name: `${shell}: a switch kills what only its cgroup shows`,
    ignore: lacks("the cgroups of a switch", "root and cgroups of version 2", cgroupOf(":a:") !== undefined),
    async fn() {
      const mark = `:${crypto.randomUUID()}:`;
      const env = { BATON_MARK: mark, BATON_RESOURCE: "db" };
      await exec(["sh", "-c", "env -i setsid -f sleep 600 >/dev/null 2>&1"], { env, signal });
      await until("it is alone", async () => /^sleep [^,]*$/.test((await marked(mark, signal)).join()));
      await afterDeath(shell, { stop: ["true"], lines: () => within(NEVER_MS), mark }, ({ ended }) => ended);
      assert.deepEqual(await marked(mark, signal), []);
      assert.ok(!existsSync(cgroupOf(mark)!));
    },
  });
}

Deno.test("a switch uses the kernel's SysRq trigger only in the host's network namespace", () =>
  inDirectory(async (dir) => {
    const [trigger, own, first, other] = ["trigger", "own", "first", "other"].map((name) => join(dir, name));
    for (const [link, to] of [[own, "net:[1]"], [first, "net:[1]"], [other, "net:[2]"]]) {
      await Deno.writeTextFile(join(dir, to), "");
      await Deno.symlink(to, link);
    }
    for (const apart of [other, join(dir, "missing")]) {
      assert.equal((await exec(sysRqCommand("reboot", { trigger, own: apart, first }), { signal })).status, 1);
    }
    assert.ok(!existsSync(trigger));
    await exec(sysRqCommand("shutdown", { trigger, own, first }), { signal });
    assert.equal(await Deno.readTextFile(trigger), "o");
  }));
