/** Tests which replica a server may promote, and what happens before that to its attempts to connect to the peer. */
import assert from "node:assert/strict";
import { activateContext } from "../../../../core/plugin/context.ts";
import { bringUp } from "../../../../plugins/mirror-disk/bring_up.ts";
import { promote } from "../../../../plugins/mirror-disk/promote.ts";
import { Played, type PlayedState } from "./played.ts";

const CUT = "drbdadm disconnect --force md";
const FORCED = "drbdadm primary --force md";

/** Returns a server that is trying to connect to its peer. */
async function alone(changed: Partial<PlayedState> = {}): Promise<Played> {
  const server = new Played();
  await bringUp(server.context());
  server.did.length = 0;
  server.becomes({ connection: "Connecting", peerRole: "Unknown", peerDisk: "DUnknown", ...changed });
  server.does[CUT] = () => server.becomes({ connection: "StandAlone" });
  server.does["drbdadm primary md"] = () => server.becomes({ role: "Primary" });
  server.does["drbdadm connect md"] = () => server.becomes({ connection: "Connecting" });
  server.does["mount -t ext4 -o defaults /dev/drbd0 /data"] = () =>
    void server.files.set("/proc/self/mounts", "/dev/drbd0 /data ext4 rw 0 0\n");
  return server;
}

const activate = (server: Played, discards: string[] = []) =>
  promote(activateContext(server.context(), "failover", 1, "server2", discards));

Deno.test("drbd: a pending discard of this replica's writes is cancelled before the replica is used", async () => {
  const server = await alone();
  await activate(server);
  assert.deepEqual(server.did, [
    CUT,
    "drbdadm primary md",
    "mount -t ext4 -o defaults /dev/drbd0 /data",
    "drbdadm connect md",
  ]);
});

Deno.test("drbd: a mirror that can't try to connect to its peer is used anyway", async () => {
  const server = await alone();
  server.does["drbdadm connect md"] = () => ({ status: 1, stderr: "no memory" });
  await activate(server);
  assert.equal(server.state?.role, "Primary");
});

Deno.test("drbd: a forced promotion is tried once, for an outdated replica that was checked after it was disconnected", async () => {
  const old = await alone({ disk: "Outdated" });
  await assert.rejects(activate(old, ["server2"]), {
    symptom: "command-failed",
    message: /drbdadm primary --force md/,
  });
  assert.deepEqual(old.did, [CUT, FORCED]);
  const copied = await alone({ disk: "Outdated" });
  copied.does[CUT] = () => copied.becomes({ connection: "StandAlone", disk: "Inconsistent" });
  await assert.rejects(activate(copied, ["server2"]), /can't be used/);
  assert.deepEqual(copied.did, [CUT]);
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
    assert.deepEqual(server.did, []);
  }
});

Deno.test("drbd: a server that still uses the data is waited for in a move, and cut off if it was lost", async () => {
  const lost = await alone({ connection: "Connected", peerRole: "Primary" });
  await activate(lost);
  assert.deepEqual(lost.did.slice(0, 2), [CUT, "drbdadm primary md"]);
  const moved = await alone({ connection: "Connected", peerRole: "Primary" });
  setTimeout(() => moved.becomes({ peerRole: "Secondary" }), 50);
  await promote(activateContext(moved.context(), "move", 1));
  assert.deepEqual([moved.state?.peerRole, moved.did.length], ["Secondary", 2]);
});

Deno.test("drbd: a file system that fsck can't repair, or that does not appear, is a failure", async () => {
  const server = new Played({ fsck: true });
  server.becomes({ role: "Primary" });
  for (const [status, why] of [[4, /fsck of .* status 4/], [1, /can't be mounted on \/data/]] as const) {
    server.does["fsck -p -t ext4 /dev/drbd0"] = () => ({ status });
    await assert.rejects(activate(server), why);
  }
});
