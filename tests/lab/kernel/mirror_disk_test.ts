/** The type `mirror-disk` on the real DRBD: what it does after each fault, without an agent. */
import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import { lacking } from "../../../core/plugin/conformance/case.ts";
import { resourceCases, type ResourceSubject } from "../../../core/plugin/conformance/resource.ts";
import type { DeactivationReason, PluginContext } from "../../../core/plugin/contract.ts";
import type { PluginMemory } from "../../../core/plugin/helpers.ts";
import type { MirrorHome } from "../../../core/plugin/mirrored.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import { readState } from "../../../plugins/mirror-disk/commands.ts";
import { createReplica, initializeMirror } from "../../../plugins/mirror-disk/create.ts";
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { MIRROR_TASKS } from "../../../plugins/mirror-disk/tasks.ts";
import mirrorDisk from "../../../plugins/mirror-disk/resource.ts";
import { happensWithin } from "../../kit/wait.ts";
import { failDisk, repairDisk } from "./lab/drbd.ts";
import { type Guest, sleepCommand } from "../../kit/guests/guest.ts";
import { startKernels } from "../../kit/guests/kernel.ts";
import { addressOf } from "../../kit/guests/network.ts";
import { contextInGuest } from "./lab/plugin_in_guest.ts";

const DIRECTORY = "/var/lib/baton/mirrors/md";
/** A disk that a test can let hang. */
const DISK = "/dev/mapper/disk";
const WRITTEN = { dataPartition: DISK, mountPoint: "/data", initialCopy: false };
const OPTIONS = parseOptions(mirrorDisk.options, WRITTEN, { baseDir: "/" }).values;
/** The longest wait for a state of the mirror, in milliseconds. */
const WAIT_MS = 120_000;
/** The polling interval. Each poll takes the guest's only processor from DRBD. */
const POLL_INTERVAL_MS = 500;

/** A fake agent: it resumes blocked writes unless the file `/root/no` exists. */
const AGENT = `read -r line </proc/$$/stat
set -- \${line##*) }
echo "$$ \${20}" >${DIRECTORY}/agent
while ${sleepCommand(0.1)}; do
  for asked in ${DIRECTORY}/asked.*; do
    if [ -e "$asked" ] && [ ! -e /root/no ]; then : >"${DIRECTORY}/yes.\${asked##*.}"; fi
  done
done
`;

