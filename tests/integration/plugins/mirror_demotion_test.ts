/**
 * When the script that demotes a mirror discards pending writes. The script is real, but the programs that it runs and
 * the kernel's files are fakes.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import { MIRROR_DISK_OPTIONS, type MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { demoteCommand, killUsers } from "../../../plugins/mirror-disk/linux/demote.ts";
import { SHUTDOWN_SCRIPT } from "../../../plugins/mirror-disk/linux/shutdown.ts";

/** A server that uses the data of a mirror. */
class Server implements AsyncDisposable {
  options: Record<string, unknown> = { dataPartition: "/dev/sdb", mountPoint: "/data" };

  private constructor(readonly directory: string) {}

  /** `drbdState` is the state in /proc/drbd, and `programs` has the shell text of each fake program. */
  static async start(drbdState: string, programs: Record<string, string>): Promise<Server> {
    const server = new Server(await Deno.makeTempDir({ prefix: "baton-way-out-" }));
    await server.write("drbd", ` 0: ${drbdState}\n`);
    await server.write("mounts", "/dev/drbd0 /data ext4 rw 0 0\n");
    const all = { drbdadm: "", drbdsetup: "", fuser: "", umount: ": >mounts", ...programs };
    for (const [name, does] of Object.entries(all)) {
      // Each state change is one rename, so that no reader sees a partial state.
      const text = `#!/bin/sh
cd '${server.directory}'
echo "${name} $*" >>did
becomes() { sed "$1" drbd >drbd.$$ && mv drbd.$$ drbd; }
case "${name} $1" in
  "drbdadm secondary") becomes s/ro:Primary/ro:Secondary/ ;;
  "drbdsetup resume-io") becomes s/s-----/r-----/ ;;
esac
${does}
`;
      await server.write(name, text);
      await Deno.chmod(join(server.directory, name), 0o700);
    }
    return server;
  }

  async write(name: string, text: string): Promise<void> {
    await Deno.writeTextFile(join(this.directory, name), text);
  }

  /** Returns the exit status, and the programs that were started. */
  async leave(reason: DeactivationReason | "kill"): Promise<{ code: number; did: string[] }> {
    const home = { folder: this.directory, timing: TIMING_PRESETS.standard };
    const options = parseOptions(MIRROR_DISK_OPTIONS, this.options, { baseDir: "/" }).values as unknown;
    const mirror: Parameters<typeof killUsers>[0] = ["md", options as MirrorDiskOptions, home];
    const [shell, flag, script, ...args] = reason === "kill" ? killUsers(mirror) : demoteCommand(mirror, reason);
    const patched = script!.replaceAll("/proc/self/mounts", `"${this.directory}/mounts"`)
      .replaceAll("/proc/drbd", `"${this.directory}/drbd"`);
    const { code } = await new Deno.Command(shell, {
      args: [flag!, patched, ...args],
      env: { PATH: `${this.directory}:${Deno.env.get("PATH")}` },
      stdout: "null",
      stderr: "null",
    }).output();
    const did = await Deno.readTextFile(join(this.directory, "did"));
    return { code, did: did.trim().split("\n") };
  }

  async has(name: string): Promise<boolean> {
    return await Deno.stat(join(this.directory, name)).then(() => true, () => false);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.directory, { recursive: true });
  }
}

const CONNECTED = "cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----";
const HELD = "cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----";
const KILL = "fuser -s -k -m /dev/drbd0";
const DETACH = "drbdsetup detach 0 --force";
const RESUME = "drbdsetup resume-io 0";
const FAILS = 'if [ "$1" = detach ]; then becomes s/ds:UpToDate/ds:Failed/; fi';
const CLOSES = 'if [ "$1" = detach ]; then becomes s/ds:UpToDate/ds:Diskless/; fi';

Deno.test("demotion: without a deadline it waits for a slow disk, and discards nothing", async () => {
  for (const reason of ["stop", "sweep", "emergency-stop"] as const) {
    await using server = await Server.start(CONNECTED, { umount: "sleep 1; : >mounts" });
    assert.deepEqual(await server.leave(reason), { code: 0, did: ["umount /data", "drbdadm secondary md"] });
  }
});

