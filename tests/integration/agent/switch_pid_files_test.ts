import assert from "node:assert/strict";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import { SWITCH_NAME } from "../../../core/os/switch_lines.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep } from "../../kit/wait.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";

function withFiles(work: (files: SwitchPidFiles, dir: string) => Promise<void>): Promise<void> {
  return inDirectory(async (dir) => {
    await work(new SwitchPidFiles(dir), dir);
  });
}

/** A process that looks like a switch and ends by itself. */
async function switchFor(seconds: number): Promise<Deno.ChildProcess> {
  const child = new Deno.Command("sh", {
    args: ["-c", 'exec >&-; sleep "$1"; true', SWITCH_NAME, String(seconds)],
    stdin: "null",
    stdout: "piped",
    stderr: "null",
  }).spawn();
  // Once it has closed its output, its command line is set.
  await new Response(child.stdout).text();
  return child;
}

const never = new AbortController().signal;

Deno.test("a new agent waits until the previous agent's switch has exited", () =>
  withFiles(async (files) => {
    const child = await switchFor(0.4);
    await files.add("failover1", child.pid);
    const ended = child.status;
    const watch = new Stopwatch();
    await files.waitUntilStopped("failover1", 10_000, never);
    const { passedMs, ownMs } = watch;
    await ended;
    assert.ok(passedMs > 250 && ownMs < 8_000, `${passedMs} ms, ${ownMs} ms its own`);
  }));

Deno.test("the wait for a switch ends at its time limit", () =>
  withFiles(async (files) => {
    const child = await switchFor(30);
    await files.add("failover1", child.pid);
    const watch = new Stopwatch();
    await files.waitUntilStopped("failover1", 200, never);
    assert.ok(watch.ownMs < 5_000);
    child.kill("SIGKILL");
    await child.status;
  }));

Deno.test("neither an unrelated process with the same PID nor a disarmed switch is waited for", () =>
  withFiles(async (files, dir) => {
    await files.add("group / with a slash", Deno.pid);
    const watch = new Stopwatch();
    await files.waitUntilStopped("group / with a slash", 10_000, never);
    assert.equal(await files.runningPid("group / with a slash"), undefined);
    await files.forget("group / with a slash");
    await files.add("failover2", 1);
    await files.postpone("failover2", 1, 1_000);
    await files.forget("failover2");
    await files.waitUntilStopped("failover2", 10_000, never);
    await files.waitUntilStopped("never there", 10_000, never);
    assert.ok(watch.ownMs < 2_000);
    assert.deepEqual([...Deno.readDirSync(dir)], []);
  }));

Deno.test("a new agent also waits for a switch of the preview release", () =>
  withFiles(async (files) => {
    const child = new Deno.Command("sh", {
      args: ["-c", "echo; read _", "baton-guard"],
      stdin: "piped",
      stdout: "piped",
    })
      .spawn();
    // Once it prints something, its command line is set.
    const output = child.stdout.getReader();
    await output.read();
    await output.cancel();
    await files.add("failover1", child.pid);
    const waiting = files.waitUntilStopped("failover1", 240_000, never).then(() => "outlived");
    const first = await Promise.race([waiting, sleep(200)]);
    await child.stdin.close();
    await Promise.all([child.status, waiting]);
    assert.notEqual(first, "outlived");
  }));

Deno.test("a PID from an earlier boot that another group's new switch has got is not waited for", () =>
  withFiles(async (earlier, dir) => {
    const [child, files] = [await switchFor(30), new SwitchPidFiles(dir)];
    await earlier.add("failover1", child.pid);
    assert.equal(await files.runningPid("failover1"), child.pid);
    await files.add("failover2", child.pid);
    assert.deepEqual([await files.runningPid("failover1"), await files.runningPid("failover2")], [
      undefined,
      child.pid,
    ]);
    child.kill("SIGKILL");
    await child.status;
  }));
