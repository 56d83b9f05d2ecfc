/** Tests against the recorded output of real DRBD 9, of which Debian has no package. */
import assert from "node:assert/strict";
import { bringUp, outdate, readReplicaState, writeFiles } from "../../../../plugins/mirror-disk/bring_up.ts";
import monitor from "../../../../plugins/mirror-disk/monitor.ts";
import { promote } from "../../../../plugins/mirror-disk/promote.ts";
import { stuckMs } from "../../../../plugins/mirror-disk/stuck_writes.ts";
import { DIRECTORY, FakeMirrorServer } from "./fake_server.ts";

const transcript = (name) => Deno.readTextFileSync(new URL(`drbd9/${name}.txt`, import.meta.url));
const statesIn = (name) => transcript(name).match(/^exists resource [^]*?^exists -\n/gm);
const outputOf = (name, command) => transcript(name).split(`# ${command}\n`)[1].split("[exit ")[0];

const TWO_VOLUMES = { dataPartition: ["/dev/vdb", "/dev/vdc"], mountPoint: ["/data", "/log"] };

function serverIn(events, options = {}) {
  const server = new FakeMirrorServer(options);
  server.version = "9.3.3";
  server.events = events;
  server.handlers["drbdsetup show md"] = () => ({ stdout: outputOf("in_sync", "drbdsetup show md") });
  return server;
}

Deno.test("drbd 9: the replicas are together only if the kernel shows a synchronous connection", async () => {
  const server = serverIn(statesIn("in_sync")[0]);
  assert.deepEqual((await readReplicaState(server.context())).together, ["server2"]);
  for (const result of [{ status: 20 }, { stdout: outputOf("version_and_new", "drbdsetup show md") }]) {
    server.handlers["drbdsetup show md"] = () => result;
    assert.deepEqual((await readReplicaState(server.context())).together, []);
  }
});

Deno.test("drbd 9: an upgrade changes the policy without a disconnection, after the script is in place", async () => {
  const server = serverIn(statesIn("in_sync")[0]);
  const change = "drbdsetup resource-options md --set-defaults --on-suspended-primary-outdated=disconnect ";
  server.handlers["drbdadm --dry-run adjust md"] = () => ({ stdout: server.commands.length === 0 ? change : "" });
  const context = server.context();
  const write = (path, text) =>
    path.endsWith("/abandon") ? Promise.reject(new Error("full")) : context.files.write(path, text);
  await assert.rejects(bringUp({ ...context, files: { ...context.files, write } }), /full/);
  assert.deepEqual([server.commands, server.files.has("/etc/drbd.d/baton-md.res")], [[], false]);
  await bringUp(context);
  assert.deepEqual([server.commands, server.files.has(`${DIRECTORY}/abandon`)], [["drbdadm adjust md"], true]);
});

Deno.test("drbd 9: a suspended primary may not demote itself, in the versions that have that setting", async () => {
  const recent = outputOf("version_and_new", "drbdadm --version");
  for (const stdout of [recent, recent.replace("0x090303", "0x090020"), recent.replace("0x092200", "0x091400")]) {
    const server = serverIn("");
    server.handlers["drbdadm --version"] = () => ({ stdout });
    assert.equal((await writeFiles(server.context())).includes("primary-outdated disconnect;"), stdout === recent);
  }
});

Deno.test("drbd 9: writes are abandoned if they wait for a lost disk, but not if they wait for the voters", async () => {
  const states = statesIn("disk_failure");
  for (const [events, isAbandoned] of [[states[0], false], [states.at(-1), true]]) {
    const server = serverIn(events);
    await bringUp(server.context());
    assert.equal(server.commands.some((command) => command.endsWith(" abandon")), isAbandoned);
    assert.equal((await readReplicaState(server.context())).frozen, !isAbandoned);
  }
});

Deno.test("drbd 9: each volume is marked as outdated by its minor number", async () => {
  const apart = statesIn("two_volumes")[0].replace("Primary", "Secondary").replace("Connected", "Connecting");
  const server = serverIn(apart, TWO_VOLUMES);
  server.handlers["drbdsetup outdate 0"] = () => void (server.events = statesIn("outdate")[0]);
  await outdate(server.context());
  assert.deepEqual(server.commands, ["drbdsetup outdate 1", "drbdsetup outdate 0"]);
});

Deno.test("drbd 9: the monitor reports the peer's node id, and a write that is stuck but not suspended", async () => {
  const [held] = statesIn("held_write_is_acknowledged");
  const cases = [[statesIn("in_sync")[0], undefined], [held, "one-copy"], [
    held.replace("fencing", "no"),
    "write-stuck",
  ]];
  for (const [events, expected] of cases) {
    const context = { ...serverIn(events).context(), options: { mirror: "md" } };
    for (const agoMs of [61_000, 41_000, 21_000]) stuckMs(context.memory, 0, events, performance.now() - agoMs);
    const { symptom, measurements } = await monitor.check(context);
    assert.deepEqual([symptom, measurements.peerNodeId], [expected, 1]);
  }
  const memory = new Map();
  const busy = (at) => held.replace("fencing", "no").replace(/written:\d+/, `written:${at}`);
  assert.deepEqual([0, 1_000].map((at) => stuckMs(memory, 0, busy(at), at)), [0, 0]);
});

Deno.test("drbd 9: after a forced demotion, the resource goes down before its disk is attached", async () => {
  const server = serverIn(statesIn("disk_failure")[1]);
  const changes = "drbdsetup resource-options md --set-defaults\ndrbdsetup attach 0 /dev/vdb /dev/vdb internal";
  server.handlers["drbdadm --dry-run adjust md"] = () => ({ stdout: server.commands.length === 0 ? changes : "" });
  server.handlers["drbdadm adjust md"] = () => void (server.events = statesIn("outdate")[0]);
  await bringUp(server.context());
  assert.deepEqual(server.commands, ["drbdadm down md", "drbdadm adjust md"]);
});

Deno.test("drbd 9: a promotion empties the activity log first, and then makes a request to a raw device", async () => {
  const [primary] = statesIn("in_sync");
  const server = serverIn(primary.replace("Primary", "Secondary"), { fileSystem: "none" });
  server.handlers["drbdadm primary md"] = () => void (server.events = primary);
  await promote(server.context());
  assert.deepEqual(server.commands, [
    "drbdsetup disk-options 0 --al-extents=1231",
    "drbdsetup disk-options 0 --al-extents=1237",
    "drbdadm primary md",
    "dd if=/dev/drbd0 of=/dev/null bs=4096 count=1 iflag=direct",
  ]);
});