Deno.test("demotion: startup cleanup discards the writes that the mirror holds back, with and without a mount", async () => {
  for (const mounts of ["/dev/drbd0 /data ext4 rw 0 0\n", ""]) {
    await using server = await Server.start(HELD, {
      umount: "while [ ! -e resumed ]; do sleep 0.05; done; : >mounts",
      drbdsetup: `${CLOSES}; if [ "$1" = resume-io ]; then : >resumed; fi`,
      drbdadm: 'if [ "$1" = secondary ] && [ ! -e resumed ]; then becomes s/ro:Secondary/ro:Primary/; exit 1; fi',
    });
    await server.write("mounts", mounts);
    const startedMs = performance.now();
    const { code, did } = await server.leave("sweep");
    assert.deepEqual([code, did.filter((one) => one.startsWith("drbdsetup"))], [0, [DETACH, RESUME]]);
    assert.ok(performance.now() - startedMs < 30_000, "it takes longer than a sweep may");
  }
});

Deno.test("demotion: a replica loss after the last write is no reason to discard anything", async () => {
  await using server = await Server.start(CONNECTED, {
    umount: ": >mounts; becomes 's/Connected/WFConnection/; s/r-----/s-----/'",
  });
  const { code, did } = await server.leave("emergency-stop");
  assert.deepEqual([code, did], [0, ["umount /data", "drbdadm secondary md"]]);
});

Deno.test("demotion: with a deadline, an unmount that still writes is aborted, although the mount is gone", async () => {
  await using server = await Server.start(CONNECTED, {
    umount: ": >mounts; while [ ! -e resumed ]; do sleep 0.05; done",
    drbdsetup: `${CLOSES}; if [ "$1" = resume-io ]; then : >resumed; fi`,
  });
  server.options.mode = "async";
  const { code, did } = await server.leave("emergency-stop");
  assert.equal(code, 0);
  assert.deepEqual(did, [
    "umount /data",
    KILL,
    DETACH,
    "drbdadm disconnect --force md",
    RESUME,
    "drbdadm secondary md",
  ]);
});

Deno.test("demotion: writes stay held if the disk can't be detached from the mirror", async () => {
  await using server = await Server.start(HELD, {});
  const { code, did } = await server.leave("emergency-stop");
  assert.notEqual(code, 0);
  assert.deepEqual(did, [KILL, DETACH]);
  assert.equal(await server.has("leaving"), false);
});

Deno.test("demotion: writes fail only when the failed disk is closed, or after a moment", async () => {
  await using server = await Server.start(HELD, {
    drbdsetup: `${FAILS}
if [ "$1" = detach ]; then (sleep 0.1; becomes s/ds:Failed/ds:Diskless/) & fi
if [ "$1" = resume-io ]; then cp drbd then; fi`,
  });
  assert.deepEqual(await server.leave("emergency-stop"), {
    code: 0,
    did: [KILL, DETACH, RESUME, "umount /data", "drbdadm secondary md"],
  });
  assert.match(await Deno.readTextFile(join(server.directory, "then")), /ds:Diskless/);
  await using slow = await Server.start(HELD, { drbdsetup: FAILS });
  slow.options.mode = "async";
  assert.ok((await slow.leave("emergency-stop")).did.includes(RESUME));
});

Deno.test("demotion: an unmount that an earlier attempt has begun is aborted too", async () => {
  await using server = await Server.start(CONNECTED, {
    drbdsetup: `${CLOSES}; if [ "$1" = resume-io ]; then : >resumed; fi`,
    drbdadm: 'if [ "$1" = secondary ] && [ ! -e resumed ]; then becomes s/ro:Secondary/ro:Primary/; exit 1; fi',
  });
  await server.write("mounts", "");
  server.options.mode = "async";
  const { code, did } = await server.leave("emergency-stop");
  assert.equal(code, 0);
  assert.deepEqual(did.slice(-5), [KILL, DETACH, "drbdadm disconnect --force md", RESUME, "drbdadm secondary md"]);
});

Deno.test("demotion: a foreign process that keeps the file system busy is asked to exit, and then killed", async () => {
  await using server = await Server.start(CONNECTED, {
    umount: "if [ -e killed ]; then : >mounts; fi",
    fuser: 'if [ "$3" != -TERM ]; then : >killed; fi',
  });
  const { code, did } = await server.leave("stop");
  assert.equal(code, 0);
  assert.deepEqual([...new Set(did)], [
    "umount /data",
    "fuser -s -k -TERM -m /dev/drbd0",
    "fuser -s -k -m /dev/drbd0",
    "drbdadm secondary md",
  ]);
});

