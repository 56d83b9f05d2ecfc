/** The supervisor of the dead man's switches on Linux: one for all groups, and never a single point of failure. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import os from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Supervisor } from "../../../core/os/linux/supervisor.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { stops } from "./plan.ts";
import { endOf, supervisorOf } from "./supervised.ts";

const AGENT = fileURLToPath(new URL("./guarded_agent.ts", import.meta.url));
/** A deadline that no test reaches. */
const NEVER_MS = 600_000;
const runs = (pid: number) => existsSync(`/proc/${pid}/fd/0`);

/** `arm` takes shell commands, which all run in one directory. A power action is logged there too. */
function withSupervisor(work) {
  return inDirectory(async (dir) => {
    const supervisor = new Supervisor(() => Promise.resolve(undefined));
    const command = (text: string) => ["sh", "-c", `cd "$0"; ${text}`, dir] as const;
    const lastResort = { action: "shutdown", ways: [command("echo power >>log")], withinMs: 10 } as const;
    const all = [];
    const arm = async (...texts: string[]) => {
      all.push(await supervisor.arm(stops(texts.map(command), NEVER_MS, { lastResort })));
      return all.at(-1);
    };
    const log = () => Deno.readTextFile(join(dir, "log")).catch(() => "");
    try {
      await work({ arm, log, dir });
    } finally {
      for (const armed of all) await armed.disarm();
    }
  });
}

Deno.test("one supervisor serves all switches, is out of the agent's reach, and ends with the last", () =>
  withSupervisor(async ({ arm, log }) => {
    const [first, second] = [await arm("echo first >>log"), await arm("echo second >>log")];
    const pid = await supervisorOf(first.pid);
    assert.equal(await supervisorOf(second.pid), pid);
    assert.equal(Deno.readTextFileSync(`/proc/${pid}/cmdline`).replaceAll("\0", ""), "stop-supervisor");
    assert.notEqual(Number(/^PPid:\t(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]), Deno.pid);
    for (const name of ["SIGTERM", "SIGHUP", "SIGINT"] as const) Deno.kill(pid, name);
    await first.disarm();
    second.alive(1);
    await endOf(second);
    await until("its end", () => !runs(pid));
    assert.equal(await log(), "second\n");
  }));

Deno.test("a supervisor starts ahead of an expected switch and serves it, or ends if none comes", async () => {
  for (const comes of [true, false]) {
    const [first, end] = [Promise.withResolvers(), new AbortController()];
    const supervisor = new Supervisor((pid) => Promise.resolve(void first.resolve(pid)));
    const expecting = supervisor.expect(end.signal);
    const pid = await first.promise;
    if (comes) {
      const armed = await supervisor.arm(stops([["true"]], NEVER_MS));
      await expecting;
      end.abort();
      assert.equal(await supervisorOf(armed.pid), pid);
      await armed.disarm();
    }
    end.abort();
    await expecting;
    await until("its end", () => !runs(pid));
  }
});

Deno.test("a switch has its supervisor even if the agent does nothing more after arming it", () =>
  withSupervisor(async ({ arm, log }) => {
    const armed = await arm("echo $PPID $(cat /proc/self/oom_score_adj) >>log");
    // This blocks the event loop, like an agent that hangs.
    const waitForSupervisor = `until readlink /proc/${armed.pid}/fd/6 | grep -q pipe; do sleep 0.02; done`;
    assert.equal(new Deno.Command("timeout", { args: ["30", "sh", "-c", waitForSupervisor] }).outputSync().code, 0);
    const pid = await supervisorOf(armed.pid);
    armed.alive(1);
    await endOf(armed);
    assert.equal(await log(), `${pid} 0\n`);
  }));

Deno.test({
  name: "stop commands keep the raised priority of the agent, also in their own sessions",
  ignore: Deno.uid() !== 0 || !existsSync("/proc/self/autogroup"),
  async fn() {
    const ordinary = os.getPriority(0);
    os.setPriority(0, -5);
    try {
      await withSupervisor(async ({ arm, log }) => {
        const armed = await arm("echo $(nice) $(cat /proc/self/autogroup) >>log");
        armed.alive(1);
        await endOf(armed);
        assert.match(await log(), /^-5 \S+ nice -5\n$/);
      });
    } finally {
      os.setPriority(0, ordinary);
    }
  },
});

