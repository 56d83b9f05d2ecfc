import assert from "node:assert/strict";
import type { CopyLook } from "../../../../core/plugin/mirrored.ts";
import { readReplicaState, writeFiles } from "../../../../plugins/mirror-disk/bring_up.ts";
import { mount } from "../../../../plugins/mirror-disk/linux/disks.ts";
import { discard, MIRROR_TASKS } from "../../../../plugins/mirror-disk/tasks.ts";
import { sleep } from "../../../kit/wait.ts";
import { timerTest } from "../../fake_clock.ts";
import { DIRECTORY, FakeMirrorServer } from "./fake_server.ts";

/** A server with an empty partition. */
function blank(): FakeMirrorServer {
  const server = new FakeMirrorServer({ initialCopy: false });
  server.setState({ disk: "Diskless", connection: "StandAlone", peerRole: "Unknown", peerDisk: "DUnknown" });
  return server;
}

Deno.test("drbd: create finds out that a program is missing before any data is lost", async () => {
  const server = blank();
  server.handlers["mkfs.ext4 -V"] = () => {
    throw new Error("there is no program mkfs.ext4");
  };
  await assert.rejects(MIRROR_TASKS.create.run(server.context()), /no program mkfs\.ext4/);
  assert.deepEqual(server.commands, ["mkfs.ext4 -V"]);
});

Deno.test("drbd: create waits until DRBD knows the other replica, and then joins the two", async () => {
  const server = blank();
  server.handlers["drbdadm adjust md"] = () => {
    server.setState({ disk: "Inconsistent", connection: "Connected" });
    setTimeout(() => server.setState({ peerRole: "Secondary", peerDisk: "Inconsistent" }), 50);
  };
  server.handlers["drbdadm primary md"] = () => server.setState({ role: "Primary" });
  server.handlers["drbdadm secondary md"] = () => server.setState({ role: "Secondary" });
  let seen: Promise<CopyLook> | undefined;
  server.handlers["mkfs.ext4 -q /dev/drbd0"] = () => void (seen = readReplicaState(server.context()));
  assert.match(await MIRROR_TASKS.create.run(server.context()), /the mirror is created/);
  assert.equal((await seen)?.state, "diskless", "the agent must not mount it before it has a file system");
  server.setState({ disk: "UpToDate" });
  assert.equal((await readReplicaState(server.context())).state, "up-to-date");
});

Deno.test("drbd: recover reconnects the replicas after a verification, if one of them is in use", async () => {
  const server = new FakeMirrorServer();
  server.setState({ differingKiB: 8 });
  server.handlers["drbdadm disconnect --force md"] = () => server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ connection: "Connecting" });
  await assert.rejects(MIRROR_TASKS.recover.run(server.context()), {
    symptom: "mirror-down",
    message: /8 KiB.*active/,
  });
  assert.deepEqual(server.commands, []);
  server.setState({ peerRole: "Primary" });
  await MIRROR_TASKS.recover.run(server.context());
  assert.deepEqual(server.commands, ["drbdadm disconnect --force md", "drbdadm adjust md"]);
});

Deno.test("drbd: recover retries a failed disk and diverged replicas", async () => {
  const server = blank();
  const marks = [`${DIRECTORY}/disk-failed`, `${DIRECTORY}/two-histories`];
  for (const mark of marks) server.files.set(mark, "");
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "Inconsistent", connection: "Connecting" });
  await MIRROR_TASKS.recover.run(server.context());
  assert.deepEqual([server.commands, marks.filter((mark) => server.files.has(mark))], [["drbdadm adjust md"], []]);
});

Deno.test("drbd: a task is done when the state shows it, whatever the command reports", async () => {
  const tasks = [
    ["resize", "resize", {}, { sizeKiB: 200_000 }, /is now 200000 KiB/],
    ["verify", "verify", {}, { replication: "VerifyS" }, /verification is running/],
    ["pause", "pause-sync", {}, { replication: "PausedSyncS" }, /the resynchronization is paused/],
    ["resume", "resume-sync", { replication: "PausedSyncS" }, { replication: "SyncSource" }, /no longer paused/],
  ] as const;
  await Promise.all(tasks.map(async ([task, command, before, after, expected]) => {
    const server = new FakeMirrorServer();
    server.setState(before);
    await assert.rejects(MIRROR_TASKS[task].run(server.context()), {
      symptom: "command-failed",
      message: new RegExp(`drbdadm ${command} md.*exit status 0.*DRBD state: Sec`),
    });
    assert.equal(server.commands.length, 3);
    server.handlers[`drbdadm ${command} md`] = () => server.setState(after);
    assert.match(await MIRROR_TASKS[task].run(server.context()), expected);
  }));
});

