/**
 * The faults from which the mirror lab picks at random. Each begins with a healthy cluster, and asserts which server
 * serves, or waits, while the fault lasts. The trial then heals the links and switches the servers on.
 *
 * @module
 */
import assert from "node:assert/strict";
import { sleep } from "../../kit/wait.ts";
import { failDisk, repairDisk } from "../kernel/lab/drbd.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Kernel } from "../../kit/guests/kernel.ts";
import { DETECTION_MS, type MirrorCluster } from "./cluster.ts";
import { OUT_OF_USE } from "./drbd_events.ts";

/** The cluster, and the roles of its servers before the fault. */
export interface Scene {
  cluster: MirrorCluster;
  activeServer: Kernel;
  standby: Kernel;
}

/** A fault. Resolves with a figure, if it has measured one. */
export type MirrorFault = (scene: Scene) => Promise<string | void>;

const INTERCONNECT_PORT = 7710;

/** Cuts a server off from the third vote and from the heartbeats on both paths. DRBD still gets through. */
export async function cutInterconnect({ network }: MirrorCluster, { number }: Guest): Promise<void> {
  await network.cut("interconnect", number);
  await network.drop("mirror", [[1, 2], [2, 1]], INTERCONNECT_PORT);
}

/** Cuts all links of a server. */
export async function cutOff({ network }: MirrorCluster, { number }: Guest): Promise<void> {
  await network.cut("interconnect", number);
  await network.cut("mirror", number);
}

/** Cuts the mirror link, and waits until the standby's replica is marked as outdated. */
export async function cutMirror({ cluster, activeServer, standby }: Scene): Promise<void> {
  await cluster.network.cut("mirror", activeServer.number);
  await cluster.serves(activeServer);
  await cluster.drbd(standby, /ds:Outdated/);
}

/** Leaves the standby in the middle of a resync. */
async function beginCopying(scene: Scene): Promise<void> {
  const { cluster, activeServer, standby } = scene;
  await cluster.baton(standby, "mirror pause --yes");
  await cutMirror(scene);
  await cluster.network.heal();
  await cluster.drbd(standby, /PausedSyncT.*ds:Inconsistent/);
  await cluster.serves(activeServer);
}

/**
 * Starts a server that has all data while the other one is off. Only a witness can confirm that its replica is current.
 */
async function returnAlone(cluster: MirrorCluster, guest: Guest): Promise<void> {
  await guest.start();
  if (cluster.vote === "witness") await cluster.serves(guest);
  else await cluster.waits(guest, /^copy-unsure$/);
}

/** Lets the standby take over and acknowledge rows of its own. Then both are off. */
async function loseOneAfterTheOther({ cluster, activeServer, standby }: Scene): Promise<void> {
  await activeServer.pullPower();
  await cluster.serves(standby);
  await standby.pullPower();
}

async function loseDisk(cluster: MirrorCluster, failing: Guest, intact: Guest, minor: number): Promise<void> {
  await failDisk(failing, "write", minor);
  // The database writes its log at each row, and its data only now and then.
  if (minor === 0) {
    await Promise.all(
      [failing, intact].map((guest) => guest.run("setsid -f sh -c 'date >/data/x; sync /data/x' >/dev/null 2>&1")),
    );
  }
  await cluster.drbd(failing, OUT_OF_USE);
  await cluster.serves(intact);
  await repairDisk(failing);
  // As the console does it.
  assert.match(await cluster.recoverMirror(failing, true), /disk/);
  await cluster.recoverMirror(failing, false);
}

/** Replaces the active server's executable while the group is frozen. The database must not notice. */
async function upgrade({ cluster, activeServer }: Scene, meanwhile = () => Promise.resolve()): Promise<void> {
  const database = () => activeServer.run("systemctl show --value -p InvocationID db");
  const before = await database();
  await cluster.baton(activeServer, "freeze orders");
  await activeServer.run("systemctl stop baton");
  await cluster.replaceExecutable(activeServer);
  await cluster.serves(activeServer);
  await meanwhile();
  await activeServer.run("systemctl start --no-block baton");
  await cluster.serves(activeServer);
  await cluster.recover();
  await cluster.baton(activeServer, "thaw orders");
  assert.equal(await database(), before, "the database was started again");
}

