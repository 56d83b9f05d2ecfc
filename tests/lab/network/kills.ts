/**
 * Kills agents with kill -9 at random instants: while a group starts, while it stops, and while a server takes over
 * from a dead one. After each kill, before anything is restarted, nothing may be left on the server whose agent died.
 *
 * @module
 */
import { GROUP } from "./cluster_file.ts";
import type { LabCluster } from "./cluster.ts";
import { nowMs } from "../../kit/commands.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import type { LabServer } from "./server.ts";
import { leftoversOf } from "./trial.ts";

const PHASES = ["activation", "deactivation", "failover"] as const;

/** One kill and what was found after it. */
export interface Kill {
  phase: typeof PHASES[number];
  /** From the beginning of the phase to the kill, in milliseconds. */
  atMs: number;
  victim: string;
  /** The state of the victim when it was killed. */
  had: string;
  /** From the agent's death until nothing of the group was left, in milliseconds. */
  goneMs: number;
  problems: string[];
}

/** The dead man's switch stops the group within the stop time of `timing: fast`. */
const SWITCH_MS = 1_500;
/**
 * The switch process may live longer: each of its final process scans, and its message to the other servers, may
 * overrun.
 */
const SWITCH_END_MS = 4 * SWITCH_MS;
/** The limit from a kill until another server runs the group: detection, failover, and a restart in between. */
const TAKEOVER_TIMEOUT_MS = 15_000;

/** Kills an agent at an instant that `random` chooses. The cluster is settled before. */
export async function killOnce(cluster: LabCluster, random: () => number): Promise<Kill> {
  const activeServer = await cluster.settle(10);
  const peers = cluster.servers.filter((server) => server !== activeServer);
  const peer = peers[Math.floor(random() * peers.length)]!;
  const phase = PHASES[Math.floor(random() * PHASES.length)]!;
  cluster.observer.forget();
  const startMs = nowMs();
  const { victim, atMs } = await triggerPhase(cluster, phase, activeServer, peer, random);
  const { address, service } = cluster.observer.sees(victim.name);
  await victim.kill();
  const endedMs = nowMs();
  const problems: string[] = [];
  const had = [...(address ? ["VIP"] : []), ...(service ? ["service"] : [])].join(" and ") || "nothing";
  const down = async () => {
    const left = cluster.observer.sees(victim.name);
    return !left.address && !left.service && (await victim.orphansBesideSwitches()).length === 0;
  };
  const clean = async () => await down() && (await victim.orphans()).length === 0;
  if (!await happensWithin(SWITCH_MS, down)) {
    const left = [JSON.stringify(cluster.observer.sees(victim.name)), ...await victim.orphansBesideSwitches()];
    problems.push(`${victim.name} still has ${left.join(", ")} ${SWITCH_MS} ms after the kill`);
  }
  if (!await happensWithin(SWITCH_END_MS, clean)) {
    problems.push(`on ${victim.name}: ${(await victim.orphans()).join(", ")}`);
  }
  const goneMs = Math.round(nowMs() - endedMs);
  // Wait for late effects of a program that kept running after the kill.
  await sleep(300);
  if (!await clean()) problems.push(`something came back on ${victim.name}: ${(await victim.orphans()).join(", ")}`);
  // In a failover the dead man's switch of the previous active server may be running too.
  await happensWithin(SWITCH_END_MS, async () => phase !== "failover" || (await activeServer.orphans()).length === 0);
  await cluster.revive();
  const target = () =>
    cluster.observer.activeServers().length === 1 && cluster.observer.activeServers()[0] === cluster.mirror.target();
  if (!await happensWithin(TAKEOVER_TIMEOUT_MS, target)) {
    problems.push(`nobody carries ${TAKEOVER_TIMEOUT_MS} ms later`);
  }
  await cluster.settle(10);
  problems.push(...await leftoversOf(cluster));
  const twoCarriedMs = cluster.observer.overlapMs(startMs, nowMs());
  if (twoCarriedMs > 0) problems.push(`two carried for ${Math.round(twoCarriedMs)} ms`);
  return { phase, atMs: Math.round(atMs), victim: victim.name, had, goneMs, problems };
}

/** Triggers the phase and waits for the chosen instant. The caller then kills the victim at once. */
async function triggerPhase(
  cluster: LabCluster,
  phase: Kill["phase"],
  activeServer: LabServer,
  peer: LabServer,
  random: () => number,
): Promise<{ victim: LabServer; atMs: number }> {
  if (phase === "deactivation") {
    const atMs = random() * 60;
    await activeServer.move(GROUP, peer.name);
    await sleep(atMs);
    return { victim: activeServer, atMs };
  }
  if (phase === "activation") {
    const atMs = random() * 450;
    await activeServer.move(GROUP, peer.name);
    await happensWithin(TAKEOVER_TIMEOUT_MS, () => !cluster.observer.activeServers().includes(activeServer.name));
    await sleep(atMs);
    return { victim: peer, atMs };
  }
  await activeServer.kill();
  // Its dead man's switch notifies the others within a few hundred milliseconds, and the start takes as long.
  const others = cluster.servers.filter((server) => server !== activeServer);
  const begun = () => others.find(({ name }) => cluster.observer.sees(name).service);
  if (random() < 0.5) await happensWithin(TAKEOVER_TIMEOUT_MS, () => begun() !== undefined);
  const atMs = random() * 400;
  await sleep(atMs);
  return { victim: begun() ?? others[0]!, atMs };
}