Deno.test("demotion: it waits through DRBD 9's Detaching state, as through Failed", async () => {
  const drbdsetup = `case $1 in
  detach) echo Detaching >disk ;;
  resume-io) : >mounts; echo Secondary >role ;;
  events2) echo "exists resource name:md role:$(cat role) suspended:fencing"; echo "exists device disk:$(cat disk)" ;;
esac`;
  await using server = await Server.start(HELD, { drbdsetup, umount: "sleep 0.5" });
  server.options.mode = "async";
  for (const [name, text] of [["drbd", "version: 9\n"], ["role", "Primary"], ["disk", "UpToDate"]]) {
    await server.write(name, text);
  }
  const { code, did } = await server.leave("emergency-stop");
  assert.deepEqual([code, did.filter((one) => /^drbdsetup (?!events2)/.test(one))], [0, [
    DETACH,
    "drbdsetup resource-options md --on-no-data-accessible=io-error --on-no-quorum=io-error",
    RESUME,
  ]]);
});

Deno.test("demotion: a resource file that drbdadm can't read does not prevent it", async () => {
  const drbdsetup = 'if [ "$1" = secondary ]; then becomes s/ro:Primary/ro:Secondary/; fi';
  await using server = await Server.start(CONNECTED, { drbdsetup });
  await server.write("drbdadm", "#!/bin/sh\nexit 10\n");
  assert.deepEqual(await server.leave("stop"), { code: 0, did: ["umount /data", "drbdsetup secondary 0"] });
});

Deno.test("demotion: no write resumes until every volume has lost its disk, and the inner one is unmounted first", async () => {
  const held = (disk: string) => `cs:StandAlone ro:Primary/Unknown ds:${disk}/DUnknown   s-----`;
  await using server = await Server.start(`${held("Diskless")}\n 1: ${held("UpToDate")}`, {
    drbdsetup: 'if [ "$1" = detach ]; then becomes "/ $2:/s/UpToDate/Diskless/"; fi',
    umount: 'grep -v " $1 " mounts >mounts.new; mv mounts.new mounts',
  });
  server.options = { dataPartition: ["/dev/sdb", "/dev/sdc"], mountPoint: ["/data", "/data/log"] };
  await server.write("mounts", "/dev/drbd0 /data ext4 rw 0 0\n/dev/drbd1 /data/log ext4 rw 0 0\n");
  assert.deepEqual(await server.leave("emergency-stop"), {
    code: 0,
    did: [
      `${KILL} /dev/drbd1`,
      "drbdsetup detach 1 --force",
      "drbdsetup resume-io 0",
      "drbdsetup resume-io 1",
      "umount /data/log",
      "umount /data",
      "drbdadm secondary md",
    ],
  });
});

Deno.test("demotion: a kill fails writes only if they are held, and may be repeated", async () => {
  await using connected = await Server.start(CONNECTED, {});
  assert.deepEqual(await connected.leave("kill"), { code: 0, did: [KILL] });
  await using held = await Server.start(HELD, { drbdsetup: CLOSES });
  await held.leave("kill");
  assert.deepEqual(await held.leave("kill"), { code: 0, did: [KILL, DETACH, RESUME, KILL] });
});

Deno.test("demotion: it keeps the disk if the link comes back while the users are killed", async () => {
  await using server = await Server.start(HELD, { fuser: "becomes s/s-----/r-----/" });
  assert.deepEqual((await server.leave("emergency-stop")).did, [KILL, "umount /data", "drbdadm secondary md"]);
});

Deno.test("demotion: a shutdown waits for the other server's promotion only after a handover", async () => {
  const events = `n=$(grep -c events2 did); role=Secondary; [ "$n" -lt 3 ] || role=Primary
echo "exists resource name:md role:Secondary"; echo "exists connection name:md connection:Connected role:$role"`;
  for (const [hasHandedOver, polls] of [[false, 1], [true, 3]] as const) {
    await using server = await Server.start(CONNECTED, { drbdsetup: events });
    if (hasHandedOver) await server.leave("move");
    await server.write("did", "");
    const env = { PATH: `${server.directory}:${Deno.env.get("PATH")}` };
    await new Deno.Command("sh", { args: ["-c", SHUTDOWN_SCRIPT, "shutdown", "md"], cwd: server.directory, env })
      .output();
    assert.deepEqual((await Deno.readTextFile(join(server.directory, "did"))).trim().split("\n"), [
      ...Array(polls).fill("drbdsetup events2 --now md"),
      "drbdadm disconnect --force md",
    ]);
  }
});