const startFakeAgent = (guest: Guest) =>
  guest.run(`echo '${AGENT.replaceAll("'", `'\\''`)}' >/root/agent; setsid bash /root/agent >/dev/null 2>&1 &`);

/** The state that the plugins keep on each server, as in one agent. */
const MEMORIES: readonly PluginMemory[] = [new Map(), new Map()];

function homeWith(options: Readonly<Record<string, unknown>>): MirrorHome {
  return {
    folder: DIRECTORY,
    secret: "0123456789",
    // These tests make one call at a time.
    exclusively: (_, work) => work(),
    timing: { detectionMs: 10_000, pauseMs: 1_000 },
    servers: [1, 2].map((number) => ({
      name: `n${number}`,
      hostname: `n${number}`,
      addresses: [addressOf(number, "mirror")],
      options,
    })),
  };
}

const { bringUp, look, outdate, resumeWrites } = mirrorDisk.mirrored!;

function contextOf(guest: Guest, signal = new AbortController().signal, written = OPTIONS) {
  const options = written as unknown as MirrorDiskOptions;
  const run = (command: string, withinMs: number) => guest.try(command, withinMs);
  const memory = MEMORIES[guest.number - 1]!;
  return contextInGuest(run, { name: "md", server: guest.name, options, mirror: homeWith(written), signal, memory });
}

function activate(guest: Guest, lost?: Guest): Promise<void> {
  return mirrorDisk.activate(activateContext(contextOf(guest), lost ? "failover" : "start", 1, lost?.name));
}

function deactivate(guest: Guest, reason: DeactivationReason): Promise<void> {
  return mirrorDisk.deactivate(deactivateContext(contextOf(guest), reason));
}

async function reaches(guest: Guest, what: string, seen: (copy: Awaited<ReturnType<typeof look>>) => boolean) {
  let last = {};
  const came = await happensWithin(
    WAIT_MS,
    async () => seen(last = await look(contextOf(guest)) as never),
    POLL_INTERVAL_MS,
  );
  assert.ok(came, `${guest.name} is not ${what}: ${JSON.stringify(last)}`);
}

const together = (guest: Guest) => reaches(guest, "together", (copy) => copy.together.length === 1);
const frozen = (guest: Guest) => reaches(guest, "frozen", (copy) => copy.frozen);

Deno.test("mirror disk: no replica is used that lacks an acknowledged write", async (test) => {
  await using guests = await startKernels({ guests: 2, disksMb: [64] });
  const [one, two] = [guests.guest(1), guests.guest(2)];
  const { network } = guests;
  // A write that the mirror blocks can't be interrupted, so it runs in the background.
  const write = (guest: Guest, text: string) =>
    guest.run(`(echo ${text} >>/data/log && sync /data/log && : >/root/${text}) >/dev/null 2>&1 &`);
  const isConfirmed = (text: string) => `test -e /root/${text}`;
  const written = async (guest: Guest) => (await guest.run("cat /data/log")).trim().split("\n");

  await test.step("it is created on both servers, and moves", async () => {
    for (const guest of [one, two]) {
      await guest.run(`mkdir -p ${DIRECTORY} /data; modprobe dm-mod
        DM_DISABLE_UDEV=1 dmsetup create disk --table "0 $(blockdev --getsz /dev/ubdb) linear /dev/ubdb 0"`);
      await createReplica(contextOf(guest));
    }
    // DRBD says "Connected" before it knows the other replica.
    await one.up("drbdadm dstate md | grep -qx Inconsistent/Inconsistent");
    await initializeMirror(contextOf(one));
    await together(one);
    await activate(one);
    await activate(one);
    await write(one, "moved");
    await one.up(isConfirmed("moved"), WAIT_MS);
    await deactivate(one, "move");
    await activate(two);
    assert.deepEqual(await written(two), ["moved"]);
    await deactivate(two, "move");
  });

  for (const rule of resourceCases(mirrorDisk)) {
    const subject: ResourceSubject = {
      options: WRITTEN,
      context: (_, signal) => contextOf(one, signal) as unknown as PluginContext,
      isActive: async () => (await one.try("grep -q '^/dev/drbd0 /data ' /proc/mounts")).status === 0,
      // It was promoted, and not mounted.
      crashHalfway: async () => void await one.run("drbdadm primary md"),
      localDeactivation: true,
      async [Symbol.asyncDispose]() {
        await deactivate(one, "sweep");
        // Self-fencing may have detached the disk from the mirror. An agent reattaches it periodically.
        if ((await readState(contextOf(one)))?.disk !== "Diskless") return;
        await bringUp(contextOf(one));
        await together(one);
      },
    };
    if (lacking(rule, subject) !== undefined) continue;
    await test.step(rule.title, async () => {
      await using used = subject;
      await rule.run(used);
    });
  }
  await activate(one);

  await test.step("a changed mode reaches the kernel while the data is in use", async () => {
    const protocol = async () => /protocol\s+([ABC]);/.exec(await one.run("drbdsetup show --show-defaults md"))?.[1];
    await bringUp(contextOf(one, undefined, { ...OPTIONS, mode: "async" }));
    assert.equal(await protocol(), "A");
    assert.deepEqual((await look(contextOf(one))).together, []);
    await bringUp(contextOf(one));
    assert.equal(await protocol(), "C");
    await together(one);
  });

  await test.step("without an agent, writes block after the loss of the other replica, until they are resumed", async () => {
    await network.cut("mirror", 1, 2);
    await write(one, "waited");
    await frozen(one);
    assert.notEqual((await one.try(isConfirmed("waited"))).status, 0);
    await resumeWrites(contextOf(one));
    await one.up(isConfirmed("waited"), WAIT_MS);
    // The peer notices the loss after its own timeout, and does not mark a replica that it still considers connected.
    await two.up("drbdadm cstate md | grep -qxE 'WFConnection|Connecting'", WAIT_MS);
    await outdate(contextOf(two));
    for (const guest of [one, two]) {
      // Without the plugin's kept state, `drbdsetup` is run; with it, `/proc/drbd` is read. The journal of ext4 may
      // still write.
      const context = { ...contextOf(guest), memory: new Map() };
      const [asked, read] = [(await readState(context))!, (await readState(context))!];
      assert.deepEqual(read, { ...asked, peer: { ...asked.peer, differingKiB: read.peer.differingKiB } });
    }
    await assert.rejects(activate(two), /can't be used: it is outdated/);
    await network.heal();
    await together(one);
  });

  await test.step("an active server whose writes are not resumed gives up, and acknowledges nothing more", async () => {
    for (const guest of [one, two]) await startFakeAgent(guest);
    await one.run("touch /root/no");
    await network.cut("mirror", 1, 2);
    await frozen(one);
    await write(one, "unconfirmed");
    await deactivate(one, "emergency-stop");
    assert.notEqual((await one.try(isConfirmed("unconfirmed"))).status, 0);
    assert.equal((await readState(contextOf(one)))?.role, "Secondary");
    await activate(two, one);
    assert.deepEqual(await written(two), ["moved", "waited"]);
    await network.heal();
    for (const guest of [one, two]) await bringUp(contextOf(guest));
    await together(two);
    await one.run("rm /root/no");
  });

  await test.step("a disk that fails on the other server makes writes wait for the votes", async () => {
    await failDisk(one, "write");
    await write(two, "alone");
    await reaches(one, "without its disk", ({ state }) => state === "diskless");
    await two.up("drbdsetup events2 --now md | grep -q peer-disk:Outdated", WAIT_MS);
    await repairDisk(one);
    await bringUp(contextOf(one));
    assert.equal((await look(contextOf(one))).state, "diskless", "its disk has no trust before an operator says so");
    await one.run(`rm ${DIRECTORY}/disk-failed`);
    await bringUp(contextOf(one));
    await together(two);
  });

  await test.step("blocks that a verification finds different are copied from the active server", async () => {
    await one.run(`dd if=/dev/urandom of=${DISK} bs=4k seek=6000 count=2 conv=notrunc,fsync`);
    // DRBD 9 would verify this small disk before the task has seen it begin.
    for (const guest of [one, two]) {
      await guest.run("sed -i 's/c-max-rate 100M/c-max-rate 10M/' /etc/drbd.d/baton-md.res && drbdadm adjust md");
    }
    await MIRROR_TASKS.verify.run(contextOf(two));
    await two.up("drbdsetup events2 --now md | grep -q replication:Established", WAIT_MS);
    assert.equal((await readState(contextOf(two)))?.peer.differingKiB, 8);
    await MIRROR_TASKS.recover.run(contextOf(two));
    await together(two);
  });

  const hang = (guest: Guest) => guest.run("DM_DISABLE_UDEV=1 dmsetup suspend --noflush --nolockfs disk");
  const goOn = (guest: Guest) => guest.run("(DM_DISABLE_UDEV=1 dmsetup resume disk) >/dev/null 2>&1 &");

  await test.step("a disk that hangs on the other server holds up writes only for a while", async () => {
    await hang(one);
    await write(two, "slow");
    await two.up(isConfirmed("slow"), WAIT_MS);
    await goOn(one);
    await together(two);
  });

  await test.step("a disk that hangs on the active server has failed, and the data moves", async () => {
    await hang(two);
    await write(two, "hung");
    await reaches(two, "without its disk", ({ state }) => state === "diskless");
    await deactivate(two, "move");
    await activate(one, two);
    const kept = await written(one);
    assert.ok(kept.includes("slow"), kept.join(" "));
    if ((await two.try(isConfirmed("hung"))).status === 0) assert.ok(kept.includes("hung"), kept.join(" "));
  });

  await test.step("a disk that responds after that halts its kernel, before it harms anything", async () => {
    await goOn(two);
    await two.off(WAIT_MS);
    assert.match(await two.console(200), /delayed completion of aborted local request/);
  });
});

Deno.test("mirror disk: the shutdown unit disconnects only a standby, and writes still wait for the votes", async () => {
  await using guests = await startKernels({ guests: 2, disksMb: [64], init: "systemd" });
  const [one, two] = [guests.guest(1), guests.guest(2)];
  for (const memory of MEMORIES) (memory as Map<unknown, unknown>).clear();
  for (const guest of [one, two]) {
    await guest.run(`mkdir -p ${DIRECTORY} /data /dev/mapper; ln -s /dev/ubdb ${DISK}`);
    await createReplica(contextOf(guest));
  }
  await one.up("drbdadm dstate md | grep -qx Inconsistent/Inconsistent");
  await initializeMirror(contextOf(one));
  await together(one);
  await activate(one);
  const shutDown = async (guest: Guest) => {
    await bringUp(contextOf(guest));
    await guest.up("systemctl is-active baton-mirror-md");
    await guest.run("systemctl stop baton-mirror-md");
    return (await readState(contextOf(guest)))?.peer.connection;
  };
  assert.equal(await shutDown(one), "Connected");
  assert.equal(await shutDown(two), "StandAlone");
  await frozen(one);
  assert.equal((await look(contextOf(two))).state, "up-to-date");
  await resumeWrites(contextOf(one));
  await bringUp(contextOf(two));
  await together(one);
});

Deno.test("mirror disk: without a file system it moves a raw device, also one that an unrelated process has open", async () => {
  await using guests = await startKernels({ guests: 2, disksMb: [64] });
  const [one, two] = [guests.guest(1), guests.guest(2)];
  for (const memory of MEMORIES) (memory as Map<unknown, unknown>).clear();
  const written = { dataPartition: "/dev/ubdb", fileSystem: "none", initialCopy: false };
  const raw = (guest: Guest) =>
    contextOf(guest, undefined, parseOptions(mirrorDisk.options, written, { baseDir: "/" }).values);
  assert.deepEqual(mirrorDisk.validate!(raw(one).options), []);
  for (const guest of [one, two]) {
    await guest.run(`mkdir -p ${DIRECTORY}`);
    await createReplica(raw(guest));
  }
  await one.up("drbdadm dstate md | grep -qx Inconsistent/Inconsistent");
  await initializeMirror(raw(one));
  await mirrorDisk.activate(activateContext(raw(one), "start", 1));
  assert.equal((await mirrorDisk.check!(raw(one))).message, "/dev/drbd0 is writable");
  await one.run("echo kept | dd of=/dev/drbd0 conv=fsync 2>&1; setsid sleep 600 3<>/dev/drbd0 >/dev/null 2>&1 &");
  await mirrorDisk.deactivate(deactivateContext(raw(one), "move"));
  assert.equal((await mirrorDisk.check!(raw(one))).status, "error");
  await mirrorDisk.activate(activateContext(raw(two), "move", 2));
  assert.equal(await two.run("head -c 5 /dev/drbd0"), "kept\n");
});

Deno.test("mirror disk: DRBD does nothing behind the back of the voters", async (test) => {
  await using guests = await startKernels({ guests: 2, disksMb: [64] });
  const [one, two] = guests.all;
  for (const memory of MEMORIES) (memory as Map<unknown, unknown>).clear();
  let written = { dataPartition: "/dev/ubdb", fileSystem: "none", initialCopy: false, port: 7788 };
  const on = (guest: Guest) =>
    contextOf(guest, undefined, parseOptions(mirrorDisk.options, written, { baseDir: "/" }).values);
  const rejoin = async () => {
    for (const guest of [one, two]) await bringUp(on(guest));
    for (const guest of [one, two]) await together(guest);
  };
  for (const guest of [one, two]) {
    await guest.run(`mkdir -p ${DIRECTORY}`);
    await createReplica(on(guest));
  }
  await one.up("drbdadm dstate md | grep -qx Inconsistent/Inconsistent");
  await initializeMirror(on(one));
  await mirrorDisk.activate(activateContext(on(one), "start", 1));
  const isVersion9 = /DRBD_KERNEL_VERSION_CODE=0x09/.test(await one.run("drbdadm --version"));
  const write = (guest: Guest) =>
    guest.run(`rm -f /run/result; (dd if=/dev/urandom of=/dev/drbd0 bs=4k count=1 oflag=direct
      echo $? >/run/result) >/dev/null 2>&1 &`);
  const resultOn = async (guest: Guest) => {
    await guest.up("test -s /run/result", WAIT_MS);
    return Number(await guest.run("cat /run/result"));
  };

  await test.step("the settings of 0.4.0 are replaced without a disconnection", async () => {
    const show = () => one.run("drbdsetup show md");
    const before = await show();
    await one.run("dmesg -C; sed -i s/suspend-io/io-error/ /etc/drbd.d/baton-md.res && drbdadm adjust md");
    assert.notEqual(await show(), before);
    await bringUp({ ...on(one), memory: new Map() });
    assert.equal(await show(), before);
    assert.doesNotMatch(await one.run("dmesg"), /conn\(/);
  });

  await test.step("writes wait for the votes when either server changes the port", async () => {
    for (const first of [one, two]) {
      written = { ...written, port: written.port + 1 };
      await Promise.all([bringUp(on(first)), frozen(one).then(() => resumeWrites(on(one)))]);
      await rejoin();
    }
  });

  await test.step("the voters are asked when the standby's replica is created anew, or removed", async () => {
    await one.run("drbdadm pause-sync md; dmesg -C");
    await createReplica(on(two));
    await one.up("dmesg | grep -q fence-peer");
    await one.run("drbdadm resume-sync md");
    await resumeWrites(on(one));
    await rejoin();
    await two.run(`sh ${DIRECTORY}/remove`);
    await frozen(one);
    await resumeWrites(on(one));
    await rejoin();
  });

  await test.step("the first write after a standby's return is held at a cut, and causes no split brain", async () => {
    await one.up("! pgrep -f 'handler unfenc[e]'");
    await guests.network.cut("mirror", 1, 2);
    await write(one);
    await frozen(one);
    await startFakeAgent(two);
    await mirrorDisk.activate(activateContext(on(two), "failover", 2, one.name));
    await mirrorDisk.deactivate(deactivateContext(on(one), "emergency-stop"));
    assert.notEqual(await resultOn(one), 0);
    await guests.network.heal();
    await rejoin();
  });

  await test.step("a write in flight is not acknowledged when the replaced primary meets its successor", async () => {
    await write(two);
    assert.equal(await resultOn(two), 0);
    await two.run("touch /root/no");
    await guests.network.cut("mirror", 1, 2);
    await write(two);
    await frozen(two);
    await startFakeAgent(one);
    await mirrorDisk.activate(activateContext(on(one), "failover", 3, two.name));
    await bringUp(on(one));
    await guests.network.heal();
    const states = () => Promise.all([one, two].map((guest) => guest.run("drbdadm cstate md")));
    assert.ok(await happensWithin(WAIT_MS, async () => (await states()).includes("StandAlone\n"), POLL_INTERVAL_MS));
    await two.run("sleep 1; test ! -e /run/result");
    // DRBD 9 also fails the write of a writer that survives, as on Windows.
    if (isVersion9) await two.run("mount --bind /bin/true /usr/bin/fuser");
    await mirrorDisk.deactivate(deactivateContext(on(two), "emergency-stop"));
    assert.notEqual(await resultOn(two), 0);
    await rejoin();
    assert.equal(await two.run("drbdadm --dry-run adjust md"), "");
  });

  await test.step("a primary that gives up without a successor leaves no block that differs", async () => {
    await write(one);
    assert.equal(await resultOn(one), 0);
    await one.run("touch /root/no");
    await guests.network.cut("mirror", 1, 2);
    await write(one);
    await frozen(one);
    await mirrorDisk.deactivate(deactivateContext(on(one), "emergency-stop"));
    await guests.network.heal();
    await rejoin();
    const block = "dd if=/dev/ubdb bs=4k count=1 iflag=direct | md5sum";
    assert.equal(await one.run(block), await two.run(block));
    await mirrorDisk.activate(activateContext(on(one), "start", 4));
  });

  await test.step("if the active server's disk fails just after a cut, a write in flight fails", async () => {
    // Time for both writes before DRBD notices the cut.
    await one.run("sed -i 's/ping-timeout [0-9]*/ping-timeout 200/' /etc/drbd.d/baton-md.res && drbdadm adjust md");
    await write(one);
    assert.equal(await resultOn(one), 0);
    await guests.network.cut("mirror", 1, 2);
    await write(one);
    await one.up("drbdsetup events2 --now --statistics md | grep -q 'upper-pending:[1-9]'");
    await failDisk(one, "write");
    await one.run("dd if=/dev/zero of=/dev/drbd0 bs=4k seek=1 count=1 oflag=direct >/dev/null 2>&1 &");
    assert.notEqual(await resultOn(one), 0);
    await mirrorDisk.deactivate(deactivateContext(on(one), "move"));
  });
});
