/** The helper that acts for a mirror on Windows outside the agent, tested in a real directory with a fake DRBD. */
import assert from "node:assert/strict";
import { ResumeRequests } from "../../../core/features/mirror/resume_requests.ts";
import { filesOf } from "../../../core/plugin/files.ts";
import { WRITTEN_BY_BATON } from "../../../plugins/mirror-disk/resource_file.ts";
import { RESUME_WRITES_STATUS } from "../../../plugins/mirror-disk/windows/batch.ts";
import { type HelperParts, runHelper } from "../../../plugins/mirror-disk/windows/helper.ts";
import { happensWithin } from "../../kit/wait.ts";
import { FakeMirrorServer } from "../../unit/plugins/drbd/fake_server.ts";
import { masked, rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const { signal } = new AbortController();
const [DETACH, RESUME, DEMOTE] = ["drbdsetup detach 0 --force", "drbdsetup resume-io 0", "drbdadm secondary md"];
const FAIL_WRITES = [
  DETACH,
  "drbdadm disconnect --force md",
  "drbdsetup resource-options md --on-no-data-accessible=io-error --on-no-quorum=io-error",
  RESUME,
];

async function mirror() {
  const root = await Deno.makeTempDir({ prefix: "baton-windrbd-" });
  const [directory, server] = [`${root}/md`, new FakeMirrorServer()];
  await Deno.mkdir(directory);
  server.handlers[DEMOTE] = () => server.setState({ role: "Secondary" });
  server.handlers[DETACH] = () => server.setState({ disk: "Diskless" });
  server.handlers[RESUME] = () => server.setState({ suspended: "no" });
  const parts: HelperParts = {
    ...{ name: "md", directory, signal, files: filesOf(signal), memory: new Map() },
    exec: (command) => server.context().exec(command),
    isRunning: (pid) => pid === Deno.pid,
    spawnDetached: (command) =>
      Promise.resolve(void server.commands.push(command.join(" ").replace(/.* __windrbd \S+/, "helper"))),
  };
  return {
    ...{ server, parts, folder: directory, root },
    marks: () => [...Deno.readDirSync(directory)].map(({ name }) => name).sort(),
    leave: (emergency: boolean, patienceMs = 60_000) =>
      runHelper(parts, "leave", JSON.stringify({ minor: 0, mountPoint: "D:", patienceMs, closingMs: 200, emergency })),
    [Symbol.asyncDispose]: () => Deno.remove(root, { recursive: true }),
  };
}

Deno.test("windrbd: writes resume after an approval, but not without an agent, after a timeout, or during a demotion", async () => {
  await using one = await mirror();
  const questions = new ResumeRequests(one.folder);
  const asked = async (answer: (ids: string[]) => Promise<unknown>) => {
    const status = runHelper(one.parts, "fence-peer", "600");
    await happensWithin(60_000, async () => (await questions.pending()).length > 0);
    await answer(await questions.pending());
    return await status;
  };
  assert.equal(await runHelper(one.parts, "fence-peer", "600"), 1);
  await questions.open();
  assert.equal(await runHelper(one.parts, "fence-peer", "0.05"), 1);
  assert.equal(await asked((ids) => questions.allow(ids, 60_000, signal)), RESUME_WRITES_STATUS);
  assert.equal(await asked(() => one.leave(false)), 1);
  assert.equal(await asked(() => Deno.writeTextFile(`${one.folder}/agent`, String(Deno.pid + 1))), 1);
  assert.deepEqual(one.marks(), ["agent"]);
});

Deno.test("windrbd: a failed disk is marked and cut off, unless Baton has detached it", async () => {
  await using one = await mirror();
  await Deno.writeTextFile(`${one.folder}/leaving`, "");
  await runHelper(one.parts, "local-io-error");
  await one.leave(false);
  assert.deepEqual([one.marks(), one.server.commands], [[], []]);
  for (const event of ["local-io-error", "split-brain", "after-resync-target", "unfence-peer"]) {
    assert.equal(await runHelper(one.parts, event), 0);
  }
  assert.deepEqual([one.marks(), one.server.commands], [["disk-failed", "news", "resynced", "two-histories"], [
    "drbdadm disconnect --force md",
    "helper abandon",
    "helper read-volumes",
  ]]);
  await runHelper(one.parts, "local-io-error");
  assert.deepEqual(one.marks(), ["disk-failed", "news", "two-histories"]);
});

Deno.test("windrbd: the writes that wait for a failed disk fail, also without an agent", async () => {
  await using one = await mirror();
  for (const [suspended, more] of [["no", []], ["no-data", FAIL_WRITES]]) {
    one.server.setState({ role: "Primary", disk: "Diskless", suspended });
    await runHelper(one.parts, "abandon");
    assert.deepEqual([one.server.commands.splice(0), one.marks()], [["drbdadm disconnect --force md", ...more], []]);
  }
});

Deno.test("windrbd: after a resynchronization, only the primary opens its volume", async () => {
  await using one = await mirror();
  await Deno.writeTextFile(`${one.folder}/volume`, `${one.root}/device\\`);
  assert.equal(await runHelper(one.parts, "read-volumes"), 0);
  one.server.setState({ role: "Primary" });
  await assert.rejects(runHelper(one.parts, "read-volumes"), Deno.errors.NotFound);
  await Deno.writeTextFile(`${one.root}/device`, "data");
  assert.equal(await runHelper(one.parts, "read-volumes"), 0);
});

Deno.test("windrbd: a graceful stop unmounts its own volume, and no other", async () => {
  await using one = await mirror();
  await Deno.writeTextFile(`${one.folder}/volume`, "ours");
  for (const [there, unmount] of [["ours", ["mountvol.exe D: /P"]], ["theirs", []]] as const) {
    one.server.setState({ role: "Primary" });
    one.server.handlers["mountvol.exe D: /L"] = () => ({ stdout: `    ${there}\n` });
    await one.leave(false);
    assert.deepEqual(one.server.commands.splice(0), ["mountvol.exe D: /L", ...unmount, DEMOTE]);
  }
});

Deno.test("windrbd: a volume that stays mounted is a failure, and only an emergency demotes despite it", async () => {
  await using one = await mirror();
  await Deno.writeTextFile(`${one.folder}/volume`, "ours");
  one.server.handlers["mountvol.exe D: /L"] = () => ({ stdout: "ours" });
  for (const [emergency, wanted] of [[true, 1], [false, 2]] as const) {
    let tries = 0;
    one.server.handlers["mountvol.exe D: /P"] = () => ({ status: ++tries === 1 ? 1 : 0 });
    one.server.setState({ role: "Primary" });
    await one.leave(emergency);
    assert.equal(tries, wanted);
  }
  one.server.state = undefined;
  await assert.rejects(one.leave(true), /D: is still mounted/);
});

Deno.test("windrbd: held writes resume only when they can reach neither disk", async (t) => {
  await using one = await mirror();
  const held = () => one.server.setState({ role: "Primary", suspended: "fencing", disk: "UpToDate" });
  for (const leave of [() => one.leave(true), () => one.leave(false, 0)]) {
    held();
    await leave();
    assert.deepEqual(one.server.commands.splice(0), [
      ...FAIL_WRITES,
      "mountvol.exe D: /L",
      DEMOTE,
    ]);
  }
  held();
  delete one.server.handlers[DETACH];
  await wording(t, await rejectionOf(one.leave(true)));
  assert.deepEqual([one.server.commands, one.marks()], [[DETACH], []]);
});

Deno.test("windrbd: in an emergency, a demotion that hangs loses its disk", async () => {
  await using one = await mirror();
  const [{ exec }, resumed] = [one.parts, Promise.withResolvers<void>()];
  one.server.setState({ role: "Primary" });
  one.server.handlers[RESUME] = () => resumed.resolve();
  one.parts.exec = async (command) => (command[1] === "secondary" && await resumed.promise, exec(command));
  await one.leave(true, 0);
  assert.deepEqual(one.server.commands.slice(1), [...FAIL_WRITES, DEMOTE]);
});

Deno.test("windrbd: only an unused mirror of this agent is removed, and its marks follow the partition", async (t) => {
  await using one = await mirror();
  const file = `${one.root}/baton-md.res`;
  await Deno.writeTextFile(file, `${WRITTEN_BY_BATON}\n"/elsewhere/handler.cmd fence-peer"`);
  await runHelper(one.parts, "remove", file);
  await Deno.writeTextFile(file, `"${one.folder}/handler.cmd fence-peer"`, { append: true });
  one.server.setState({ role: "Primary" });
  await wording(t, masked(await rejectionOf(runHelper(one.parts, "remove", file))));
  one.server.setState({ role: "Secondary" });
  await wording(t, masked(await rejectionOf(runHelper(one.parts, "remove", file))));
  one.server.handlers["drbdsetup down md"] = () => void (one.server.state = undefined);
  await runHelper(one.parts, "remove", file);
  await assert.rejects(Deno.stat(file), Deno.errors.NotFound);
  const directories = {
    md: ["F:"],
    former: ["F:", "disk-failed"],
    other: ["G:", "created"],
    kept: ["F:", "created", "remove.cmd"],
  };
  for (const [name, [partition, ...marks]] of Object.entries(directories)) {
    await Deno.mkdir(`${one.root}/${name}`, { recursive: true });
    for (const mark of ["partition", ...marks]) await Deno.writeTextFile(`${one.root}/${name}/${mark}`, partition!);
  }
  await runHelper(one.parts, "adopt-marks");
  assert.deepEqual(one.marks(), ["disk-failed", "partition"]);
});
