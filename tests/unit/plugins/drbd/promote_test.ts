/** Tests which replica a server may promote, and what happens before that to its attempts to connect to the peer. */
import assert from "node:assert/strict";
import { activateContext } from "../../../../core/plugin/context.ts";
import { bringUp, readReplicaState } from "../../../../plugins/mirror-disk/bring_up.ts";
import { promote } from "../../../../plugins/mirror-disk/promote.ts";
import { type FakeDrbdState, FakeMirrorServer } from "./fake_server.ts";

const CUT = "drbdadm disconnect --force md";
const FORCED = "drbdadm primary --force md";

/** Returns a server that is trying to connect to its peer. */
async function alone(changed: Partial<FakeDrbdState> = {}): Promise<FakeMirrorServer> {
  const server = new FakeMirrorServer();
  await bringUp(server.context());
  server.commands.length = 0;
  server.setState({ connection: "Connecting", peerRole: "Unknown", peerDisk: "DUnknown", ...changed });
  server.handlers[CUT] = () => server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm primary md"] = () => server.setState({ role: "Primary" });
  server.handlers["drbdadm connect md"] = () => server.setState({ connection: "Connecting" });
  server.handlers["mount -t ext4 -o defaults /dev/drbd0 /data"] = () =>
    void server.files.set("/proc/self/mounts", "/dev/drbd0 /data ext4 rw 0 0\n");
  return server;
}

const activate = (server: FakeMirrorServer, discards: string[] = []) =>
  promote(activateContext(server.context(), "failover", 1, "server2", discards));

Deno.test("drbd: a pending discard of this replica's writes is cancelled before the replica is used", async () => {
  const server = await alone();
  await activate(server);
  assert.deepEqual(server.commands, [
    CUT,
    "drbdadm primary md",
    "mount -t ext4 -o defaults /dev/drbd0 /data",
    "drbdadm connect md",
  ]);
});

Deno.test("drbd: a mirror that can't try to connect to its peer is used anyway", async () => {
  const server = await alone();
  server.handlers["drbdadm connect md"] = () => ({ status: 1, stderr: "no memory" });
  await activate(server);
  assert.equal(server.state?.role, "Primary");
});

Deno.test("drbd: a forced promotion is tried once, for an outdated replica that was checked after it was disconnected", async () => {
  const old = await alone({ disk: "Outdated" });
  await assert.rejects(activate(old, ["server2"]), {
    symptom: "command-failed",
    message: /drbdadm primary --force md/,
  });
  assert.deepEqual(old.commands, [CUT, FORCED]);
  const copied = await alone({ disk: "Outdated" });
  copied.handlers[CUT] = () => copied.setState({ connection: "StandAlone", disk: "Inconsistent" });
  await assert.rejects(activate(copied, ["server2"]), /can't be used/);
  assert.deepEqual(copied.commands, [CUT]);
});

Deno.test("drbd: a replica that is outdated, incomplete or diskless is refused before DRBD is called", async () => {
  const copying = { connection: "Connected", replication: "SyncTarget", differingKiB: 8 };
  const cases = [
    [{ disk: "Outdated" }, /it is outdated/],
    [{ disk: "Inconsistent", ...copying }, /synchronized.* 8 KiB/],
    [{ disk: "Diskless", role: "Primary" }, /its disk is Diskless/],
  ] as const;
  for (const [state, why] of cases) {
    const server = await alone(state);
    await assert.rejects(activate(server), why);
    assert.deepEqual(server.commands, []);
  }
});

Deno.test("drbd: a server that still uses the data is waited for in a move, and cut off if it was lost", async () => {
  const lost = await alone({ connection: "Connected", peerRole: "Primary" });
  await activate(lost);
  assert.deepEqual(lost.commands.slice(0, 2), [CUT, "drbdadm primary md"]);
  const moved = await alone({ connection: "Connected", peerRole: "Primary" });
  setTimeout(() => moved.setState({ peerRole: "Secondary" }), 50);
  await promote(activateContext(moved.context(), "move", 1));
  assert.deepEqual([moved.state?.peerRole, moved.commands.length], ["Secondary", 2]);
});

Deno.test("drbd: a file system that fsck can't repair, or that does not appear, is a failure", async () => {
  const server = new FakeMirrorServer({ fsck: true });
  server.setState({ role: "Primary" });
  for (const [status, why] of [[4, /fsck of .* status 4/], [1, /can't be mounted on \/data/]] as const) {
    server.handlers["fsck -p -t ext4 /dev/drbd0"] = () => ({ status });
    await assert.rejects(activate(server), why);
  }
});

for (
  const [what, before, meanwhile, isIdle] of [
    ["while both replicas are unused", {}, () => {}, true],
    ["after a promotion that has failed", {}, async (server) => {
      server.handlers["drbdadm primary md"] = () => server.setState({ disk: "Diskless" });
      await assert.rejects(activate(server));
    }, true],
    ["after a use that no poll has seen", {}, activate, false],
    ["after a use that began during a poll", {}, async (server) => {
      const context = server.context();
      const { promise: isUsed, resolve } = Promise.withResolvers<void>();
      const stat = async (path) => {
        if (path.endsWith("/resynced")) await activate(server).then(resolve);
        return await context.files.stat(path);
      };
      await Promise.all([readReplicaState({ ...context, files: { ...context.files, stat } }), isUsed]);
    }, false],
    ["after a poll that has failed", {}, async (server) => {
      const context = { ...server.context(), exec: () => Promise.reject(new Error("no memory")) };
      await assert.rejects(readReplicaState(context));
    }, false],
    ["while this replica is in use", { role: "Primary" }, () => {}, false],
    ["while the other replica is in use", { peerRole: "Primary" }, () => {}, false],
    [
      "beside a connected peer that has just been promoted",
      {},
      (server) => server.setState({ peerRole: "Primary" }),
      false,
    ],
    ["while the peer's role is unknown", { connection: "Connecting", peerRole: "Unknown" }, () => {}, false],
  ] as const
) {
  Deno.test(`drbd: a disk that fails ${what} was ${isIdle ? "idle" : "not idle"}`, async () => {
    const server = await alone({ connection: "Connected", peerRole: "Secondary", peerDisk: "UpToDate", ...before });
    const failedIdle = async () => (await readReplicaState(server.context())).failedIdle ?? false;
    assert.equal(await failedIdle(), false);
    server.setState({ peerRole: "Secondary" });
    await meanwhile(server);
    server.setState({ role: "Secondary", disk: "Diskless" });
    assert.deepEqual([await failedIdle(), await failedIdle()], [isIdle, false]);
  });
}
