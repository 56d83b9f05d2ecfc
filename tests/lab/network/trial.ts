/**
 * Runs one fault of the network lab, from a settled cluster to a settled cluster, and records the observations between.
 *
 * @module
 */
import { FAILOVER_MS, WITNESS_FAILOVER_MS } from "./bounds.ts";
import type { LabCluster } from "./cluster.ts";
import { nowMs } from "../../kit/commands.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import { type Expected, type LabFault, OUTCOMES } from "./faults.ts";
import { overlapMs } from "../../kit/overlap.ts";
import { LABELS } from "./kinds.ts";
import { reportedBy, type ReportedFault } from "./reported_outage.ts";

/** A row of the table. Times in milliseconds. */
export interface Row {
  /** `baton 3`, `baton 2` or `baton 2+w`. */
  system: string;
  fault: string;
  expected: Expected;
  /** The active servers with their times, from the fault on. */
  carried: string;
  /** The longest time in which the client got no answer on the VIP while the fault lasted, and until it was over. */
  outageMs: number;
  /** From the fault to the first answer of another server on the VIP; null: none came. */
  otherMs: number | null;
  /** How long two servers answered the client at their own addresses. */
  twoAnsweredMs: number;
  /** How long two servers had the VIP on a NIC, or the service running. */
  twoCarriedMs: number;
  /** The leftovers where nothing should be, before anything was restarted. */
  leftovers: string[];
  /** The violated expectations; empty if the trial passed. */
  problems: string[];
  /** The reports of `baton why` while the fault lasted, and after the recovery. */
  told: ReportedFault[];
}

/** The delay between the end of the fault and the check for leftovers, so that late timers have fired. */
const QUIET_MS = 700;
/** The limit from healing the network until both servers of a split brain have stopped the group. */
const REJOIN_MS = 5_000;
/** The client probes every few milliseconds, so a shorter overlap of two servers' responses is measurement noise. */
const ANSWER_NOISE_MS = 30;

/** Injects a fault, observes the cluster, heals it, and judges the result. */
export async function trial(cluster: LabCluster, fault: LabFault): Promise<Row> {
  const expected = fault.expected(cluster.kind);
  if (!OUTCOMES.includes(expected)) throw new Error(`there is no outcome "${expected}"`);
  const activeServer = await cluster.settle();
  const peers = cluster.servers.filter((server) => server !== activeServer);
  const problems: string[] = [];
  cluster.client.forget(nowMs() - 1_000);
  cluster.observer.forget();
  const scene = { cluster, activeServer, peers };
  const startMs = nowMs();
  await fault.strike(scene);
  await sleep(fault.holdMs - (nowMs() - startMs));
  fault.end?.(scene);
  await sleep(QUIET_MS);
  // The fault lasts about as long as the lease, so another server may just have begun to take over.
  if (expected === "either") await happensWithin(FAILOVER_MS, async () => (await leftoversOf(cluster)).length === 0);
  const lastMs = nowMs();
  const leftovers = await leftoversOf(cluster, expected);
  const holders = cluster.observer.activeServers();
  const outageMs = cluster.client.outageMs(startMs, lastMs);
  // The client may be served before the agent has read the routes back. Until then the reported outage has no end.
  if (expected === "either" || expected === "moves") await happensWithin(FAILOVER_MS, () => isOnline(cluster, holders));
  const told = await Promise.all(holders.map((name) => reportedBy(cluster.server(name), cluster, startMs)));
  let rejoined = "";
  await cluster.heal();
  if (expected === "splits") {
    if (holders.length < 2) problems.push("it did not split, so the table is wrong");
    const ended = await happensWithin(REJOIN_MS, () => cluster.observer.activeServers().length < 2);
    if (!ended) problems.push(`${cluster.observer.activeServers().join(" and ")} went on after the network was whole`);
    await sleep(QUIET_MS);
    rejoined = `; together again: ${cluster.observer.activeServers().map(short).join(" and ") || "nobody"}`;
    // After a split brain the group stays down until an operator starts it.
    await cluster.startGroup();
  }
  told.push(await reportedBy(await cluster.settle(), cluster, startMs));
  const endMs = nowMs();
  const twoCarriedMs = cluster.observer.overlapMs(startMs, endMs);
  const twoAnsweredMs = Math.round(overlapMs(cluster.client.activity("atMs"), startMs, endMs));
  const mostMs = fault.mostMs?.(cluster.kind) ?? (cluster.kind === "witness" ? WITNESS_FAILOVER_MS : FAILOVER_MS);
  problems.push(...judge(expected, activeServer.name, holders, outageMs, mostMs));
  if (expected !== "splits") {
    if (twoCarriedMs > 0) problems.push(`two carried for ${Math.round(twoCarriedMs)} ms`);
    if (twoAnsweredMs > ANSWER_NOISE_MS) problems.push(`two answered for ${twoAnsweredMs} ms`);
  }
  for (const server of cluster.servers) {
    const power = await server.power();
    if (power !== "") problems.push(`${server.name} had to be turned off: ${power}`);
  }
  problems.push(...told.flatMap(({ problems }) => problems));
  problems.push(...leftovers.map((left) => `left behind: ${left}`));
  return {
    system: LABELS[cluster.kind],
    fault: fault.name,
    expected,
    carried: `${describeActiveServers(cluster, startMs, lastMs)}${rejoined}`,
    outageMs: Math.round(outageMs),
    otherMs: rounded(cluster.client.firstOtherMs(activeServer.name, startMs)),
    twoAnsweredMs: twoAnsweredMs > ANSWER_NOISE_MS ? twoAnsweredMs : 0,
    twoCarriedMs: Math.round(twoCarriedMs),
    leftovers,
    problems,
    told,
  };
}

