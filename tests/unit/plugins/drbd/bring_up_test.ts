/** Tests bringing a mirror up, and resuming its writes after the loss of the peer. */
import assert from "node:assert/strict";
import {
  bringUp,
  outdate,
  readReplicaState,
  resumeWrites,
  withoutReconnecting,
} from "../../../../plugins/mirror-disk/bring_up.ts";
import { DIRECTORY, FakeMirrorServer } from "./fake_server.ts";

Deno.test("drbd: a request to resume writes is for one loss of the peer, so it is tried only once", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary", suspended: "fencing", connection: "Connecting", peerDisk: "DUnknown" });
  server.handlers["drbdadm disconnect --force md"] = () => server.setState({ connection: "StandAlone" });
  await assert.rejects(resumeWrites(server.context()), { symptom: "command-failed", message: /drbdadm resume-io md/ });
  assert.deepEqual(server.commands, ["drbdadm disconnect --force md", "drbdadm resume-io md", "drbdadm connect md"]);
});

Deno.test("drbd: suspended writes are never resumed during a handshake", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary", suspended: "fencing", peerDisk: "DUnknown" });
  await resumeWrites(server.context());
  assert.deepEqual(server.commands, []);
  server.setState({ connection: "Connecting" });
  await assert.rejects(resumeWrites(server.context()), {
    symptom: "command-failed",
    message: /drbdadm disconnect --force md/,
  });
  assert.deepEqual(server.commands, ["drbdadm disconnect --force md"]);
});

Deno.test("drbd: disk options that the peer's handshake has overwritten are applied again", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary" });
  let pending = "drbdsetup-84 disk-options 0 --set-defaults --c-max-rate=100M\n";
  server.handlers["drbdadm --dry-run adjust md"] = () => ({ stdout: pending });
  await assert.rejects(bringUp(server.context()), { symptom: "command-failed" });
  server.commands.length = 0;
  server.handlers["drbdadm adjust md"] = () => void (server.commands.length === 2 && (pending = ""));
  await bringUp(server.context());
});

Deno.test("drbd: a changed option reaches the kernel while the mirror runs, and is tried until it does", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary", protocol: "A" });
  server.handlers["drbdadm --dry-run adjust md"] = () => ({
    stdout: server.state?.protocol === "C" ? "" : "drbdsetup net-options ipv4:10.0.0.1:7788 --protocol=C\n",
  });
  // It reports success, and the kernel keeps its protocol.
  await assert.rejects(bringUp(server.context()), { symptom: "command-failed", message: /drbdadm adjust md/ });
  assert.deepEqual((await readReplicaState(server.context())).together, []);
  server.handlers["drbdadm adjust md"] = () => server.setState({ protocol: "C" });
  await bringUp(server.context());
  assert.deepEqual((await readReplicaState(server.context())).together, ["server2"]);
  server.commands.length = 0;
  await bringUp(server.context());
  assert.deepEqual(server.commands, []);
});

Deno.test("drbd: a partition in use is not exchanged", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary" });
  server.handlers["drbdadm --dry-run adjust md"] = () => ({
    stdout: "drbdsetup detach 0\ndrbdsetup attach 0 /dev/vdc\n",
  });
  await assert.rejects(bringUp(server.context()), { symptom: "command-failed", message: /"md" .*partition/ });
  assert.deepEqual(server.commands, []);
});

Deno.test("drbd: only a complete replica that is neither in use nor connected is marked as outdated", async () => {
  const cases = [
    [{}, true],
    [{ disk: "Consistent" }, true],
    [{ disk: "Inconsistent" }, false],
    [{ role: "Primary" }, false],
    [{ connection: "Connected" }, false],
  ] as const;
  for (const [state, marked] of cases) {
    const server = new FakeMirrorServer();
    server.setState({ connection: "Connecting", ...state });
    server.handlers["drbdsetup outdate 0"] = () => server.setState({ disk: "Outdated" });
    await outdate(server.context());
    assert.equal(server.state?.disk === "Outdated", marked, JSON.stringify(state));
  }
});

