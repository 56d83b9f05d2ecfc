import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram, type SwitchShell } from "../../../core/os/switch_script.ts";
import { LINE_BYTES, LINES } from "../../../core/os/switch_lines.ts";
import type { DeadMansSwitch } from "../../../core/os/os.ts";
import { activatingFor } from "../../../core/os/programs.ts";
import { Fault } from "../../../core/base/fault.ts";
import { inDirectory } from "../../kit/directory.ts";
import { stops } from "./plan.ts";
import { lacks } from "../../kit/needs.ts";
import { sleep, until } from "../../kit/wait.ts";
import { assertNoticesStall } from "../conformance/overdue_abort.ts";

const WAIT = { withinMs: 60_000 };

const AGENT = fileURLToPath(new URL("./guarded_agent.ts", import.meta.url));
const exists = (path: string) => Deno.stat(path).then(() => true, () => false);
/** A zombie does not count as running. */
const running = async (pid: number) =>
  /^State:\s+[^Z\s]/m.test(await Deno.readTextFile(`/proc/${pid}/status`).catch(() => ""));

/** The switch does not keep the event loop going by itself. */
async function ended(guard: DeadMansSwitch): Promise<void> {
  await until("the switch exits", async () => !await running(guard.pid), WAIT);
  // A switch does not keep the event loop alive, so a timer has to.
  const keepAlive = setTimeout(() => {}, 20_000);
  await guard.ended.finally(() => clearTimeout(keepAlive));
}

/** Starts a real agent process; resolves once its switch is armed. */
async function startAgent(commands: string[][], timeoutMs = 1_000, aliveMs = 0) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", AGENT, JSON.stringify(commands), String(timeoutMs), String(aliveMs)],
    stdin: "null",
    stdout: "piped",
    stderr: "inherit",
    detached: true,
  }).spawn();
  const reader = child.stdout.getReader();
  const { value } = await reader.read();
  const [guard = 0, service = 0] = new TextDecoder().decode(value).trim().split(" ").map(Number);
  assert.ok(guard > 0 && service > 0);
  /** Kills the agent's whole process group, and waits until its output is closed. */
  const killAgent = async () => {
    Deno.kill(-child.pid, "SIGKILL");
    await child.status;
    // The switch must not hold the agent's standard output: then this would never end.
    while (!(await reader.read()).done);
    Deno.kill(service, "SIGKILL");
  };
  return { pid: child.pid, guard, killAgent };
}

Deno.test("kill -9 of an agent's whole process group: the commands run in sequence, with their arguments unchanged", async () => {
  await inDirectory(async (directory) => {
    const log = join(directory, "log");
    const note = (...words: string[]) => ["sh", "-c", 'printf "<%s>" "$@" >>"$0"', log, ...words];
    const vip = join(directory, "a 'vip' \"$x\" *");
    await Deno.writeTextFile(vip, "");
    const { guard, killAgent } = await startAgent([
      note("one"),
      ["rm", "-f", vip],
      note("2", "", "a b", "$(x)", "two\nlines\n", "\\n"),
      note(),
    ]);
    assert.ok(await exists(vip));
    await killAgent();
    await until("the switch exits", async () => !await running(guard), WAIT);
    assert.equal(await Deno.readTextFile(log), "<one><2><><a b><$(x)><two\nlines\n><\\n><>");
    assert.ok(!await exists(vip));
  });
});

Deno.test("a command that hangs or does not exist does not keep the next from running", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const { guard, killAgent } = await startAgent([["sleep", "60"], ["/nowhere/prog"], ["false"], ["touch", flag]]);
    await killAgent();
    await until("the stop runs", () => exists(flag), WAIT);
    await until("the switch exits", async () => !await running(guard), WAIT);
  });
});

Deno.test("a start program does not run if the agent dies before the switch knows of it", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const agent = fileURLToPath(new URL("./dying_agent.ts", import.meta.url));
    const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["run", "-A", agent, flag] })
      .output();
    const program = Number(new TextDecoder().decode(stdout));
    assert.ok(program > 0);
    await until("the program exits", async () => !await running(program), WAIT);
    assert.ok(!await exists(flag));
  });
});

Deno.test("a switch accepts a deadline that has passed before its line is written", async () => {
  const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000)));
  guard.alive(Number.MIN_VALUE);
  await until("the switch fires", () => Promise.race([guard.fired, sleep(10)]), WAIT);
  await guard.disarm();
});

Deno.test("a start program stays held when the switch is due to fire", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["sleep", "60"]], 60_000)));
    guard.alive(1);
    await until("the switch fires", () => Promise.race([guard.fired, sleep(10)]), WAIT);
    const start = activatingFor(undefined, () => exec(["touch", flag], { signal: AbortSignal.timeout(200) }));
    await assert.rejects(start, { name: "TimeoutError" });
    assert.ok(!await exists(flag));
    await guard.disarm();
  });
});