async function isOnline(cluster: LabCluster, holders: readonly string[]): Promise<boolean> {
  const seen = await Promise.all(holders.map((name) => cluster.server(name).status()));
  return seen.some((status) => status?.view.groups[0]?.status === "online");
}

/** The longest gap that a client, probing every 5 ms on a busy machine, sees from a service that never stopped. */
const NO_OUTAGE_MS = 250;

function judge(
  expected: Expected,
  activeServer: string,
  holders: readonly string[],
  outageMs: number,
  mostMs: number,
): string[] {
  const found: string[] = [];
  if (expected === "stays" && holders.join() !== activeServer) {
    found.push(`${holders.join(" and ") || "nobody"} carried at the end`);
  }
  if (expected === "stays" && outageMs > NO_OUTAGE_MS) found.push("the client was without an answer for no reason");
  if (expected === "either" && holders.length !== 1) {
    found.push(`${holders.join(" and ") || "nobody"} carried at the end`);
  }
  if (expected === "moves" && (holders.length !== 1 || holders[0] === activeServer)) {
    found.push(`${holders.join(" and ") || "nobody"} carried at the end`);
  }
  if (expected === "stops" && holders.length > 0) found.push(`${holders.join(" and ")} carried without a majority`);
  if (expected !== "stops" && outageMs > mostMs) found.push(`the outage was longer than ${mostMs} ms`);
  return found;
}

/**
 * Returns the leftovers: parts of the group on a server that is not active, processes without an agent, and routes to
 * the wrong server.
 */
export async function leftoversOf(cluster: LabCluster, expected: Expected = "moves"): Promise<string[]> {
  const found: string[] = [];
  if (expected === "splits") return found;
  const target = cluster.mirror.target();
  for (const server of cluster.servers) {
    if (server.name === target) continue;
    const { address, service } = cluster.observer.sees(server.name);
    if (address) found.push(`the VIP on ${server.name}`);
    if (service) found.push(`the service on ${server.name}`);
    found.push(...(await server.orphans()).map((orphan) => `on ${server.name}: ${orphan}`));
  }
  if (target === undefined) found.push("route tables that disagree");
  else if (expected !== "stops" && !cluster.observer.sees(target).address) {
    found.push(`routes to ${target}, which has no VIP`);
  }
  return found;
}

/** Describes the active servers with their times. */
export function describeActiveServers(cluster: LabCluster, startMs: number, endMs: number): string {
  const seconds = (ms: number) => ((ms - startMs) / 1_000).toFixed(2);
  const parts: { fromMs: number; text: string }[] = [];
  for (const { name } of cluster.servers) {
    for (const { fromMs, toMs } of cluster.observer.times(name)) {
      if (fromMs > endMs) continue;
      const from = fromMs <= startMs + 50 ? "0" : seconds(fromMs);
      const to = toMs >= endMs - 50 ? "" : seconds(toMs);
      parts.push({ fromMs, text: `${short(name)} ${from}-${to}` });
    }
  }
  return parts.sort((a, b) => a.fromMs - b.fromMs).map(({ text }) => text).join(", ") || "nobody";
}

function short(server: string): string {
  return server.replace("server", "s");
}

function rounded(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms);
}