Deno.test("a stop that hangs holds up no other group", () =>
  withSupervisor(async ({ arm, log }) => {
    const [hanging, other] = [await arm("echo hangs >>log; sleep 600"), await arm("echo $PPID >>log")];
    const pid = await supervisorOf(other.pid);
    hanging.alive(1);
    await until("the first stop", async () => await log() !== "");
    other.alive(1);
    await endOf(other);
    assert.equal(await log(), `hangs\n${pid}\n`);
  }));

Deno.test("a supervisor that dies is replaced, and no group stops", () =>
  withSupervisor(async ({ arm, log }) => {
    const armed = await arm("echo $PPID >>log");
    const first = await supervisorOf(armed.pid);
    Deno.kill(first, "SIGKILL");
    const second = await supervisorOf(armed.pid, first);
    assert.equal(await log(), "");
    armed.alive(1);
    await endOf(armed);
    assert.equal(await log(), `${second}\n`);
  }));

Deno.test("a supervisor that dies during a stop is replaced, and a stop that has succeeded may then fail", () =>
  withSupervisor(async ({ arm, log }) => {
    const armed = await arm("echo one >>log; mkdir stopped", "echo two >>log; mkdir once && kill -9 $PPID; true");
    await supervisorOf(armed.pid);
    armed.alive(1);
    await endOf(armed);
    assert.equal(await log(), "one\ntwo\none\ntwo\n");
  }));

Deno.test("a switch does not wait for a supervisor that hangs", () =>
  withSupervisor(async ({ arm, log }) => {
    const armed = await arm("echo stopped >>log");
    const pid = await supervisorOf(armed.pid);
    Deno.kill(pid, "SIGSTOP");
    armed.alive(1);
    await endOf(armed);
    Deno.kill(pid, "SIGCONT");
    await until("its end", () => !runs(pid));
    assert.equal(await log(), "stopped\n");
  }));

Deno.test("a supervisor that hangs during a stop is replaced, and one that waits for a slow stop is not", () =>
  withSupervisor(async ({ arm, log }) => {
    const armed = await arm("echo stop >>log; if mkdir once; then sleep 0.6; kill -STOP $PPID; else sleep 7; fi");
    const pid = await supervisorOf(armed.pid);
    armed.alive(1);
    await until("its end", () => !runs(pid), { withinMs: 120_000 });
    await endOf(armed);
    assert.equal(await log(), "stop\nstop\n");
  }));

Deno.test("a supervisor that wakes up does not repeat the stop of its replacement", () =>
  withSupervisor(async ({ arm, log, dir }) => {
    const slow = await arm("echo slow >>log; until [ -e go ]; do sleep 0.02; done");
    const other = await arm("echo other >>log");
    const pid = await supervisorOf(other.pid);
    Deno.kill(pid, "SIGSTOP");
    slow.alive(1);
    await until("the replacement's stop", async () => await log() !== "", { withinMs: 60_000 });
    Deno.kill(pid, "SIGCONT");
    // It reads its commands in sequence, so it has handled the first when the second is done.
    other.alive(1);
    await endOf(other);
    await Deno.writeTextFile(join(dir, "go"), "");
    await endOf(slow);
    assert.equal(await log(), "slow\nother\n");
  }));

Deno.test("the stop commands still run when the agent and the supervisor are killed together", () =>
  inDirectory(async (dir) => {
    const flag = join(dir, "stopped");
    const args = ["run", "-A", AGENT, JSON.stringify([["touch", flag]]), String(NEVER_MS)];
    const agent = new Deno.Command(Deno.execPath(), { args, stdout: "piped" }).spawn();
    const output = agent.stdout.getReader();
    const [guard, service] = new TextDecoder().decode((await output.read()).value).split(" ").map(Number);
    const supervisor = await supervisorOf(guard);
    agent.kill("SIGSTOP");
    for (const pid of [supervisor, agent.pid, service]) Deno.kill(pid, "SIGKILL");
    await Promise.all([agent.status, output.cancel()]);
    await until("the end of the switch", () => !runs(guard), { withinMs: 60_000 });
    assert.ok(existsSync(flag));
  }));

Deno.test("a supervisor that can't be started is reported", async () => {
  const { execPath } = Deno;
  Deno.execPath = () => "/nowhere/deno";
  try {
    await withSupervisor(async ({ arm }) => {
      const armed = await arm("true");
      await endOf({ ended: armed.weakened });
      assert.equal(await armed.weakened, "stop-supervisor can't be started: it exits at once");
    });
  } finally {
    Deno.execPath = execPath;
  }
});
