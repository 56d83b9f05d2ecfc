/**
 * The output of `baton mirror`: the state of a mirror disk, and the progress of a synchronization.
 *
 * @module
 */
import { checkSplitBrain } from "../../../plugins/mirror-disk/bring_up.ts";
import { readState } from "../../../plugins/mirror-disk/commands.ts";
import { asOutdated, assessMirror } from "../../../plugins/mirror-disk/health.ts";
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { followProgress } from "../../../plugins/mirror-disk/progress.ts";
import { isResyncing } from "../../../plugins/mirror-disk/state.ts";
import { localTime } from "../../base/local_time.ts";
import type { AgentClient } from "../../cli/agent_client.ts";
import { WorkError } from "../../cli/command.ts";
import type { Options } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { fetchHistory } from "../history/client.ts";
import { MAX_RECORDS_PER_RESPONSE } from "../history/rpcs.ts";
import { reasonIn } from "../history/outage/serving.ts";

type Context = PluginContext<MirrorDiskOptions>;

/** The minimum interval between two lines of progress. */
const PROGRESS_INTERVAL_MS = 5_000;

/**
 * Prints the progress of a synchronization or verification until it ends. Returns a short description of the final
 * state.
 */
export async function showProgress(context: Context, report: (line: string) => void): Promise<string> {
  let reportedMs = -Infinity;
  await followProgress(context, (state) => {
    if (performance.now() - reportedMs < PROGRESS_INTERVAL_MS) return;
    reportedMs = performance.now();
    const { samePercent, remainingKiB } = assessMirror(state);
    report(
      isResyncing(state)
        ? `Synchronizing: ${samePercent} % in sync, ${remainingKiB} KiB remaining.`
        : `Verifying: ${remainingKiB} KiB differ so far.`,
    );
  });
  const state = await readState(context);
  return assessMirror(state, await checkSplitBrain(context, state)).message;
}

/** The agents' knowledge of a mirror whose replicas are not connected. */
export interface ClusterKnowledge {
  sides(): Promise<Side[]>;
  /** Returns whether the voters have recorded that this server's replica lacks writes. */
  isOutdated(): Promise<boolean>;
}

/** Prints the state. */
export async function showStatus(context: Context, options: Options, cluster: ClusterKnowledge): Promise<void> {
  const state = await readState(context);
  const isApart = state !== undefined && state.peer.connection !== "Connected";
  const local = assessMirror(state, await checkSplitBrain(context, state));
  const judgement = isApart && await cluster.isOutdated() ? asOutdated(local) : local;
  const { status, own, other, message, remainingKiB, samePercent } = judgement;
  const { name, server, mirror } = context;
  const peer = mirror!.servers.find((each) => each.name !== server)!.name;
  const sides = isApart ? await cluster.sides() : [];
  printResult(options, { mirror: name, server, peer, ...judgement, sides, drbd: state ?? null }, () =>
    [
      `Mirror ${name}: ${status}`,
      folded(`  ${message}`),
      `  ${server.padEnd(16)} ${own}${state?.role === "Primary" ? ", in use" : ""}`,
      `  ${peer.padEnd(16)} ${other}${state?.peer.role === "Primary" ? ", in use" : ""}`,
      ...(remainingKiB > 0 ? [`  ${remainingKiB} KiB differ, ${samePercent} % in sync`] : []),
      ...sides.map((side) => folded(`  ${sideText(side)}`)),
    ].join("\n"));
}

/** Returns whether the agent knows that the replica on `server` lacks acknowledged writes. */
export async function isOutdatedOn(
  agent: Pick<AgentClient, "status">,
  group: string,
  server: string,
): Promise<boolean> {
  const { view: { groups } } = await agent.status();
  const why = groups.find(({ name }) => name === group)?.servers.find(({ name }) => name === server)?.why;
  return why?.kind === "copy-behind" || why?.kind === "copy-lacks";
}

// The code below describes the two sides of a disconnected mirror: what an operator needs to know before discarding
// one.

/** One replica. */
export interface Side {
  server: string;
  /** How much it has changed since the replicas were last in sync; null if its server does not report that. */
  changedKiB: number | null;
  /**
   * Since when the voters have let it write without replication, in milliseconds since 1970, and under which epoch.
   * Null if the latest records of its history don't show that.
   */
  alone: { sinceMs: number; epoch: number } | null;
}

/** Queries the agents for both sides of the mirror of `group`. `monitor` is its monitor. Empty if no agent responds. */
export async function sidesOf(
  agent: AgentClient,
  { group, monitor, servers }: { group: string; monitor: string | undefined; servers: readonly string[] },
): Promise<Side[]> {
  try {
    const { statuses } = await agent.statuses();
    const { records } = await fetchHistory(agent, { servers, limit: MAX_RECORDS_PER_RESPONSE });
    const changes = records.flatMap((record) => {
      const reason = reasonIn(record);
      return reason?.kind === "data-current" && reason.group === group ? [{ ...reason, sinceMs: record.wallMs }] : [];
    }).sort((a, b) => a.epoch - b.epoch || a.sinceMs - b.sinceMs);
    const apart = changes.slice(changes.findLastIndex(({ current }) => current.length > 1) + 1);
    return servers.map((server) => {
      const first = apart.find(({ current }) => current.includes(server));
      return {
        server,
        changedKiB: statuses[server]?.checks[monitor ?? ""]?.verdict.measurements?.remainingKiB ?? null,
        alone: first ? { sinceMs: first.sinceMs, epoch: first.epoch } : null,
      };
    });
  } catch (thrown) {
    if (thrown instanceof WorkError) return [];
    throw thrown;
  }
}

/** Describes one side. */
export function sideText({ server, changedKiB, alone }: Side): string {
  const changed = changedKiB === null
    ? `${server} did not report how much data it has changed.`
    : `${server} has changed ${changedKiB} KiB since the replicas were last in sync.`;
  return alone === null
    ? `${changed} It is not known whether ${server} ran the group while replication was down.`
    : `${changed} It began to write without replication at ${localTime(alone.sinceMs)} ` +
      `(the group's ownership epoch was ${alone.epoch}).`;
}