/** Faults that leave a server with all data. The length of the outage depends only on Baton. */
export const SINGLE_FAULTS: Readonly<Record<string, MirrorFault>> = {
  async "carrier-loses-power"({ cluster, activeServer, standby }) {
    await activeServer.pullPower();
    await cluster.serves(standby);
    return `mirror-disk took ${await cluster.mirrorStartMs(standby)} ms of the failover`;
  },
  async "carrier-panics"({ cluster, activeServer, standby }) {
    await activeServer.panic();
    await cluster.serves(standby);
  },
  async "standby-loses-power"({ cluster, activeServer, standby }) {
    await standby.pullPower();
    await cluster.serves(activeServer);
  },
  async "agent-is-killed"({ cluster, activeServer }) {
    await activeServer.run("systemctl kill --signal=KILL --kill-whom=main baton");
    await cluster.drbd(activeServer, /ro:Secondary/);
  },
  "mirror-is-cut": cutMirror,
  async "interconnect-is-cut"({ cluster, activeServer, standby }) {
    await cutInterconnect(cluster, activeServer);
    await cluster.serves(standby);
  },
  async "carrier-is-cut-off"({ cluster, activeServer, standby }) {
    await cutOff(cluster, activeServer);
    await cluster.serves(standby);
  },
  async "standby-is-cut-off"({ cluster, activeServer, standby }) {
    await cutOff(cluster, standby);
    await cluster.serves(activeServer);
  },
  async "carrier-stands-still"({ cluster, activeServer, standby }) {
    const { observer } = cluster;
    const logged = (await cluster.log(standby)).length;
    observer.excused.add(activeServer);
    activeServer.freeze();
    await cluster.serves(standby);
    activeServer.thaw();
    const wokeMs = performance.now();
    await cluster.until(
      "it gives the data up",
      () => !activeServer.isOn || observer.of(activeServer)?.mounted === false,
    );
    observer.excused.delete(activeServer);
    const figure = `mounted for ${Math.round(performance.now() - wokeMs)} ms after it woke up`;
    if (cluster.vote === "witness") return figure;
    // With a weak vote, two active servers that reach each other both stop, and wait for an operator. The heartbeats of
    // the one that has woken up may still be on their way.
    await cluster.until("the other server knows that it has stopped", async () => {
      const seen = (await cluster.group(standby))?.servers.find(({ name }) => name === activeServer.name);
      return !activeServer.isOn || seen?.status === "offline";
    });
    await sleep(DETECTION_MS / 5);
    if (!/Split brain: orders is active on two servers/.test((await cluster.log(standby)).slice(logged))) return figure;
    await cluster.baton(standby, "start orders");
    return `${figure}; an operator had to start the group`;
  },
  async "standby-stands-still"({ cluster, activeServer, standby }) {
    standby.freeze();
    await cluster.serves(activeServer);
    standby.thaw();
  },
  "carrier-disk-fails": ({ cluster, activeServer, standby }) => loseDisk(cluster, activeServer, standby, 0),
  "carrier-log-disk-fails": ({ cluster, activeServer, standby }) => loseDisk(cluster, activeServer, standby, 1),
  "standby-disk-fails": ({ cluster, activeServer, standby }) => loseDisk(cluster, standby, activeServer, 0),
  "standby-log-disk-fails": ({ cluster, activeServer, standby }) => loseDisk(cluster, standby, activeServer, 1),
  async "target-crashes-while-copying"(scene) {
    await beginCopying(scene);
    await scene.standby.pullPower();
    await scene.cluster.serves(scene.activeServer);
  },
  upgrade: (scene) => upgrade(scene),
  async move({ cluster, activeServer, standby }) {
    await cluster.baton(activeServer, `move orders ${standby.name}`);
    await cluster.serves(standby);
  },
};

/** Faults after which no server may serve. The outage lasts until the trial brings the right server or agent back. */
export const DOUBLE_FAULTS: Readonly<Record<string, MirrorFault>> = {
  async "both-off-carrier-first"({ cluster, activeServer, standby }) {
    await Promise.all([activeServer.pullPower(), standby.pullPower()]);
    await returnAlone(cluster, activeServer);
  },
  async "both-off-standby-first"({ cluster, activeServer, standby }) {
    await Promise.all([activeServer.pullPower(), standby.pullPower()]);
    await returnAlone(cluster, standby);
  },
  async "old-copy-returns-first"(scene) {
    const { cluster, activeServer } = scene;
    await loseOneAfterTheOther(scene);
    await activeServer.start();
    await cluster.waits(activeServer, cluster.vote === "witness" ? /^copy-behind$/ : /^copy-unsure$/);
    if (cluster.vote !== "witness") return;
    assert.match(
      JSON.stringify(await cluster.group(activeServer)),
      /continued writing alone since [\d :-]+ UTC \(epoch \d+\)/,
    );
  },
  async "latest-copy-returns-first"(scene) {
    await loseOneAfterTheOther(scene);
    await returnAlone(scene.cluster, scene.standby);
  },
  async "source-crashes-while-copying"(scene) {
    const { cluster, activeServer, standby } = scene;
    await beginCopying(scene);
    await activeServer.pullPower();
    await cluster.waits(standby, /^copy$/);
    await cluster.baton(standby, "mirror resume --yes");
  },
  "mirror-is-cut-in-an-upgrade": (scene) =>
    upgrade(scene, async () => {
      await scene.cluster.network.cut("mirror", scene.activeServer.number);
      await scene.cluster.drbd(scene.activeServer, / suspended/);
    }),
};
