/**
 * Runs one random fault of the network lab, from a healthy cluster to a healthy cluster, and judges the time between by
 * the records of the client, the observer and the servers' disks.
 *
 * @module
 */
import { OUTAGE_MS, RECOVERY_MS } from "../bounds.ts";
import type { LabCluster } from "../cluster.ts";
import { nowMs } from "../../../kit/commands.ts";
import { happensWithin, sleep } from "../../../kit/wait.ts";
import { type Interval, longestMs } from "../../../kit/intervals.ts";
import { overlapMs } from "../../../kit/overlap.ts";
import { WITNESS } from "../kinds.ts";
import { describeActiveServers } from "../trial.ts";
import { longestAbleMs } from "./ability.ts";
import { nameOf, type RandomFault } from "./draw.ts";
import type { Counted, Ledger } from "./ledger.ts";
import type { Logs } from "./logs.ts";
import { lengthMs, type Outage, outagesOf } from "./outages.ts";
import type { FaultInjector, InjectedFault, Roles } from "./injector.ts";

/** The observations of one random fault. Times are in milliseconds; instants count from the start of the fault. */
export interface Episode {
  number: number;
  /** Both names, where there are two faults. */
  fault: string;
  double: boolean;
  drawn: RandomFault;
  carrier: string;
  carried: string;
  struck: InjectedFault[];
  /** `lastedMs` includes the time in which the machine was too busy (`blindMs`). Only the rest is judged. */
  outages: { fromMs: number; lastedMs: number; blindMs: number; ableMs: number }[];
  /** From the last repair until the cluster was healthy again. */
  wellMs: number;
  twoCarriedMs: number;
  twoAnsweredMs: number;
  /** The longest gap between two samples of the observer. */
  longestBlindMs: number;
  /** The longest time in which the service waited for a processor: how busy the machine was. */
  starvedMs: number;
  /** The longest time in which it waited for its disk, or for a client that sent nothing. */
  slowDiskMs: number;
  problems: string[];
  /** Journals of both servers, when there is a problem. */
  journal: string[];
}

/** The limit from the last repair until the cluster is healthy: the recovery, and a server that has just come back. */
const HEALTHY_TIMEOUT_MS = 2 * RECOVERY_MS;
/** The number of consecutive polls that must find the cluster healthy. */
const HEALTHY_POLLS = 5;
/** The additional wait before the run is given up. */
const GIVE_UP_MS = 60_000;
/** The greatest difference between a start or an end as the lab records it and as the client sees it. */
const SLACK_MS = 100;
/** How many journal lines are shown when the cluster never recovers. */
const MAX_LINES = 200;
/** The journal from so long before a fault is shown, and until so long after it. In milliseconds. */
const AROUND_MS = 3_000;

/** The input of an episode. */
export interface Scene {
  cluster: LabCluster;
  striker: FaultInjector;
  ledger: Ledger;
  logs: Logs;
}

/**
 * Waits until a cluster is healthy; false if that takes longer than `ms`. Adds servers whose agent exited to `ended`.
 */
export async function waitUntilHealthy(cluster: LabCluster, ms: number, ended: Set<string>): Promise<boolean> {
  let polls = 0;
  return await happensWithin(ms, async () => {
    for (const server of cluster.servers) if (server.died) ended.add(server.name);
    await cluster.revive();
    polls = await cluster.settled() ? polls + 1 : 0;
    return polls >= HEALTHY_POLLS;
  });
}

/**
 * Injects a random fault into a healthy cluster.
 *
 * @param sinceMs the end of the previous episode, so that the time between the two is checked too
 */
export async function episode(
  scene: Scene,
  drawn: RandomFault,
  sinceMs: number,
): Promise<{ seen: Episode; endMs: number }> {
  const { cluster, striker } = scene;
  cluster.client.forget(sinceMs - 1_000);
  striker.forget();
  await sleep(drawn.calmMs);
  const activeServer = cluster.server(cluster.observer.activeServers()[0] ?? cluster.servers[0]!.name);
  const standby = cluster.servers.find((server) => server !== activeServer)!;
  const roles: Roles = { carrier: activeServer, standby };
  const startMs = nowMs();
  const struck = await Promise.all(drawn.strikes.map((strike) => striker.strike(strike, roles, startMs)));
  const repairedMs = nowMs();
  const ended = new Set<string>();
  const problems: string[] = [];
  if (!await waitUntilHealthy(cluster, HEALTHY_TIMEOUT_MS, ended)) {
    problems.push(`not well ${HEALTHY_TIMEOUT_MS} ms after the last mending`);
    if (!await waitUntilHealthy(cluster, GIVE_UP_MS, ended)) {
      const names = drawn.strikes.map(nameOf).join(" + ");
      const lines = (await journals(cluster, startMs, nowMs())).slice(-MAX_LINES).join("\n");
      throw new Error(`fault ${drawn.number} (${names}) is never over\n${await cluster.logs(30)}\n${lines}`);
    }
  }
  const endMs = nowMs();
  const wellMs = Math.round(endMs - repairedMs);
  for (const name of ended) problems.push(`the agent of ${name} ended by itself`);
  // Gives the lab time to read the client's latest records.
  await sleep(SLACK_MS);
  const carried = describeActiveServers(cluster, startMs, endMs);
  const lines = await scene.logs.next();
  const slow = slowDisks(scene);
  const outages = outagesSeen(scene, slow, sinceMs, endMs);
  const judged = outages.map((outage) => judgeOutage(scene, outage, drawn, startMs, repairedMs));
  problems.push(...judged.flatMap(({ problems }) => problems));
  const activeServers = await judgeActiveServers(scene, lines, sinceMs, endMs);
  problems.push(...activeServers.problems);
  const journal = problems.length === 0 ? [] : await journals(cluster, startMs, endMs);
  return {
    endMs,
    seen: {
      number: drawn.number,
      fault: drawn.strikes.map(nameOf).join(" + "),
      double: drawn.strikes.length > 1,
      drawn,
      carrier: activeServer.name,
      carried,
      struck: struck.map(({ name, fromMs, toMs }) => ({
        name,
        fromMs: Math.round(fromMs - startMs),
        toMs: Math.round(toMs - startMs),
      })),
      outages: outages.map((outage, index) => ({
        fromMs: Math.round(outage.fromMs - startMs),
        lastedMs: Math.round(outage.toMs - outage.fromMs),
        blindMs: Math.round(outage.blindMs),
        ableMs: judged[index]!.ableMs,
      })),
      wellMs,
      ...activeServers.measured,
      slowDiskMs: Math.round(longestMs(slow)),
      problems,
      journal,
    },
  };
}

