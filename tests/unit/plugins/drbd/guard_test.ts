import assert from "node:assert/strict";
import { readReplicaState } from "../../../../plugins/mirror-disk/bring_up.ts";
import { MIRROR_TASKS } from "../../../../plugins/mirror-disk/tasks.ts";
import { DIRECTORY, FakeMirrorServer } from "./fake_server.ts";

const USED = "8f3a11c2d4e5f600";
const NEW = "0000000000000004";
const known = () => Promise.resolve(true);

function superblock(version, generation, id = "0123456789abcdef") {
  const ids = version === 8 ? `${id}${"00".repeat(8)}` : `${"00".repeat(8)}${id}`;
  const magic = version === 8 ? "8374026b" : "8374026d";
  return `${"00".repeat(8)}${generation}${"00".repeat(24)}${ids}00000000${magic}${"00".repeat(32)}`;
}

function stopped(disk, options = {}) {
  const server = new FakeMirrorServer(options);
  server.state = undefined;
  Object.assign(server.disk, disk);
  return server;
}

async function refuses(server, consent, why) {
  await assert.rejects(async () => await MIRROR_TASKS.create.will(server.context(), consent), why);
  await assert.rejects(MIRROR_TASKS.create.run(server.context(), consent), why);
  assert.deepEqual(server.commands, [], "nothing was done to the disk");
}

Deno.test("guard: a used replica of either format is kept, without any marker file, unless the voters and the operator agree", async () => {
  for (const version of [8, 9]) {
    const server = stopped({ superblock: superblock(version, USED) });
    await refuses(server, {}, new RegExp(`mirror replica.* DRBD ${version}`));
    await refuses(server, { overwrite: true }, /only copy .*latest writes/);
    await refuses(server, { peerHasAllWrites: known }, /already contains a mirror replica/);
    await refuses(
      server,
      { keepData: true, overwrite: true, peerHasAllWrites: known },
      /already contains a mirror replica/,
    );
    assert.match(
      await MIRROR_TASKS.create.will(server.context(), { overwrite: true, peerHasAllWrites: known }),
      /WILL BE LOST/,
    );
  }
});

Deno.test("guard: a foreign disk is named, and one in use or unreadable is never overwritten", async () => {
  await refuses(
    stopped({ signatures: "gpt\ngpt\nPMBR\n" }),
    {},
    /\/dev\/vdb \(server1, 0 MiB, gpt and PMBR\) contains data/,
  );
  await refuses(stopped({ tree: "vdb disk \nvdb1 part /srv\n" }), { overwrite: true }, /mounted on \/srv/);
  await refuses(stopped({ tree: "vdb disk \nvg-a lvm \n" }), { overwrite: true }, /used by vg-a \(lvm\)/);
  await refuses(stopped({ superblock: "" }), { overwrite: true }, /the content of \/dev\/vdb can't be determined/);
});

Deno.test("guard: --keep-data needs a file system whose end is known, and names the clusterPartition as lost", async () => {
  const keepData = true;
  await refuses(stopped({}), { keepData }, /has no ext4 file system to keep/);
  await refuses(
    stopped({ signatures: "btrfs" }, { fileSystem: "btrfs" }),
    { keepData },
    /can't determine where a btrfs file system ends/,
  );
  await refuses(
    stopped({ signatures: "ext4" }, { clusterPartition: "/dev/vdc" }),
    { keepData },
    /vdc .* contains data/,
  );
});

Deno.test("guard: two incomplete replicas get no file system if the local one has had data", async () => {
  const server = new FakeMirrorServer();
  server.setState({ disk: "Inconsistent", peerDisk: "Inconsistent" });
  server.disk.superblock = superblock(9, USED);
  await assert.rejects(MIRROR_TASKS.create.run(server.context()), /possibly an incomplete replica/);
  assert.deepEqual(server.commands, []);
});

Deno.test("identity: a replica of 0.1.0 keeps its id, and a running agent sees the new id after each create", async () => {
  const server = new FakeMirrorServer();
  server.disk.superblock = superblock(8, USED);
  assert.equal((await readReplicaState(server.context())).volume, "server1");
  for (const [version, id] of [[8, "ba70ba0000000001"], [9, "ba70ba0000000002"]]) {
    server.disk.superblock = superblock(version, NEW, id);
    server.files.set(`${DIRECTORY}/created`, id);
    assert.equal((await readReplicaState(server.context())).volume, `${id} server1`);
  }
});