timerTest("drbd: only the named server discards its writes, and not while it uses them", async () => {
  const byTimer = () => sleep(0);
  const [CUT, GIVE_UP] = ["drbdadm disconnect --force md", "drbdadm connect --discard-my-data md"];
  for (const [victim, expected] of [["server1", [CUT, GIVE_UP]], ["server2", ["drbdadm adjust md"]]] as const) {
    const server = new FakeMirrorServer();
    server.delay = byTimer;
    server.files.set(`${DIRECTORY}/two-histories`, "");
    server.setState({ connection: "Connecting" });
    server.handlers[CUT] = () => server.setState({ connection: "StandAlone" });
    server.handlers[GIVE_UP] = () => server.setState({ connection: "Connecting" });
    await discard(server.context(), victim);
    assert.deepEqual([server.commands, server.files.has(`${DIRECTORY}/two-histories`)], [expected, false]);
  }
  const server = new FakeMirrorServer();
  server.delay = byTimer;
  server.setState({ role: "Primary" });
  await assert.rejects(discard(server.context(), "server1"), {
    symptom: "mirror-down",
    message: /server1 .*still using/,
  });
  server.state = undefined;
  await assert.rejects(discard(server.context(), "server1"), {
    symptom: "mirror-down",
    message: /server1 .*not running/,
  });
});

Deno.test("drbd: a discard fails with a remedy if DRBD then rejects the other replica", async () => {
  const server = new FakeMirrorServer();
  const { exec: run, ...context } = server.context();
  let polls = 0;
  server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => void (polls = 1, server.setState({ connection: "Connecting" }));
  const refusing = (command) => {
    if (polls > 0 && command[1] === "events2" && polls++ > 1) server.setState({ connection: "StandAlone" });
    return run(command);
  };
  await assert.rejects(discard({ ...context, exec: refusing }, "server2"), {
    remedy: /create --overwrite on server2\. That command DESTROYS/,
  });
});

Deno.test("drbd: version 9 is told to copy the blocks that differ from the replica in use", async () => {
  for (
    const [role, peerRole, command] of [["Primary", "Secondary", "invalidate-remote"], [
      "Secondary",
      "Primary",
      "invalidate",
    ]]
  ) {
    const server = new FakeMirrorServer();
    server.version = "9.2.4";
    server.setState({ role, peerRole, differingKiB: 8 });
    await MIRROR_TASKS.recover.run(server.context());
    assert.equal(server.commands[0], `drbdadm ${command} --reset-bitmap=no md`);
  }
});

Deno.test("drbd: a replica of version 9 keeps its node id when the servers are reordered, even without its resource file", async () => {
  const server = new FakeMirrorServer();
  server.version = "9.2.4";
  server.disk.superblock = `${"00".repeat(60)}8374026d${"00".repeat(28)}00000001`;
  const numbers = async () => [...(await writeFiles(server.context())).matchAll(/node-id (\d)/g)].map(([, id]) => id);
  assert.deepEqual(await numbers(), ["1", "0"]);
  server.disk.superblock = "00".repeat(96);
  assert.deepEqual(await numbers(), ["1", "0"]);
});

Deno.test("drbd: no remedy of a failed mount makes a file system", async () => {
  const server = new FakeMirrorServer();
  await assert.rejects(
    mount(server.context()),
    ({ message, remedy }) => /can't be mounted/.test(message) && !/mkfs/.test(remedy),
  );
});

timerTest("drbd: a replacement takes the free node id, and create fails if it does not connect", async () => {
  const server = blank();
  server.version = "9.3.3";
  server.delay = () => sleep(1);
  server.setState({ connection: "Connecting" });
  server.handlers["drbdadm disconnect --force md"] = () => server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "Inconsistent", connection: "Connecting" });
  assert.match(await writeFiles(server.context()), /on server1 \{\s+node-id 0;/);
  const cluster = { expectedNodeId: () => Promise.resolve(1), peerHasAllWrites: () => Promise.resolve(true) };
  await assert.rejects(MIRROR_TASKS.create.run(server.context(), cluster), { symptom: "one-copy", remedy: /nodeId/ });
  assert.match(await writeFiles(server.context()), /on server1 \{\s+node-id 1;/);
  assert.deepEqual(server.commands.slice(1, 3), ["drbdadm disconnect --force md", "drbdadm down md"]);
});
