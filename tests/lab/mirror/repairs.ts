/**
 * The failures from the table in docs/mirror.md that are not picked at random, because most of them need an operator.
 *
 * @module
 */
import assert from "node:assert/strict";
import { sleep } from "../../kit/wait.ts";
import { failDisk, repairDisk } from "../kernel/lab/drbd.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { PARTITION } from "./cluster.ts";
import { OUT_OF_USE } from "./drbd_events.ts";
import { cutMirror, type MirrorFault, type Scene } from "./faults.ts";

/** The longest time between two of an agent's polls of its mirror. */
const MIRROR_POLL_MS = 5_000;

/** The faults, by their names. */
export const REPAIRS: Readonly<Record<string, MirrorFault>> = {
  async "two-histories"(scene) {
    const { cluster, activeServer, standby } = scene;
    await cutMirror(scene);
    // An administrator who overrules both Baton and DRBD.
    cluster.observer.excused.add(standby);
    await standby.run(`systemctl stop baton && drbdadm primary --force md && drbdadm resume-io md &&
      mount /dev/drbd0 /mnt && touch /mnt/by-hand && umount /mnt && drbdadm secondary md && systemctl start baton`);
    await cluster.drbd(standby, /ro:Secondary/);
    cluster.observer.excused.delete(standby);
    await cluster.network.heal();
    await cluster.drbd(activeServer, /StandAlone/);
    await cluster.waits(standby, /^copy/);
    const output = await cluster.baton(activeServer, "mirror status");
    assert.match(output, /each replica with writes/);
    await assert.rejects(cluster.baton(standby, `mirror recover --discard ${activeServer.name} --yes`));
    for (const guest of [standby, activeServer]) {
      await cluster.baton(guest, `mirror recover --discard ${standby.name} --yes`);
    }
    await cluster.recover();
    await cluster.baton(activeServer, `move orders ${standby.name}`);
    await standby.run("test -d /data/db -a ! -e /data/by-hand");
    return output;
  },
  async "file-system-is-full"({ cluster, activeServer }) {
    const { err } = await activeServer.try("dd if=/dev/zero of=/data/full bs=1M conv=fsync; rm /data/full");
    assert.match(err, /No space left/);
    assert.match(await cluster.baton(activeServer, "mirror status"), /: normal/);
    await cluster.serves(activeServer);
  },
  async "disk-is-replaced"({ cluster, activeServer, standby }) {
    await failDisk(standby, "write");
    await activeServer.run("date >/data/x && sync /data/x");
    await cluster.drbd(standby, OUT_OF_USE);
    await standby.pullPower();
    await Deno.remove(standby.diskFile(0));
    await standby.start();
    await standby.partition(0, Number(await activeServer.run(`blockdev --getsize64 ${PARTITION}`)) / 2 ** 20);
    // As a server in the other position of the list, which on DRBD 9 has the node ID of the surviving replica.
    await standby.run("sed -i '/node-id/y/01/10/' /etc/drbd.d/baton-md.res");
    // The log is still there, and belongs to data that is gone.
    await assert.rejects(cluster.baton(standby, "mirror create --yes"), /--overwrite\s+DESTROYS/);
    await cluster.baton(standby, "mirror create --yes --overwrite");
    await cluster.recover();
    await cluster.baton(activeServer, `move orders ${standby.name}`);
  },
  async "only-current-disk-fails"(scene) {
    const { cluster, activeServer, standby } = scene;
    await leaveStandbyUnlisted(scene);
    await failLogDisk(scene);
    await cluster.network.cut("mirror", activeServer.number);
    await cluster.recoverMirror(activeServer, false);
    // DRBD 9 marks the disk as outdated by itself, and that reason comes first.
    const isOutdated = /^Outdated/m.test(await activeServer.run("drbdadm dstate md"));
    await cluster.waits(activeServer, isOutdated ? /^copy$/ : /^copy-lacks$/);
    await cluster.network.heal();
    await cluster.serves(activeServer);
    await standby.run("systemctl start baton");
  },
  async "only-current-disk-fails-unheard"(scene) {
    const { cluster, activeServer, standby } = scene;
    await leaveStandbyUnlisted(scene);
    await activeServer.run("systemctl restart baton");
    await cluster.until("the group is online", async () => {
      return (await cluster.group(activeServer))?.servers.some(({ status }) => status === "online") ?? false;
    });
    await failLogDisk(scene);
    await cluster.recoverMirror(activeServer, false);
    await cluster.serves(activeServer);
    await standby.run("systemctl start baton");
  },
  async "only-current-disk-fails-stopped"(scene) {
    const { cluster, activeServer, standby } = scene;
    await leaveMirrorIdle(scene);
    // DRBD notices this when the group starts: version 9 before the promotion, and version 8.4 after it.
    await failDisk(activeServer, "metadata write");
    await cluster.baton(activeServer, "start orders --wait 0");
    await cluster.drbd(activeServer, OUT_OF_USE);
    await sleep(2 * MIRROR_POLL_MS);
    await repairDisk(activeServer);
    await cluster.recoverMirror(activeServer, false);
    await cluster.serves(activeServer);
    await standby.run("systemctl start baton");
  },
  async "only-current-disk-is-detached"(scene) {
    const { cluster, activeServer, standby } = scene;
    await leaveMirrorIdle(scene);
    // The lock keeps the agent from attaching the disk again before it has polled it. DRBD then has nothing to copy.
    await activeServer.run(
      `flock /var/lib/baton/mirrors/md/lock sh -c 'drbdadm detach md && sleep ${2 * MIRROR_POLL_MS / 1000}'`,
    );
    await cluster.baton(activeServer, "start orders --wait 0");
    await cluster.serves(activeServer);
    await standby.run("systemctl start baton");
  },
  async "create-on-a-used-copy"({ cluster, activeServer, standby }) {
    const create = (guest: Guest, flags = "") => cluster.baton(guest, `mirror create --yes ${flags}`);
    await assert.rejects(create(activeServer, "--overwrite"), /is\s+using\s+the\s+mirror/);
    // As a new instance with the retained volume.
    await standby.run("systemctl stop baton && drbdadm down md && rm /var/lib/baton/mirrors/md/created");
    await assert.rejects(
      create(standby, "--overwrite"),
      /only\s+copy\s+of\s+the\s+latest\s+writes,\s+because\s+Baton\s+could\s+not\s+confirm\s+that\s+the\s+remote\s+server\s+has\s+them/,
    );
    await standby.run("systemctl start baton");
    await cluster.recover();
    // DRBD 8 has the ID in the first half of these bytes, and DRBD 9 in the second.
    const id = () =>
      standby.run(
        `dd if=${PARTITION} bs=4k skip=$(($(blockdev --getsize64 ${PARTITION}) / 4096 - 1)) iflag=direct | od -An -tx1 -j40 -N16`,
      );
    const before = await id();
    await create(standby, "--overwrite");
    assert.notEqual(await id(), before);
    await cluster.recover();
    await cluster.baton(activeServer, `move orders ${standby.name}`);
    await standby.run(`grep -q "$(cat /var/lib/baton/mirrors/md/created)" /var/lib/baton/state.json`);
  },
  async "old-snapshot-is-restored"({ cluster, activeServer, standby }) {
    // Its DRBD generation is not in the history of the other replica.
    await standby.run(`systemctl stop baton && drbdadm down md && drbdadm apply-al md;
      drbdadm -- --force 1230:0:0:0:1:1 set-gi md/0 && systemctl start baton`);
    await cluster.waits(standby, /^copy/);
    const discard = (guest: Guest) => cluster.baton(guest, `mirror recover --discard ${standby.name} --yes`);
    await discard(standby);
    await assert.rejects(discard(activeServer), /baton\s+mirror\s+create\s+--overwrite/);
    await cluster.baton(standby, "mirror create --yes --overwrite");
    await cluster.recover();
    await cluster.baton(activeServer, `move orders ${standby.name}`);
  },
  async "silent-corruption"({ cluster, activeServer, standby }) {
    await standby.run(`dd if=/dev/urandom of=${PARTITION} bs=4k seek=40000 count=2 oflag=direct`);
    assert.match(
      await cluster.baton(activeServer, "mirror verify --yes --follow"),
      /\d+ KiB differ between the replicas/,
    );
    assert.match(await cluster.baton(activeServer, "mirror recover --yes --follow"), /both replicas are in sync/);
    const digest = `dd if=${PARTITION} bs=4k skip=40000 count=2 iflag=direct | md5sum`;
    assert.equal(await standby.run(digest), await activeServer.run(digest));
  },
  async "partitions-grow"({ cluster, activeServer, standby }) {
    await standby.partition(0, 200);
    await assert.rejects(cluster.baton(activeServer, "mirror resize --yes"));
    await activeServer.partition(0, 200);
    await cluster.baton(activeServer, "mirror resize --yes --follow");
    await activeServer.run("resize2fs /dev/drbd0");
    assert.ok(Number(await activeServer.run("df -m --output=size /data | tail -n 1")) > 170);
  },
  async "mount-is-busy"({ cluster, activeServer, standby }) {
    await activeServer.run("cd /data/log && setsid -f sleep 600 >/dev/null 2>&1");
    await cluster.baton(activeServer, `move orders ${standby.name}`);
    assert.ok(activeServer.isOn);
  },
  async "device-is-held-open"({ cluster, activeServer, standby }) {
    // As udev and multipathd do, for a moment after the file system is gone.
    const hold = "while mountpoint -q /data; do sleep 0.5; done; sleep 3";
    await activeServer.run(`setsid -f sh -c '${hold}' </dev/drbd0 >/dev/null 2>&1`);
    await cluster.baton(activeServer, `move orders ${standby.name}`);
    assert.ok(activeServer.isOn);
  },
};