Deno.test("drbd: it is no failure if a resynchronization begins while the replica is being marked as outdated", async () => {
  const server = new FakeMirrorServer();
  server.setState({ connection: "Connecting", disk: "Consistent" });
  server.handlers["drbdsetup outdate 0"] = () => server.setState({ connection: "Connected", disk: "Inconsistent" });
  await outdate(server.context());
  assert.deepEqual(server.commands, ["drbdsetup outdate 0"]);
});

Deno.test("drbd: a disk that self-fencing detached is reattached once its data is out of use", async () => {
  const server = new FakeMirrorServer();
  server.files.set(`${DIRECTORY}/leaving`, "");
  server.setState({ role: "Primary", disk: "Diskless" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "Consistent" });
  await bringUp(server.context());
  assert.deepEqual([server.commands, server.files.has(`${DIRECTORY}/leaving`)], [[], true]);
  server.setState({ role: "Secondary" });
  await bringUp(server.context());
  assert.deepEqual([server.commands, server.files.has(`${DIRECTORY}/leaving`)], [["drbdadm adjust md"], false]);
});

Deno.test("drbd: a resynchronization counts while the replicas are in sync, until the disk is attached again", async () => {
  const server = new FakeMirrorServer();
  const isResynced = async () => (await readReplicaState(server.context())).resynced ?? false;
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "UpToDate", connection: "Connected" });
  server.setState({});
  assert.equal(await isResynced(), false);
  server.files.set(`${DIRECTORY}/resynced`, "");
  server.setState({ connection: "StandAlone" });
  assert.equal(await isResynced(), false);
  await bringUp(server.context());
  assert.equal(await isResynced(), true);
  server.setState({ peerRole: "Primary" });
  assert.equal(await isResynced(), false);
  server.setState({ disk: "Diskless", peerRole: "Secondary" });
  await bringUp(server.context());
  assert.deepEqual((await readReplicaState(server.context())).together, ["server2"]);
  assert.equal(await isResynced(), false);
});

Deno.test("drbd: the disk is attached although the marker of a resynchronization can't be removed", async () => {
  const server = new FakeMirrorServer();
  server.files.set(`${DIRECTORY}/resynced`, "");
  server.handlers[`rm -f ${DIRECTORY}/resynced`] = () => ({ status: 1, stderr: "Read-only file system" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "UpToDate" });
  server.setState({ disk: "Diskless" });
  await bringUp(server.context());
  assert.deepEqual([server.state?.disk, server.files.has(`${DIRECTORY}/resynced`)], ["UpToDate", true]);
});

Deno.test("drbd: a failed disk and diverged replicas wait for an operator, and a foreign resource file is kept", async () => {
  for (const mark of ["disk-failed", "two-histories"]) {
    const server = new FakeMirrorServer();
    server.setState({ connection: "StandAlone" });
    server.files.set(`${DIRECTORY}/${mark}`, "");
    await bringUp(server.context());
    assert.deepEqual(server.commands, [], mark);
    assert.match(server.files.get("/etc/drbd.d/baton-md.res")!, /^ {2}disk \{[^}]*fencing/m);
    assert.ok(server.files.has(`${DIRECTORY}/handler`) && server.files.has(`${DIRECTORY}/remove`));
    server.files.set("/etc/drbd.d/baton-md.res", "resource md {}");
    await assert.rejects(bringUp(server.context()), { symptom: "file-unusable", message: /baton-md\.res exists/ });
  }
});

Deno.test("drbd: in asynchronous mode the replicas count as identical only while neither is in use", async () => {
  for (const [state, together] of [[{}, 1], [{ role: "Primary" }, 0], [{ peerRole: "Primary" }, 0]] as const) {
    const server = new FakeMirrorServer({ mode: "async" });
    server.setState(state);
    assert.equal((await readReplicaState(server.context())).together.length, together);
  }
});

