/** A mirror on Windows, with the states of the real DRBD and the volumes that the documentation of WinDRBD describes. */
import assert from "node:assert/strict";
import { uncutStopMs } from "../../../../core/cluster/stopping/stop_budget.ts";
import { groupTiming } from "../../../../core/cluster/timing.ts";
import { loadConfig } from "../../../../core/config/load.ts";
import { mirrorHome } from "../../../../core/features/mirror/context.ts";
import { DEMOTE_TIMEOUT_MS } from "../../../../plugins/mirror-disk/windows/demote.ts";
import { exampleLoader, examplePath, readExample } from "../../config/examples.ts";
import { Fault, FAULT_CODES } from "../../../../core/base/fault.ts";
import type { Mount, Volumes } from "../../../../core/os/volumes.ts";
import { activateContext } from "../../../../core/plugin/context.ts";
import { readReplicaState, writeFiles } from "../../../../plugins/mirror-disk/bring_up.ts";
import { guardOverwrite } from "../../../../plugins/mirror-disk/overwrite_guard.ts";
import { optionProblems } from "../../../../plugins/mirror-disk/options.ts";
import { mirrorPreflight } from "../../../../plugins/mirror-disk/resource.ts";
import { promote } from "../../../../plugins/mirror-disk/promote.ts";
import type { MirrorContext } from "../../../../plugins/mirror-disk/system.ts";
import { handlerIn } from "../../../../plugins/mirror-disk/windows/batch.ts";
import { WINDOWS } from "../../../../plugins/mirror-disk/windows/mod.ts";
import { FakeMirrorServer } from "./fake_server.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

const GUID = "0b098289-8295-11e7-bddb-0800274272c4";
const WRITTEN = { dataPartition: GUID, mountPoint: "D:", fileSystem: "ntfs", device: "/dev/drbd3" };
const DIRECTORY = "C:\\ProgramData\\baton\\mirrors\\md";

/** Returns a fake Windows server. Its disk appears at the second poll, with a drive letter that Windows has chosen. */
function windows(more = {}, helper = "running", fsType = "") {
  const server = new FakeMirrorServer({ ...WRITTEN, ...more });
  server.handlers["drbdadm --version"] = () => ({ stdout: "DRBDADM_VERSION=9.27.0\nWINDRBD_VERSION=windrbd-1.1.10\n" });
  server.handlers["drbdadm primary md"] = () => server.setState({ role: "Primary" });
  let [polls, paths] = [0, ["E:\\"]];
  const did = (text: string, now = paths) => Promise.resolve(void (server.commands.push(text), paths = now));
  const volumes: Partial<Volumes> = {
    find(name) {
      if (name === GUID) {
        return Promise.resolve({ name: "below", number: "1:1", serial: "vol0a_00000001.", sizeKiB: 9, fsType });
      }
      if (name === "DISK=WinDRBD3" && polls++ > 0) return Promise.resolve({ name: "data", number: "2:2" });
      return Promise.reject(new Fault(FAULT_CODES.fileSystem, "absent", { symptom: "not-on-server" }));
    },
    mountsOf: () => Promise.resolve(paths.map((path) => ({ path }) as Mount)),
    mount: ({ device, path }) => did(`mount ${device} ${path}`, path === "C:" ? [] : [`${path.toLowerCase()}\\`]),
    repair: ({ name }) => did(`repair ${name}`),
    format: (disk, type) => did(`format ${disk} ${type}`),
  };
  const os = { name: "windows", volumes, hostname: () => "WIN-1", serviceState: () => Promise.resolve(helper) };
  const fake = server.context();
  return {
    server,
    context: { ...fake, os, mirror: { ...fake.mirror, folder: DIRECTORY } } as unknown as MirrorContext,
  };
}