/**
 * Checks that two servers were never active at once: by the observer, by the client's acknowledgements and the disks,
 * and by each server's own address.
 */
async function judgeActiveServers(
  { cluster, ledger }: Scene,
  lines: readonly Counted[],
  sinceMs: number,
  endMs: number,
): Promise<{
  problems: string[];
  measured: Pick<Episode, "twoCarriedMs" | "twoAnsweredMs" | "longestBlindMs" | "starvedMs">;
}> {
  const problems: string[] = [];
  const twoCarriedMs = Math.round(cluster.observer.overlapMs());
  const longestBlindMs = Math.round(longestMs(cluster.observer.pauses));
  const starvedMs = Math.round(longestMs(cluster.observer.starved));
  // Immediately, so that no sample is dropped unchecked.
  cluster.observer.forget();
  if (twoCarriedMs > 0) problems.push(`two carried for ${twoCarriedMs} ms`);
  const twoAnsweredMs = Math.round(overlapMs(cluster.client.activity("givenMs")));
  if (twoAnsweredMs > 0) problems.push(`two answered at their own addresses for ${twoAnsweredMs} ms`);
  const answers = cluster.client.answers.filter(({ atMs }) => atMs > sinceMs && atMs <= endMs);
  problems.push(...ledger.inOrder(answers), ...ledger.onDisk(answers, lines));
  for (const server of cluster.servers) {
    const power = await server.power();
    if (power !== "") problems.push(`${server.name} had to be turned off: ${power}`);
  }
  return { problems, measured: { twoCarriedMs, twoAnsweredMs, longestBlindMs, starvedMs } };
}

/** When its disk or one client kept the service waiting, on the clock of the lab. */
function slowDisks({ cluster, logs }: Scene): Interval[] {
  // The response with the least delay shows the offset between the clocks.
  const aheadMs = Math.min(...cluster.client.answers.map(({ atMs, givenMs }) => atMs - givenMs));
  return logs.slow.map(({ fromMs, toMs }) => ({ fromMs: fromMs + aheadMs, toMs: toMs + aheadMs }));
}

function outagesSeen(
  { cluster: { client, observer } }: Scene,
  slow: readonly Interval[],
  sinceMs: number,
  endMs: number,
): Outage[] {
  const pauses = [...client.pauses, ...observer.pauses, ...observer.starved, ...slow];
  return outagesOf(client.servedMs, pauses, sinceMs, endMs, OUTAGE_MS);
}

/** Checks that an outage was caused by a fault, and ended once some server was able to run the group. */
function judgeOutage(
  { cluster, striker: { broken } }: Scene,
  outage: Outage,
  drawn: RandomFault,
  startMs: number,
  repairedMs: number,
): { ableMs: number; problems: string[] } {
  const servers = cluster.servers.map(({ name }) => name);
  const voters = [...servers, WITNESS.name];
  const ableMs = Math.max(0, Math.round(longestAbleMs(servers, voters, broken, outage) - outage.blindMs));
  const at = `an outage of ${Math.round(lengthMs(outage))} ms, ${
    Math.round(outage.fromMs - startMs)
  } ms into the fault,`;
  const problems: string[] = [];
  if (outage.fromMs < startMs - SLACK_MS || outage.fromMs > repairedMs + RECOVERY_MS) {
    problems.push(`${at} had no fault as its reason`);
  }
  if (ableMs > RECOVERY_MS) {
    problems.push(`${at} went on although a server could have carried for ${ableMs} ms; ${RECOVERY_MS} are the most`);
  }
  // The second of two faults may come before the active server has switched to its other voter.
  const who = cluster.client.answers.findLast(({ atMs }) => atMs <= outage.fromMs)?.who;
  const wholeMs = outage.toMs - startMs;
  const within = { fromMs: startMs, toMs: outage.toMs };
  if (drawn.strikes.length === 1 && who !== undefined && longestAbleMs([who], voters, broken, within) >= wholeMs) {
    problems.push(`${at} although ${who} carried and kept its majority`);
  }
  return { ableMs, problems };
}

async function journals(cluster: LabCluster, startMs: number, endMs: number): Promise<string[]> {
  const all = await Promise.all(
    cluster.servers.map((server) => server.journal(startMs - AROUND_MS, endMs + AROUND_MS, startMs)),
  );
  return all.flat().sort((a, b) => Number.parseInt(a) - Number.parseInt(b));
}