/** Stops the standby's agent, and interrupts the mirror. The standby catches up, but is not recorded as current again. */
async function leaveStandbyUnlisted(scene: Scene): Promise<void> {
  const { cluster, activeServer, standby } = scene;
  await standby.run("systemctl stop baton");
  await cluster.network.cut("mirror", activeServer.number);
  await cluster.drbd(activeServer, /ds:UpToDate\/Outdated/);
  await cluster.serves(activeServer);
  await cluster.network.heal();
  await inSync(scene);
}

/** Stops the group beside an unlisted standby, and lets the agent see the mirror unused. */
async function leaveMirrorIdle(scene: Scene): Promise<void> {
  await leaveStandbyUnlisted(scene);
  await scene.cluster.baton(scene.activeServer, "stop orders");
  await sleep(2 * MIRROR_POLL_MS);
}

/** Fails a write on the active server, and repairs the disk. That write is acknowledged, because the standby has it. */
async function failLogDisk({ cluster, activeServer }: Scene): Promise<void> {
  await sleep(2 * MIRROR_POLL_MS);
  await cluster.serves(activeServer);
  await failDisk(activeServer, "write", 1);
  await cluster.drbd(activeServer, OUT_OF_USE);
  await repairDisk(activeServer);
}

function inSync({ cluster, activeServer }: Scene): Promise<void> {
  const isInSync = () => cluster.observer.all(activeServer, /Connected.*UpToDate\/UpToDate/);
  return cluster.until("the replicas are in sync", isInSync);
}
