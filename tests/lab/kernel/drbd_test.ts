/** Real DRBD between two kernels: checks that the lab's fault injection has the intended effects. */
import assert from "node:assert/strict";
import { createResource, failDisk, repairDisk } from "./lab/drbd.ts";
import { fillDisk } from "./lab/fill_disk.ts";
import { startKernels } from "../../kit/guests/kernel.ts";
import { ShellTimeout } from "../../kit/guests/shell.ts";

Deno.test("DRBD: replicates data, and reacts to a lost link, a failed disk, a panic, a stall and a loss of power", async (test) => {
  await using guests = await startKernels({ guests: 2, disksMb: [64] });
  const [one, two] = [guests.guest(1), guests.guest(2)];
  const state = (word: string) => `drbdadm ${word} r0`;
  await createResource([one, two]);
  await one.run("drbdadm primary r0 && mkfs.ext4 -q /dev/drbd0 && mkdir -p /data && mount /dev/drbd0 /data");

  await test.step("a cut of the mirror link leaves the interconnect alone", async () => {
    await guests.network.cut("mirror", 1, 2);
    await one.up(`${state("cstate")} | grep -qxE 'WFConnection|Connecting'`, 30_000);
    await one.run(`ping -c 1 -W 5 ${two.ip}`);
    await one.run("echo alone >/data/file && sync /data/file");
    await guests.network.heal();
    await one.up(`${state("dstate")} | grep -qx UpToDate/UpToDate`, 30_000);
  });

  await test.step("a failed disk is detached, and the peer's data is used", async () => {
    await failDisk(one, "write");
    await one.run("echo diskless >/data/file && sync /data/file");
    // The disk is "Failed" for a moment first.
    await one.up(`${state("dstate")} | grep -qx Diskless/UpToDate`, 30_000);
    await repairDisk(one);
    // A disk that is attached while connected may stay Inconsistent in DRBD 8.4, so reconnect the two.
    await one.run("umount /data && drbdadm down r0 && drbdadm up r0");
    await one.up(`${state("dstate")} | grep -qx UpToDate/UpToDate`, 30_000);
    await one.run("drbdadm primary r0 && mount /dev/drbd0 /data");
    assert.equal(await one.run("cat /data/file"), "diskless\n");
  });

  await test.step("a full file system refuses data, and the mirror keeps working", async () => {
    await fillDisk(one, "/data");
    assert.match((await one.try("head -c 9000 /dev/zero >/data/more")).err, /No space left on device/);
    assert.match(await one.run(state("dstate")), /^UpToDate\/UpToDate/);
    await one.run("rm /data/full");
  });

  await test.step("a paused guest does not respond, and resumes", async () => {
    two.freeze();
    await assert.rejects(two.run("true", 1_000), ShellTimeout);
    two.thaw();
    await two.up("true", 10_000);
    await one.up(`${state("dstate")} | grep -qx UpToDate/UpToDate`, 30_000);
  });

  await test.step("after a loss of power the other has what was synced", async () => {
    await one.run("echo synced >/data/file && sync /data/file");
    await one.pullPower();
    await two.up(`${state("cstate")} | grep -qxE 'WFConnection|Connecting'`, 30_000);
    await two.run("drbdadm primary r0 && mkdir -p /data && mount /dev/drbd0 /data");
    assert.equal(await two.run("cat /data/file"), "synced\n");
  });

  await test.step("a panic ends the guest, and it can be switched on again", async () => {
    await two.panic();
    await two.start();
    await two.run("modprobe drbd && drbdadm up r0 && drbdadm primary r0 && mkdir -p /data && mount /dev/drbd0 /data");
    assert.equal(await two.run("cat /data/file"), "synced\n");
  });
});