Deno.test("windrbd: its resource file is in the installation directory, and calls a batch file", async () => {
  const { server, context } = windows();
  server.handlers["reg.exe query HKLM\\System\\CurrentControlSet\\Services\\WinDRBD /v WinDRBDRoot"] = () => ({
    stdout: "    WinDRBDRoot    REG_SZ    /cygdrive/e/win drbd\n",
  });
  const text = await writeFiles(context);
  assert.equal(server.files.get("e:\\win drbd\\etc\\drbd.d\\baton-md.res"), text);
  assert.ok(text.includes(String.raw`fence-peer "C:\\ProgramData\\baton\\mirrors\\md\\handler.cmd fence-peer 10";`));
  assert.match(text, new RegExp(`on WIN-1 {\\s+node-id 0;\\s+device minor 3;\\s+disk "${GUID}";`));
  assert.match(server.files.get(`${DIRECTORY}/handler.cmd`)!, /"__windrbd" "C:.*md" %1 %2\r\n.*==204 exit 4\r\n/);
  assert.match(server.files.get(`${DIRECTORY}/remove.cmd`)!, /"remove" "e:.*\.res"/);
  assert.match(server.commands.splice(0).at(-1)!, /adopt-marks$/);
  await writeFiles(context);
  assert.deepEqual(server.commands, []);
  assert.equal((await readReplicaState(context)).volume, "vol0a below");
  assert.throws(() => handlerIn("C:\\a & b"), /state directory .*`state`/);
  await assert.rejects(WINDOWS.install(new FakeMirrorServer().context()), /WinDRBD is not installed/);
});

Deno.test("windrbd: the volume gets its own drive letter once its disk has appeared", async () => {
  const { server, context } = windows({ fsck: true });
  for (const epoch of [1, 2]) await promote(activateContext(context, "start", epoch));
  await WINDOWS.format(context);
  assert.deepEqual(server.commands, [
    "drbdadm primary md",
    "repair data",
    "mount data D:",
    "format DISK=WinDRBD3 ntfs",
  ]);
  assert.equal(server.files.get(`${DIRECTORY}/volume`), "data");
  assert.deepEqual(JSON.parse(WINDOWS.demoteCommand(context, "emergency-stop").at(-1)!), {
    minor: 3,
    mountPoint: "D:",
    patienceMs: 200,
    closingMs: 2_000,
    emergency: true,
  });
  const taken = windows({ mountPoint: "C:" }).context;
  assert.equal(await WINDOWS.mountedAt(taken), undefined);
  await assert.rejects(WINDOWS.mount(taken), /can't be mounted on C:/);
});

Deno.test("windrbd: check names what is missing, and says that it was never run", async (t) => {
  const found = async (context: MirrorContext) =>
    (await mirrorPreflight(context as never)).map(({ message }) => message).join("\n");
  await wording(t, await found(windows().context));
  const lacking = { ...windows({ clusterPartition: "F:" }, "stopped").context, name: "aux" };
  await wording(t, await found(lacking));
  const problems = (more: object) => optionProblems(windows(more).context.options).join();
  assert.equal(problems({}), "");
  assert.match(
    problems({ mountPoint: "/data", fileSystem: "ext4", mountOptions: "ro" }),
    /mountPoint is not.*ntfs.*mountOptions/,
  );
  assert.match(problems({ dataPartition: "/dev/vdb" }), /a Linux path, but mountPoint is not$/);
  assert.match(problems({ dataPartition: "D:", mountPoint: "D:\\data" }), /another drive/);
  assert.equal(problems({ dataPartition: "D:" }), "");
});

Deno.test("windrbd: its file asks for no algorithm that the driver lacks", async () => {
  assert.doesNotMatch(await writeFiles(windows().context), /cram-hmac-alg|shared-secret/);
});

Deno.test("windrbd: create refuses a partition with a file system, and can't keep it", async () => {
  const { server, context } = windows({}, "running", "NTFS");
  server.handlers["drbdadm dump-md md/0"] = () => ({ status: 255, stderr: "No valid meta data found" });
  for (const consent of [{}, { overwrite: true }]) {
    await assert.rejects(guardOverwrite(context, consent), {
      message: /ntfs\) contains a file system/,
      remedy: /delete the partition/,
    });
  }
  await assert.rejects(guardOverwrite(context, { keepData: true }), /--keep-data on Windows/);
});

