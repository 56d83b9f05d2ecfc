/** Tests a mirror of several volumes. The mirror lab runs two volumes on real kernels. */
import assert from "node:assert/strict";
import { readReplicaState, volumeIdentityOf } from "../../../../plugins/mirror-disk/bring_up.ts";
import { isNew } from "../../../../plugins/mirror-disk/create.ts";
import { guardOverwrite } from "../../../../plugins/mirror-disk/overwrite_guard.ts";
import { optionProblems } from "../../../../plugins/mirror-disk/options.ts";
import { isInSync, isResyncing, parseState } from "../../../../plugins/mirror-disk/state.ts";
import { FakeMirrorServer } from "./fake_server.ts";

const TWO = { dataPartition: ["/dev/vdb", "/dev/vdc"], mountPoint: ["/data", "/data/log"] };
const HEALTHY = ["UpToDate", "Established", "UpToDate", 0];

function stateOf(...volumes) {
  const lines = volumes.flatMap(([disk, replication, peer, differing], at) => [
    `exists device name:md volume:${at} minor:${at} disk:${disk} size:100`,
    `exists peer-device name:md volume:${at} replication:${replication} peer-disk:${peer} out-of-sync:${differing}`,
  ]);
  const head = ["exists resource name:md role:Secondary", "exists connection connection:Connected role:Secondary"];
  return parseState([...head, ...lines].join("\n"));
}

Deno.test("volumes: a replica is as good as its worst volume, in any position", () => {
  assert.ok(isInSync(stateOf(HEALTHY, HEALTHY)));
  const bad = [
    [["Diskless", "Established", "UpToDate", 0], "Diskless"],
    [["Inconsistent", "SyncTarget", "UpToDate", 8], "Inconsistent"],
    [["UpToDate", "SyncSource", "Inconsistent", 8], "UpToDate"],
    [["UpToDate", "Established", "UpToDate", 8], "UpToDate"],
    [["UpToDate", "Off", "DUnknown", 0], "UpToDate"],
    [["Outdated", "WFBitMapT", "UpToDate", 0], "Inconsistent"],
  ];
  for (const [volume, disk] of bad) {
    for (const state of [stateOf(HEALTHY, volume), stateOf(volume, HEALTHY)]) {
      assert.deepEqual([state.disk, isInSync(state), state.sizeKiB], [disk, false, 200]);
      assert.equal(isResyncing(state), /Sync|WF/.test(volume[1]));
    }
  }
});

Deno.test("volumes: a replica with one complete volume is not new, and one of which DRBD has only some volumes is unknown", async () => {
  const blank = ["Inconsistent", "Established", "Inconsistent", 0];
  assert.deepEqual([isNew(stateOf(blank, blank)), isNew(stateOf(blank, HEALTHY))], [true, false]);
  assert.equal((await readReplicaState(new FakeMirrorServer(TWO).context())).state, "unknown");
});

/** A server whose programs give `answer` for its last partition. */
function withLast(written, program, answer) {
  const { exec: run, ...context } = new FakeMirrorServer(written).context();
  const isAsked = (command) => command[0] === program && command.at(-1) === written.dataPartition.at(-1);
  const others = (command) => command.includes("SERIAL,PARTUUID") ? { stdout: command.at(-1).repeat(9) } : {};
  return {
    ...context,
    exec: async (command) => ({ ...await run(command), ...isAsked(command) ? answer : others(command) }),
  };
}

Deno.test("volumes: the guard checks all of them, and each is part of the replica's id", async () => {
  await assert.rejects(
    guardOverwrite(withLast(TWO, "wipefs", { stdout: "xfs\n" }), {}),
    /\/dev\/vdc .*xfs\) contains data/,
  );
  const letters = [..."bcdefghi"];
  const eight = { dataPartition: letters.map((one) => `/dev/vd${one}`), mountPoint: letters.map((one) => `/${one}`) };
  const [before, after] = await Promise.all(
    ["old", "new"].map((stdout) => volumeIdentityOf(withLast(eight, "lsblk", { stdout }))),
  );
  assert.notEqual(before, after);
  assert.equal(after.length, 200);
});

Deno.test("volumes: lists that don't fit each other are named", () => {
  const problems = (more) => optionProblems(new FakeMirrorServer({ ...TWO, ...more }).context().options).join("; ");
  assert.equal(problems({}), "");
  assert.match(problems({ mountPoint: "/data" }), /^mountPoint .*dataPartition.* 2/);
  assert.match(problems({ clusterPartition: "/dev/vdd" }), /^clusterPartition needs one value/);
  assert.match(problems({ mountPoint: ["/data/log", "/data"] }), /\/data would hide \/data\/log; list \/data first/);
  assert.match(problems({ device: ["/dev/drbd1", "/dev/drbd1"] }), /two volumes use \/dev\/drbd1/);
  assert.match(problems({ dataPartition: Array(9).fill("/dev/a") }), /can have at most 8 volumes, not 9/);
});