Deno.test("a start program never runs if an overdue step aborts its start", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000)));
    await assertNoticesStall((signal) => activatingFor(undefined, () => exec(["touch", flag], { signal })))
      .finally(() => guard.disarm());
    assert.ok(!await exists(flag));
  });
});

Deno.test("a start program that waited for the switch gets its own input, and nothing else", async () => {
  const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000)));
  const signal = AbortSignal.timeout(20_000);
  const start = (command, stdin) => activatingFor(undefined, () => exec(command, { signal, stdin }));
  try {
    assert.equal((await start(["cat"], "\nline\nrest")).stdout, "\nline\nrest");
    assert.equal((await start(["cat"], "")).stdout, "");
    assert.equal((await start(["readlink", "/proc/self/fd/0"])).stdout, "/dev/null\n");
    await assert.rejects(start(["/nowhere/program"]), /does not exist/);
  } finally {
    await guard.disarm();
  }
});

Deno.test("signals to the switch neither fire it nor kill it", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", flag]], 1_000)));
    for (const name of ["SIGTERM", "SIGHUP", "SIGINT"] as const) Deno.kill(guard.pid, name);
    await sleep(50);
    assert.ok(await running(guard.pid));
    assert.ok(!await exists(flag));
    await guard.disarm();
  });
});

Deno.test("a disarmed switch has run nothing and leaves no process", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", flag]], 1_000)));
    const own = (await Deno.readTextFile(`/proc/${guard.pid}/stat`)).split(") ").at(-1)!.split(" ");
    const ours = (await Deno.readTextFile("/proc/self/stat")).split(") ").at(-1)!.split(" ");
    assert.notEqual(own[3], ours[3], "it has a session of its own");
    await guard.disarm();
    await ended(guard);
    await guard.disarm();
    assert.ok(!await exists(flag));
  });
});

Deno.test("disarming a switch that has fired also ends the stop command that it runs", async () => {
  await inDirectory(async (directory) => {
    const file = join(directory, "pid");
    const guard = await startDeadMansSwitch(
      shellSwitchProgram(stops([["sh", "-c", 'echo $$ >"$0"; exec sleep 60', file]], 60_000)),
    );
    guard.alive(1);
    const pid = async () => Number(await Deno.readTextFile(file).catch(() => ""));
    await until("the process starts", pid, { withinMs: 50_000 });
    assert.ok(await running(await pid()));
    await guard.disarm();
    assert.ok(!await running(await pid()));
  });
});

Deno.test("disarming a killed switch succeeds", async () => {
  const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["false"]], 1_000)));
  Deno.kill(guard.pid, "SIGKILL");
  await guard.disarm();
});

Deno.test("every line to a switch has the same length", () => {
  const lines = [LINES.disarm(), LINES.alive(1), LINES.alive(1_234.9), LINES.alive(1e12), LINES.begun(4_194_304)];
  for (const line of [...lines, LINES.ended(1)]) assert.equal(line.length, LINE_BYTES, line);
  assert.equal(LINES.alive(1_234.9), "alive 00001.234\n");
});

// Covers both ways to wait: bash has `read -t`, but Debian's /bin/sh does not, and some containers have no bash.
for (const shell of ["/bin/bash", "/bin/sh"] as const satisfies readonly SwitchShell[]) {
  const ignore = Deno.build.os !== "windows" && lacks(`switches of ${shell}`, shell, await exists(shell));

  Deno.test({
    name: `${shell}: a switch fires when no keep-alive arrives in time, and not before`,
    ignore,
    fn: () =>
      inDirectory(async (directory) => {
        const flag = join(directory, "flag");
        const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", flag]], 1_000), shell));
        // Before its first keep-alive, it waits only for the pipe to close.
        await sleep(150);
        for (let heartbeat = 0; heartbeat < 8; heartbeat++) {
          guard.alive(1_500);
          await sleep(250);
        }
        assert.ok(!await exists(flag));
        const lastMs = performance.now();
        guard.alive(400);
        await ended(guard);
        const tookMs = performance.now() - lastMs;
        // Allow up to ten times that, because programs start slowly on a busy machine.
        assert.ok(tookMs >= 395 && tookMs < 4_000, `${tookMs} ms`);
        assert.ok(await exists(flag));
        await guard.disarm();
      }),
  });

  Deno.test({
    name: `${shell}: a switch kills the programs that run, and no others, before it runs its commands`,
    ignore,
    fn: () =>
      inDirectory(async (directory) => {
        const [flag, pid, go] = ["flag", "pid", "go"].map((name) => join(directory, name)) as [string, string, string];
        const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", flag]], 1_000), shell));
        guard.alive(30_000);
        const signal = AbortSignal.timeout(20_000);
        // A program that exits normally and leaves a daemon in its own process group.
        const { stdout } = await exec(["sh", "-c", "setsid sleep 20 & echo $!"], { signal });
        const daemon = Number(stdout);
        // And one that is still running. Its children must not get to finish.
        const script = exec(["sh", "-c", 'sleep 30 & echo $! >"$0.new"; mv "$0.new" "$0"; wait', pid], { signal });
        const spared = exec(["sh", "-c", 'until [ -e "$0" ]; do sleep 0.05; done', go], { signal, spared: true });
        const child = await until("the child starts", async () =>
          Number(await Deno.readTextFile(pid).catch(() => "")), WAIT);
        assert.ok(await running(child));
        guard.alive(50);
        assert.equal((await script).status, 137);
        await ended(guard);
        assert.ok(await exists(flag));
        assert.ok(await running(daemon));
        assert.ok(!await running(child));
        await Deno.writeTextFile(go, "");
        assert.equal((await spared).status, 0);
        Deno.kill(daemon, "SIGKILL");
        await guard.disarm();
      }),
  });

  Deno.test({
    name: `${shell}: a switch that expects keep-alives is disarmed like any other`,
    ignore,
    fn: () =>
      inDirectory(async (directory) => {
        const flag = join(directory, "flag");
        const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["touch", flag]], 1_000), shell));
        guard.alive(10_000);
        await guard.disarm();
        await ended(guard);
        assert.ok(!await exists(flag));
      }),
  });
}

