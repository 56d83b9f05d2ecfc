/**
 * Faults in which the active server loses its lease, and pauses the database on a mounted mirror.
 *
 * @module
 */
import assert from "node:assert/strict";
import { nowMs } from "../../kit/commands.ts";
import { longestMs } from "../../kit/intervals.ts";
import { sleep } from "../../kit/wait.ts";
import { DETECTION_MS } from "./cluster.ts";
import { cutInterconnect, cutOff, type MirrorFault, type Scene } from "./faults.ts";
import { auditOutsideWriter, startOutsideWriter } from "./outside_writer.ts";

type Cut = typeof cutOff;

async function cutAll({ cluster }: Scene, cut: Cut): Promise<void> {
  for (const guest of cluster.servers) await cut(cluster, guest);
}

function paused({ cluster, activeServer }: Scene): Promise<void> {
  return cluster.until(`${activeServer.name} pauses`, () => cluster.observer.of(activeServer)?.paused === true);
}

/** No server has quorum for a while. The client's connection must survive that. */
function quorumLoss(lengthMs: number, cut: Cut = cutOff): MirrorFault {
  return async (scene) => {
    const { cluster, cluster: { client, observer }, activeServer } = scene;
    const { connections } = client;
    await cutAll(scene, cut);
    await sleep(lengthMs);
    const wasPaused = observer.of(activeServer)?.paused;
    await cluster.network.heal();
    const [healedMs, rows] = [nowMs(), client.answers.length];
    await cluster.until("a row is confirmed", () => client.answers.length > rows);
    await cluster.recover();
    assert.ok(wasPaused || lengthMs < DETECTION_MS, "the database was not paused");
    assert.equal(client.connections, connections, "the client lost its connection");
    return `writes went on ${Math.round(client.answers[rows]!.atMs - healedMs)} ms after the heal`;
  };
}

/** The dead man's switch must kill the paused database without resuming it, and release the mirror. */
function agentDies(cut: Cut): MirrorFault {
  return async (scene) => {
    const { cluster, activeServer } = scene;
    await cutAll(scene, cut);
    await paused(scene);
    // An answer may still be on its way to the client.
    await sleep(1_000);
    const rows = cluster.client.answers.length;
    await activeServer.run("systemctl kill --signal=KILL --kill-whom=main baton");
    await cluster.drbd(activeServer, /ro:Secondary/);
    assert.equal(cluster.client.answers.length, rows, "a row was confirmed without a lease");
  };
}

/** The replaced primary learns of its successor from DRBD alone, while it still holds the outside writer's write. */
async function meetSuccessor({ cluster, activeServer, standby }: Scene): Promise<void> {
  await cutInterconnect(cluster, activeServer);
  const withMirrorLink = cluster.network.cuts;
  await cluster.network.cut("mirror", activeServer.number);
  await cluster.serves(standby);
  await cluster.network.replace(withMirrorLink);
  await cluster.until(
    "DRBD refuses to connect",
    () => cluster.servers.some((guest) => cluster.observer.all(guest, /cs:StandAlone ro:Primary/)),
  );
  await sleep(DETECTION_MS / 5);
}

/** The faults, by their names. None of them may cause a reboot or shutdown. */
export const PAUSE_FAULTS: Readonly<Record<string, MirrorFault>> = {
  "no-quorum-for-5s": quorumLoss(5_000),
  "no-quorum-for-9s": quorumLoss(9_000),
  "no-quorum-for-15s": quorumLoss(15_000),
  "no-quorum-for-45s": quorumLoss(45_000),
  "no-quorum-mirror-up": quorumLoss(15_000, cutInterconnect),
  "agent-dies-in-pause": agentDies(cutOff),
  "agent-dies-in-pause-mirror-up": agentDies(cutInterconnect),
  async "pause-runs-out"(scene) {
    await cutAll(scene, cutOff);
    await paused(scene);
    await scene.cluster.drbd(scene.activeServer, /ro:Secondary/);
  },
  // In both directions, because in DRBD 9 the outcome depends on which server has the lower node ID.
  async "replaced-primary-reconnects"({ cluster, activeServer, standby }) {
    await meetSuccessor({ cluster, activeServer, standby });
    const roles = await cluster.recover();
    await auditOutsideWriter(cluster, roles.activeServer);
    await startOutsideWriter(roles.activeServer);
    await meetSuccessor({ cluster, ...roles });
  },
  async "takeover-from-paused-primary"(scene) {
    const { cluster, cluster: { client, observer }, activeServer, standby } = scene;
    await cutInterconnect(cluster, activeServer);
    await paused(scene);
    await cluster.serves(standby);
    assert.ok(observer.all(activeServer, /ro:Primary/), "the takeover has waited for the end of the pause");
    // A writer outside the group is not paused. Meanwhile both agents try to reconnect their replicas.
    await activeServer.run("setsid -f sh -c 'date >/data/late && sync /data/late && : >/run/late' >/dev/null 2>&1");
    const fromMs = nowMs();
    await sleep(2 * DETECTION_MS);
    const stallMs = Math.round(longestMs(client.outages(fromMs)));
    await cluster.recover();
    await activeServer.run("test ! -e /run/late");
    return `the new primary stalled for at most ${stallMs} ms beside the paused one`;
  },
};
