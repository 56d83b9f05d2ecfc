import assert from "node:assert/strict";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram, type SwitchShell } from "../../../core/os/switch_script.ts";
import { belonging, killMarked, marked, type ProcessRow } from "../../../core/os/marked_processes.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";
import { stops } from "./plan.ts";
import { endLeftovers, running, startLeftovers } from "./leftover_processes.ts";

const markOf = () => `:${crypto.randomUUID()}:`;

function withLeftovers(work: (pids: Map<string, number>, mark: string, directory: string) => Promise<void>) {
  return inDirectory(async (directory) => {
    const mark = markOf();
    let pids = new Map<string, number>();
    try {
      pids = await startLeftovers(directory, mark);
      await work(pids, mark, directory);
    } finally {
      await endLeftovers(pids);
    }
  });
}

Deno.test("marked: a process is killed even in its own group or session or without environment, unless it combines all three", () =>
  withLeftovers(async (pids, mark) => {
    assert.equal((await running(pids)).length, 5);
    // Neither another group's mark nor a prefix of this one matches.
    assert.deepEqual(await killMarked(markOf(), AbortSignal.timeout(5_000)), []);
    assert.deepEqual(await killMarked(mark.slice(0, -2), AbortSignal.timeout(5_000)), []);
    assert.equal((await running(pids)).length, 5);
    const seen = await marked(mark, AbortSignal.timeout(5_000));
    for (const [kind, pid] of pids) {
      assert.equal(seen.some((name) => name.endsWith(` (process ${pid})`)), kind !== "escaped", kind);
    }
    assert.deepEqual(await marked(markOf(), AbortSignal.timeout(5_000)), []);
    assert.equal((await running(pids)).length, 5, "looking does them no harm");
    const watch = new Stopwatch();
    assert.deepEqual(await killMarked(mark, AbortSignal.timeout(60_000)), []);
    assert.ok(watch.ownMs < 1_000);
    assert.deepEqual(await running(pids), ["escaped"]);
  }));

for (const shell of ["/bin/bash", "/bin/sh"] as const satisfies readonly SwitchShell[]) {
  Deno.test(`marked: the switch in ${shell} follows the same rule`, () =>
    withLeftovers(async (pids, mark) => {
      const guard = await startDeadMansSwitch(shellSwitchProgram(stops([["true"]], 1_000, { mark }), shell));
      guard.alive(1);
      await until("one process is left", async () => (await running(pids)).length === 1, { withinMs: 60_000 });
      await guard.disarm();
      assert.deepEqual(await running(pids), ["escaped"]);
    }));
}

Deno.test("marked: the switch marks its own stop commands, so the processes that they leave are killed too", () =>
  inDirectory(async (directory) => {
    const pidFile = `${directory}/pid`;
    const hanging = ["sh", "-c", 'setsid sh -c \'echo $$ >"$0"; exec sleep 30\' "$0" & sleep 30', pidFile] as const;
    const guard = await startDeadMansSwitch(shellSwitchProgram(stops([hanging], 300, { mark: markOf() })));
    guard.alive(1);
    await until("the switch exits", async () => !await exists(`/proc/${guard.pid}`), { withinMs: 60_000 });
    const pids = new Map([["daemon", Number(await Deno.readTextFile(pidFile))]]);
    assert.deepEqual(await running(pids), []);
    await guard.disarm();
  }));

Deno.test("marked: a process that can't be killed in time is named", () =>
  inDirectory(async (directory) => {
    // A fake /proc with a process that no signal can kill, because its PID is out of range.
    await Deno.mkdir(`${directory}/99999999`);
    await Deno.writeTextFile(`${directory}/99999999/stat`, "99999999 (nfs) (hang) D 1 99999999 99999999 0 -1");
    await Deno.writeTextFile(`${directory}/99999999/environ`, "A=B\0BATON_MARK=:m:\0");
    const left = await killMarked(":m:", AbortSignal.timeout(50), directory);
    assert.deepEqual(left, ["nfs) (hang (process 99999999)"]);
  }));

Deno.test("marked: a process is found even while it is in exec and briefly shows no environment", () =>
  inDirectory(async (directory) => {
    const [stat, environ] = [`${directory}/99999999/stat`, `${directory}/99999999/environ`];
    await Deno.mkdir(`${directory}/99999999`);
    await Deno.writeTextFile(stat, `99999999 (daemon) R 1 99999999 99999999${" 0".repeat(46)}`);
    // The first read gets this pipe, which is empty. The next one gets a file.
    await new Deno.Command("mkfifo", { args: [environ] }).output();
    const found = marked(":m:", new AbortController().signal, directory);
    const pipe = await Deno.open(environ, { write: true });
    await Deno.remove(environ);
    await Deno.writeTextFile(environ, "BATON_MARK=:m:\0");
    pipe.close();
    assert.deepEqual(await found, ["daemon (process 99999999)"]);
  }));

const row = (pid: number, parent: number, session: number, marked = false): ProcessRow => ({
  pid,
  name: "x",
  parent,
  session,
  marked,
});
const pidsOf = (rows: ProcessRow[], spared = 0) => belonging(rows, spared).map(({ pid }) => pid);

Deno.test("marked: a session belongs to the group only if its leader is marked or gone", () => {
  // An operator has run the start script by hand, with its environment, in the session of a shell.
  assert.deepEqual(pidsOf([row(10, 1, 10), row(11, 10, 10, true), row(12, 10, 10)]), [11]);
  assert.deepEqual(pidsOf([row(11, 1, 10, true), row(12, 1, 10)]), [11, 12]);
  assert.deepEqual(pidsOf([row(10, 1, 10, true), row(12, 1, 10), row(13, 12, 13), row(14, 13, 14)]), [10, 12, 13, 14]);
});

Deno.test("marked: PID 1 and the calling process are never included", () => {
  assert.deepEqual(pidsOf([row(1, 0, 0), row(2, 1, 0, true), row(7, 2, 7, true), row(8, 7, 7)], 7), [2]);
});

Deno.test("marked: a program that agents start has the mark only when it is given", async () => {
  const { stdout } = await exec(["sh", "-c", 'echo "<$BATON_MARK>"'], { signal: AbortSignal.timeout(5_000) });
  assert.equal(stdout, "<>\n");
});

const exists = (path: string) => Deno.stat(path).then(() => true, () => false);