Deno.test("windrbd: as in the EXPRESSCLUSTER guide, the data partition gives its drive letter to the mirror", async () => {
  const { server, context } = windows({ dataPartition: "D:" });
  const { volumes } = context.os;
  const [find, mountsOf] = [volumes.find, volumes.mountsOf];
  let hasLetter = true;
  server.handlers["mountvol.exe D: /D"] = () => (hasLetter = false, {});
  volumes.find = (name, signal) =>
    name === GUID || (name === "D:" && hasLetter)
      ? Promise.resolve({ name: `\\\\?\\Volume{${GUID}}\\`, number: "1:1" })
      : find(name, signal);
  volumes.mountsOf = (volume, signal) =>
    volume.number === "1:1" ? Promise.resolve(hasLetter ? [{ path: "D:\\" }] : []) : mountsOf(volume, signal);
  const stat = context.files.stat;
  context.files.stat = (path) => path === DIRECTORY ? Promise.resolve({ kind: "folder" }) : stat(path);
  const before = await writeFiles(context);
  assert.match(before, new RegExp(`on WIN-1 \\{[^}]*disk "${GUID}"`));
  await promote(activateContext(context, "start", 1));
  assert.deepEqual(server.commands.filter((line) => line.startsWith("mount")), ["mountvol.exe D: /D", "mount data D:"]);
  assert.equal(await writeFiles(context), before);
});

Deno.test("windrbd: writes wait for a lost disk only in the versions that can fail them afterwards", async () => {
  for (const [code, policy] of [["0x090020", "io-error"], ["0x090117", "suspend-io"]]) {
    const { server, context } = windows();
    const stdout = `DRBD_KERNEL_VERSION_CODE=${code}\nDRBDADM_VERSION_CODE=0x091b00\nWINDRBD_VERSION=windrbd-1\n`;
    server.handlers["drbdadm --version"] = () => ({ stdout });
    assert.ok((await writeFiles(context)).includes(`on-no-data-accessible ${policy};`));
  }
});

async function warnings(context: MirrorContext, pattern: RegExp) {
  const findings = await mirrorPreflight(context as never);
  assert.ok(findings.every(({ status }) => status !== "error"));
  return findings.filter(({ message }) => pattern.test(message));
}

Deno.test("windrbd: a version before 1.1.10 gets a warning, and is still used", async () => {
  const versions = { "1.0.2": 1, "1.1.4": 1, "1.1.9-signed": 1, "1.1.10": 0, "1.1.22-signed": 0, "1.2.0-rc1": 0 };
  for (const [version, count] of Object.entries(versions)) {
    const { server, context } = windows();
    server.handlers["drbdadm --version"] = () => ({ stdout: `WINDRBD_VERSION=windrbd-${version}\r\n` });
    assert.equal((await warnings(context, /too old/)).length, count, version);
    await WINDOWS.install(context);
  }
});

Deno.test("windrbd: only enough stop time ends the warning about the ejection, and the remedy gives that", async () => {
  const examine = async (text: string) => {
    const config = await loadConfig(examplePath("guide-vip.yaml"), { plugins: exampleLoader, text });
    const [group] = config.groups, { context } = windows();
    const { timing, stopTimeMs } = mirrorHome(config, () => new Uint8Array(32), group, group.resources[0]);
    const [warning] = await warnings({ ...context, mirror: { ...context.mirror, timing, stopTimeMs } }, /eject/);
    return { warning, stopMs: uncutStopMs(groupTiming(config, group), config.emergencyStop) };
  };
  for (const name of ["guide-vip.yaml", "guide-eip.yaml", "recipes/sql-server.yaml"]) {
    const text = await readExample(name), setting = /stopTime: \w+/;
    assert.equal((await examine(text)).warning, undefined, name);
    const without = text.replace(setting, "");
    for (const short of [without, without.replace("standard\n", "relaxed\n"), text.replace(setting, "stopTime: 30s")]) {
      const { warning } = await examine(short);
      const after = await examine(text.replace(setting, setting.exec(warning.remedy)![0]));
      assert.equal(after.warning, undefined);
      assert.ok(after.stopMs > DEMOTE_TIMEOUT_MS && DEMOTE_TIMEOUT_MS > 40_000);
    }
  }
});
