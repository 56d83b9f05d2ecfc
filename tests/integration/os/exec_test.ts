import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { exec, MAX_OUTPUT_BYTES } from "../../../core/os/exec.ts";
import { createOs } from "../../../core/os/mod.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { Fault } from "../../../core/base/fault.ts";
import { sleep, until } from "../../kit/wait.ts";
import { createBench } from "../conformance/bench.ts";

const WAIT = { withinMs: 60_000 };

const LEAVER = fileURLToPath(new URL("./exec_agent.ts", import.meta.url));
const signal = new AbortController().signal;
const alive = (pid: number) => {
  try {
    // A zombie counts as dead.
    return !/^State:\s*Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
};

Deno.test("exec keeps 64 KiB of each stream, reports the truncation, and never blocks the program", async () => {
  const result = await exec(["sh", "-c", "head -c 1000000 /dev/zero; head -c 200000 /dev/zero >&2; echo end >&2"], {
    signal,
  });
  assert.equal(result.status, 0);
  assert.equal(result.stdout.length, MAX_OUTPUT_BYTES);
  assert.equal(result.stderr.length, MAX_OUTPUT_BYTES);
  assert.ok(result.truncated);
  assert.ok(!(await exec(["echo", "x"], { signal })).truncated);
});

Deno.test("exec passes arguments unchanged, without a shell", async () => {
  const evil = `$(touch /x) "; rm -rf '*`;
  assert.equal((await exec(["printf", "%s", evil], { signal })).stdout, evil);
});

Deno.test("exec kills all descendants when the signal aborts", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "pids");
  const controller = new AbortController();
  const running = exec(["sh", "-c", 'sleep 60 & echo $! >"$0"; trap "" TERM; sleep 60', file], {
    signal: controller.signal,
  });
  const pid = Number(
    await until("the child starts", async () => (await Deno.readTextFile(file).catch(() => "")).trim(), WAIT),
  );
  assert.ok(alive(pid));
  controller.abort(new DOMException("over", "AbortError"));
  await assert.rejects(running, /over/);
  await until("the child exits", () => !alive(pid), WAIT);
});

Deno.test("exec reports the signal that ended a program as 128 + its number", async () => {
  assert.equal((await exec(["sh", "-c", "kill -TERM $$"], { signal })).status, 143);
});

Deno.test("exec survives a program that does not read its input", async () => {
  assert.equal((await exec(["true"], { stdin: "x".repeat(1_000_000), signal })).status, 0);
});

Deno.test("exec names a program that does not exist, with a remedy", async () => {
  await assert.rejects(exec(["/nowhere/prog"], { signal }), (error) => {
    assert.ok(error instanceof Fault && error.uncertain && error.remedy !== "");
    assert.match(error.message, /\/nowhere\/prog/);
    return true;
  });
});

Deno.test("createOs: prefers the sandbox, then the platform, and rejects an unsupported platform clearly", async () => {
  assert.equal((await createOs({ BATON_SANDBOX: "/tmp/machine" }, "linux")).name, "simulated");
  assert.equal((await createOs({}, "linux")).name, "linux");
  assert.equal((await createOs({ BATON_SANDBOX: "" }, "windows")).name, "windows");
  await assert.rejects(createOs({}, "freebsd"), /does not run on freebsd/);
});

Deno.test("a power action on a simulated machine only ends the agent and leaves a note", async () => {
  await using bench = await createBench();
  await bench.os.power("reboot", "a stop failed");
  assert.deepEqual(bench.powered, ["reboot"]);
  assert.deepEqual(JSON.parse(await Deno.readTextFile(join(bench.folder, "power"))), {
    action: "reboot",
    reason: "a stop failed",
  });
});