Deno.test("drbd: a connection that was dropped on purpose is restored only afterwards", async () => {
  const server = new FakeMirrorServer();
  server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ connection: "Connecting" });
  await withoutReconnecting(server.context(), () => bringUp(server.context()));
  assert.equal(server.state?.connection, "StandAlone");
  await bringUp(server.context());
  assert.equal(server.state?.connection, "Connecting");
});

Deno.test("drbd: a disk is attached once, also if the agent and a command bring the mirror up together", async () => {
  const server = new FakeMirrorServer();
  server.setState({ disk: "Attaching", connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "UpToDate", connection: "Connecting" });
  await bringUp(server.context());
  assert.deepEqual(server.commands, []);
  server.setState({ disk: "Diskless" });
  await Promise.all([bringUp(server.context()), bringUp(server.context())]);
  assert.deepEqual(server.commands, ["drbdadm adjust md"]);
});

Deno.test("drbd: a change that interrupts the replication first drops the connection by force", async () => {
  const addresses = "ipv4:10.0.0.1:7788 ipv4:10.0.0.2:7788";
  const cases = [
    [`drbdsetup-84 disconnect ${addresses}`, `drbdsetup disconnect ${addresses} --force`],
    [`drbdsetup disconnect md 1\ndrbdsetup del-path md 1 ${addresses}`, "drbdsetup disconnect md 1 --force"],
    [
      String.raw`drbdsetup-84 disconnect ipv6:\[::1\]:1 ipv6:\[::2\]:1`,
      "drbdsetup disconnect ipv6:[::1]:1 ipv6:[::2]:1 --force",
    ],
    ["drbdsetup detach 0", "drbdadm disconnect --force md"],
  ];
  for (const [changes, forced] of cases) {
    const server = new FakeMirrorServer();
    server.handlers["drbdadm --dry-run adjust md"] = () => ({ stdout: server.commands.length === 0 ? changes : "" });
    server.handlers[forced] = () => server.setState({ connection: "StandAlone" });
    server.handlers["drbdadm adjust md"] = () => server.setState({ connection: "Connecting" });
    await bringUp(server.context());
    assert.deepEqual(server.commands, [forced, "drbdadm adjust md"]);
  }
});

Deno.test("drbd: a timeout of drbdadm is reported, without the arguments of its program", async () => {
  const server = new FakeMirrorServer();
  server.setState({ connection: "StandAlone" });
  server.handlers["drbdadm adjust md"] = () => ({
    status: 20,
    stderr: "Command 'drbdsetup new-peer md 1 --shared-secret=0123' did not terminate within 5 seconds\n",
  });
  await assert.rejects(bringUp(server.context()), /'drbdsetup new-peer' did not terminate within 5 seconds/);
});

Deno.test("drbd: reconnecting a mirror in use never attaches a disk that was just detached", async () => {
  const server = new FakeMirrorServer();
  server.setState({ role: "Primary" });
  await bringUp(server.context());
  server.commands.length = 0;
  server.setState({ connection: "StandAlone" });
  // Self-fencing detaches the disk after the state was read.
  server.handlers["drbdadm adjust md"] = () => server.setState({ disk: "UpToDate", connection: "Connecting" });
  server.handlers["drbdadm connect md"] = () => server.setState({ disk: "Diskless", connection: "Connecting" });
  await bringUp(server.context());
  assert.deepEqual(server.commands, ["drbdadm connect md"]);
});

Deno.test("drbd: the settings are applied again after another program has replaced the resource file", async () => {
  const server = new FakeMirrorServer();
  await bringUp(server.context());
  const path = "/etc/drbd.d/baton-md.res";
  server.files.set(path, server.files.get(path).replace("suspend-io", "io-error"));
  await bringUp(server.context());
  assert.deepEqual(server.commands, ["drbdadm adjust md", "drbdadm adjust md"]);
});
