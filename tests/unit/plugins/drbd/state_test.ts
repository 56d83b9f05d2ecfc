/** Tests the parsing and evaluation of output that DRBD 8.4 produced on real kernels. */
import assert from "node:assert/strict";
import { isNew } from "../../../../plugins/mirror-disk/create.ts";
import { assessMirror } from "../../../../plugins/mirror-disk/health.ts";
import { isInSync, parseState } from "../../../../plugins/mirror-disk/state.ts";

/** The output of `drbdsetup events2 --now --statistics` for these states. */
function eventsOutput(
  { role = "Primary", suspended = "no", disk = "UpToDate", connection = "Connected", replication = "Established" },
  { peerRole = "Secondary", peerDisk = "UpToDate", differing = 0, paused = "no" } = {},
): string {
  return `exists resource name:md role:${role} suspended:${suspended} write-ordering:flush
exists connection name:md peer-node-id:0 conn-name:peer connection:${connection} role:${peerRole} congested:no
exists device name:md volume:0 minor:0 disk:${disk} size:131032 read:374 written:143749 al-writes:12 bm-writes:0 upper-pending:1 lower-pending:0 al-suspended:no blocked:no
exists peer-device name:md peer-node-id:0 conn-name:peer volume:0 replication:${replication} peer-disk:${peerDisk} resync-suspended:${paused} received:0 sent:339 out-of-sync:${differing} pending:1 unacked:0
exists -
`;
}

function verdictText(...parts: Parameters<typeof eventsOutput>): string {
  const state = parseState(eventsOutput(...parts));
  const { status, own, other, remainingKiB } = assessMirror(state);
  return `${status}, ${own}/${other}, ${remainingKiB} KiB, ${isInSync(state!) ? "together" : "apart"}`;
}

Deno.test("drbd: a state is described in the terms and colours of the EXPRESSCLUSTER guide", () => {
  const alone = { peerRole: "Unknown", peerDisk: "DUnknown" };
  assert.equal(verdictText({}), "normal, green/green, 0 KiB, together");
  assert.equal(
    verdictText({ replication: "SyncSource" }, { peerDisk: "Inconsistent", differing: 130_524 }),
    "recovering, green/yellow, 130524 KiB, apart",
  );
  assert.equal(
    verdictText({ role: "Secondary", disk: "Inconsistent", replication: "PausedSyncT" }, {
      differing: 99,
      paused: "user",
    }),
    "suspended, yellow/green, 99 KiB, apart",
  );
  assert.equal(
    verdictText({ connection: "Connecting", replication: "Off" }, alone),
    "abnormal, green/gray, 0 KiB, apart",
  );
  assert.equal(
    verdictText({ connection: "Connecting", replication: "Off", suspended: "fencing" }, alone),
    "abnormal, green/gray, 0 KiB, apart",
  );
  assert.equal(
    verdictText({ role: "Secondary", disk: "Outdated", connection: "Connecting", replication: "Off" }, alone),
    "abnormal, red/gray, 0 KiB, apart",
  );
  assert.equal(
    verdictText({ role: "Secondary", disk: "Consistent", connection: "Connecting", replication: "Off" }, alone),
    "unknown, gray/gray, 0 KiB, apart",
  );
  assert.equal(verdictText({ disk: "Diskless" }), "abnormal, red/green, 0 KiB, apart");
  // A verification has found differences, so the other replica can't be trusted until it is resynchronized.
  assert.equal(verdictText({}, { differing: 8 }), "abnormal, green/green, 8 KiB, apart");
});

Deno.test("drbd: a mirror that is not running has no state, and a standalone one has no peer name", () => {
  assert.equal(parseState("exists -\n"), undefined);
  assert.equal(assessMirror(undefined).status, "not constructed");
  const state = parseState(`exists resource name:md role:Secondary suspended:no
exists connection name:md peer-node-id:0 connection:StandAlone role:Unknown
exists device name:md volume:0 minor:0 disk:Diskless
exists peer-device name:md peer-node-id:0 volume:0 replication:Off peer-disk:DUnknown resync-suspended:no
exists -
`)!;
  assert.deepEqual([state.disk, state.peer.connection, state.sizeKiB], ["Diskless", "StandAlone", 0]);
  assert.equal(assessMirror({ ...state, disk: "UpToDate" }, true).status, "abnormal");
});

Deno.test("drbd: version 9 suspends writes for several reasons", () => {
  const state = parseState(eventsOutput({ suspended: "fencing,quorum" }))!;
  assert.deepEqual(state.suspended, ["fencing", "quorum"]);
  assert.equal(isInSync(state), false);
});

Deno.test("drbd: a mirror is new only if both replicas are connected and were never used", () => {
  const made = { role: "Secondary", disk: "Inconsistent", replication: "Established" };
  const isNewHere = (...parts: Parameters<typeof eventsOutput>) => isNew(parseState(eventsOutput(...parts))!);
  assert.ok(isNewHere(made, { peerDisk: "Inconsistent" }));
  assert.ok(!isNewHere(made, { peerDisk: "Inconsistent", peerRole: "Primary" }));
  assert.ok(!isNewHere({ ...made, role: "Primary" }, { peerDisk: "Inconsistent" }));
  assert.ok(!isNewHere(made, { peerDisk: "UpToDate" }));
  assert.ok(!isNewHere({ ...made, connection: "Connecting" }, { peerDisk: "Inconsistent" }));
});