Deno.test("no name can escape the directory of a simulated machine", async () => {
  await using bench = await createBench();
  for (const name of ["../x", "..", ".", "", "a/b"]) {
    await assert.rejects(bench.os.serviceState(name, signal), Fault);
    assert.throws(() => bench.os.removeAddressCommand("eth0", name), Fault);
    assert.throws(() => bench.os.removeAddressCommand(name, "10.1.0.20"), Fault);
  }
  assert.equal(new SimulatedOs(bench.folder).hostname(), "simulated");
  await Deno.writeTextFile(join(bench.folder, "hostname"), "server1\n");
  assert.equal(bench.os.hostname(), "server1");
});

/** A program that writes a line at intervals, for as long as it can. */
const DAEMON = 'for line in 1 2 3 4; do sleep 0.15; echo "line $line"; echo "error $line" >&2; done; touch "$0"';

Deno.test("a daemon that a program leaves behind can write for as long as it lives", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "well");
  const waits = 'for _ in $(seq 1200); do [ -e "$0.go" ] && break; sleep 0.05; done';
  const { stdout, status } = await exec(["sh", "-c", `(${waits}; ${DAEMON}) & echo started`, file], { signal });
  assert.match(stdout, /^started\n/);
  assert.equal(status, 0);
  // A process shows no environment while it is in exec.
  await until("a reader starts", () => readers().length > 0, WAIT);
  await Deno.writeTextFile(`${file}.go`, "");
  await until("the file is written", () => Deno.stat(file).then(() => true, () => false), WAIT);
  // The process that drains the daemon's output exits with it.
  await until("the readers exit", () => readers().length === 0, WAIT);
});

Deno.test("a daemon can still write if the agent that started it is killed", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "well");
  const agent = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", LEAVER, "sh", "-c", `(sleep 0.3; ${DAEMON}) & echo started`, file],
    stdin: "null",
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
  const reader = agent.stdout.getReader();
  assert.match(new TextDecoder().decode((await reader.read()).value), /^started/);
  agent.kill("SIGKILL");
  await Promise.all([agent.status, reader.cancel()]);
  await until("the file is written", () => Deno.stat(file).then(() => true, () => false), WAIT);
});

Deno.test("a daemon can still write if its start program is aborted, as on a timeout", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "well");
  const late = new AbortController();
  // A daemon has left its parent's session, so it is not killed with the parent.
  const command = ["sh", "-c", 'setsid sh -c "$1" "$0" & sleep 60', file, `touch "$0.begun"; ${DAEMON}`] as const;
  const running = exec(command, { signal: late.signal });
  await until("the program starts", () => Deno.stat(`${file}.begun`).then(() => true, () => false), WAIT);
  late.abort(new Error("it takes too long"));
  await assert.rejects(running, /it takes too long/);
  await until("the file is written", () => Deno.stat(file).then(() => true, () => false), WAIT);
  await until("the readers exit", () => readers().length === 0, WAIT);
});

Deno.test("the last lines of a program are known, however much it wrote", async () => {
  const { lastLines } = await exec(["sh", "-c", "head -c 300000 /dev/zero | tr '\\0' x; seq 7; echo oh >&2"], {
    signal,
  });
  assert.deepEqual(lastLines, ["3", "4", "5", "6", "7", "oh"]);
});

/** Returns the processes that drain the output of this test's daemons. */
function readers(): string[] {
  return [...Deno.readDirSync("/proc")].map(({ name }) => name).filter((pid) => {
    try {
      return /^\d+$/.test(pid) &&
        Deno.readTextFileSync(`/proc/${pid}/environ`).includes(`BATON_OUTPUT_OF=${Deno.pid}\0`);
    } catch {
      return false;
    }
  });
}

Deno.test({
  name: "aborting a program that exited while the event loop was blocked causes no unhandled rejection",
  ignore: Deno.build.os === "windows",
  fn: async () => {
    const stop = new AbortController();
    const running = exec(["sleep", "30"], { signal: stop.signal });
    await sleep(50);
    stop.abort(new Error("no longer wanted"));
    // Block for longer than exec waits for a killed program, so that its exit and that timeout come in the same turn.
    for (const untilMs = performance.now() + 1_300; performance.now() < untilMs;);
    await assert.rejects(running, /no longer wanted/);
  },
});