Deno.test("SIGSTOP of an agent: the commands run although the agent is not dead", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const { pid, guard, killAgent } = await startAgent([["touch", flag]], 1_000, 1_200);
    await sleep(1_800);
    assert.ok(!await exists(flag), "an agent that runs keeps it off");
    Deno.kill(pid, "SIGSTOP");
    await until("the stop runs", () => exists(flag), WAIT);
    await until("the switch exits", async () => !await running(guard), WAIT);
    assert.ok(await running(pid));
    await killAgent();
  });
});

Deno.test("a plan's length is counted in bytes, and a truncated plan runs nothing", () =>
  inDirectory(async (directory) => {
    const flag = join(directory, "größe");
    const { command: [program, ...args], env, plan } = shellSwitchProgram(stops([["touch", flag]], 10_000));
    for (const text of [plan.slice(0, -1), plan]) {
      const child = new Deno.Command(program, { args, env, stdin: "piped", stdout: "piped" }).spawn();
      await new Response(text).body!.pipeTo(child.stdin);
      await child.output();
      assert.equal(await exists(flag), text === plan);
    }
  }));

Deno.test("a switch that does not start causes a fault", async () => {
  const rest = { env: {}, plan: "0\n" };
  await assert.rejects(startDeadMansSwitch({ command: ["/nowhere/sh"], ...rest }), Fault);
  await assert.rejects(startDeadMansSwitch({ command: ["true"], ...rest }), /did not start/);
});

for (const shell of ["/bin/bash", "/bin/sh"] as const satisfies readonly SwitchShell[]) {
  Deno.test({
    name: `${shell}: a switch does not descend from its agent, and shows its name and nothing of what it would run`,
    ignore: !await exists(shell),
    fn: async () => {
      const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["echo", "a secret"]], 1_000), shell));
      try {
        const stat = await Deno.readTextFile(`/proc/${guard.pid}/stat`);
        assert.match(stat, /^\d+ \(deadmans-switch\) /);
        // Programs that kill a process tree follow the links from parent to child.
        const parent = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1]);
        assert.notEqual(parent, Deno.pid);
        const mine = await Deno.readTextFile("/proc/self/task/" + Deno.pid + "/children").catch(() => "");
        assert.ok(!mine.split(" ").includes(String(guard.pid)));
        const line = (await Deno.readTextFile(`/proc/${guard.pid}/cmdline`)).replaceAll("\0", " ");
        assert.match(line, /deadmans-switch g/);
        // People kill an agent with `pkill -9 baton`, with or without -f.
        assert.ok(!stat.includes("baton") && !line.includes("baton"), line);
        assert.ok(line.length < 100 && !line.includes("secret"), line);
      } finally {
        await guard.disarm();
      }
    },
  });
}

Deno.test("a switch that starts after the agent has given up on it runs nothing", async () => {
  await inDirectory(async (directory) => {
    const flag = join(directory, "flag");
    const program = shellSwitchProgram(stops([["touch", flag]], 1_000), "/bin/sh");
    // This switch never confirms that it is armed, but keeps running.
    const late = program.env.BATON_SWITCH!.replace('echo "armed $$" >&3', "exec 3>&-");
    await assert.rejects(startDeadMansSwitch({ ...program, env: { BATON_SWITCH: late } }), /did not start/);
    await sleep(100);
    assert.ok(!await exists(flag));
  });
});
