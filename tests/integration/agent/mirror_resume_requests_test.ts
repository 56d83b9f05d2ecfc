/** The handler script that DRBD runs to ask the agent whether writes may continue, tested with a real shell. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ResumeRequests } from "../../../core/features/mirror/resume_requests.ts";
import { HANDLER } from "../../../plugins/mirror-disk/linux/handler.ts";
import { LEAVING_FILE } from "../../../plugins/mirror-disk/metadata.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";

const { signal } = new AbortController();

/** Runs `work` with a mirror's directory that contains the handler. */
function withRequests(work: (directory: string, questions: ResumeRequests) => Promise<void>): Promise<void> {
  return inDirectory(async (directory) => {
    await Deno.writeTextFile(join(directory, "handler"), HANDLER);
    await work(directory, new ResumeRequests(directory));
  });
}

/** Runs the handler to ask whether writes may continue. Resolves with its exit status. */
async function ask(directory: string, seconds: number): Promise<number> {
  const { code } = await new Deno.Command("/bin/sh", {
    args: [join(directory, "handler"), "fence-peer", String(seconds)],
    env: { PATH: `${directory}:${Deno.env.get("PATH")}` },
    stdout: "null",
    stderr: "null",
  }).output();
  return code;
}

function firstQuestion(questions: ResumeRequests): Promise<string> {
  return until("the handler asks", async () => (await questions.pending())[0]);
}

Deno.test("mirror: the handler approves only after the agent has", async () => {
  await withRequests(async (directory, questions) => {
    await questions.open();
    const exitStatus = ask(directory, 60);
    const id = await firstQuestion(questions);
    const early = await Promise.race([exitStatus, new Promise((resolve) => setTimeout(() => resolve("waits"), 300))]);
    assert.equal(early, "waits");
    await questions.allow([id], 30_000, signal);
    assert.equal(await exitStatus, 4);
    const left = Array.from(Deno.readDirSync(directory), ({ name }) => name).sort();
    assert.deepEqual(left, ["agent", "handler"]);
  });
});

Deno.test("mirror: the handler refuses when the agent is dead, silent or gone, and when the data is being taken away", async () => {
  await withRequests(async (directory, questions) => {
    assert.equal(await ask(directory, 60), 1, "there was never an agent");
    await questions.open();
    assert.equal(await ask(directory, 1), 1, "nobody answers");
    const agent = join(directory, "agent");
    const alive = await Deno.readTextFile(agent);
    // Another process may have reused a dead agent's PID.
    await Deno.writeTextFile(agent, alive.replace(/\d+\n$/, "1\n"));
    assert.equal(await ask(directory, 60), 1, "another process has its number");
    await Deno.writeTextFile(agent, alive);
    const ending = ask(directory, 60);
    await firstQuestion(questions);
    await questions.close();
    assert.equal(await ending, 1, "the agent has ended meanwhile");
    await questions.open();
    const taken = ask(directory, 60);
    await Deno.writeTextFile(join(directory, `no.${await firstQuestion(questions)}`), "");
    assert.equal(await taken, 1, "the data is taken from this server");
  });
});

Deno.test("mirror: a primary that holds its writes keeps asking past the timeout", async () => {
  await withRequests(async (directory, questions) => {
    // The answer comes only after the timeout has run out.
    const drbdsetup = `#!/bin/sh
      echo 'exists resource name:md role:Primary suspended:fencing'
      cd "\${0%/*}" && for asked in asked.*; do : >"yes.\${asked#*.}"; done`;
    await Deno.writeTextFile(join(directory, "drbdsetup"), drbdsetup, { mode: 0o700 });
    await questions.open();
    assert.equal(await ask(directory, 1), 4);
  });
});

Deno.test("mirror: the answer for a handler that has timed out does not apply to the next one", async () => {
  await withRequests(async (directory, questions) => {
    await questions.open();
    const first = ask(directory, 1);
    const id = await firstQuestion(questions);
    assert.equal(await first, 1);
    await questions.allow([id], 1_000, signal);
    assert.equal(await ask(directory, 1), 1);
  });
});

Deno.test("mirror: a disk that was detached on purpose does not count as failed", async () => {
  await withRequests(async (directory) => {
    await Deno.writeTextFile(join(directory, LEAVING_FILE), "");
    const { code } = await new Deno.Command("/bin/sh", { args: [join(directory, "handler"), "local-io-error"] })
      .output();
    assert.equal(code, 0);
    assert.deepEqual(Array.from(Deno.readDirSync(directory), ({ name }) => name).sort(), ["handler", LEAVING_FILE]);
  });
});

Deno.test("mirror: a disk failure, a split brain and a resynchronization each leave a marker file", async () => {
  await withRequests(async (directory) => {
    for (const event of ["split-brain", "local-io-error", "after-resync-target", "unfence-peer"]) {
      const { code } = await new Deno.Command("/bin/sh", { args: [join(directory, "handler"), event] }).output();
      assert.equal(code, 0);
    }
    const left = Array.from(Deno.readDirSync(directory), ({ name }) => name).sort();
    assert.deepEqual(left, ["disk-failed", "handler", "news", "resynced", "two-histories"]);
    await new Deno.Command("/bin/sh", { args: [join(directory, "handler"), "local-io-error"] }).output();
    await assert.rejects(Deno.stat(join(directory, "resynced")), Deno.errors.NotFound);
  });
});

Deno.test("handler requests: those to an earlier agent are removed before this one answers any", () =>
  inDirectory(async (directory) => {
    const questions = new ResumeRequests(directory);
    for (let round = 0; round < 20; round++) {
      for (const name of ["asked.old", "yes.old", "no.old"]) await Deno.writeTextFile(join(directory, name), "");
      await questions.open();
      await questions.close();
      assert.deepEqual([...Deno.readDirSync(directory)], []);
    }
  }));

Deno.test("handler requests: they are found without a file system watch, until the agent stops", () =>
  inDirectory(async (parent) => {
    // A directory that does not exist can't be watched.
    const questions = new ResumeRequests(join(parent, "md"));
    const found = new AbortController();
    const watching = questions.watch(() => {
      assert.ok(!found.signal.aborted);
      found.abort();
    }, AbortSignal.any([found.signal, AbortSignal.timeout(30_000)]));
    await questions.open();
    await Deno.writeTextFile(join(questions.directory, "asked.one"), "");
    await watching;
    assert.ok(found.signal.aborted);
  }));

Deno.test("mirror: the handler works without access to other processes or a random ID, as under SELinux", async () => {
  await withRequests(async (directory, questions) => {
    const withoutProc = HANDLER.replace(/\/proc\/(?!uptime)/g, `${directory}/denied/`);
    await Deno.writeTextFile(join(directory, "handler"), withoutProc);
    await questions.open();
    const exitStatus = ask(directory, 60);
    await questions.allow([await firstQuestion(questions)], 30_000, signal);
    assert.equal(await exitStatus, 4);
  });
});
