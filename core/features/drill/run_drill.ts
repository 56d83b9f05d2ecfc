/**
 * Runs a drill (a rehearsed failover) from the command line: starts it, waits until the group serves clients again, and
 * collects the probe's measurement and the servers' history records.
 *
 * @module
 */
import { delay, until } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { duration, formatMinimum, measured } from "../../base/durations.ts";
import type { AgentClient } from "../../cli/agent_client.ts";
import { printMessage, WorkError } from "../../cli/command.ts";
import type { DrillMethod } from "../../cluster/reasons/drill.ts";
import { requestHistory } from "../history/client.ts";
import type { JoinedHistory, JoinedQuery } from "../history/joined_history.ts";
import { recordsIn } from "../history/record_schema.ts";
import type { HistoryRecord } from "../history/outage/record.ts";
import { reasonIn } from "../history/outage/serving.ts";
import { buildWhyReport, type WhyReport } from "../history/outage/report.ts";
import type { DrillBegun, DrillRequest } from "./drills.ts";
import { type MeasuredOutage, measuredOutage } from "./measured_outage.ts";
import type { Probe } from "./probe.ts";

/** The parameters of a drill. */
export interface DrillParams {
  group: string;
  how: DrillMethod;
  consentPower: boolean;
  /** The drill ends early once the outage has lasted this long; null for no limit. */
  maxOutageMs: number | null;
  /** The worst-case outage that `baton check` calculates. */
  promisedMs: number;
  /** The longest outage that is normal, given the group's recent start and stop times. Default: `promisedMs`. */
  expectedMs?: number;
}

/** The result of a drill. */
export interface DrillRun {
  /** The active server before the drill. */
  carrier: string;
  /** The measurement of the probe; null without one. */
  probe: MeasuredOutage | null;
  /** The outage report from the servers' histories; null if it is not available here. */
  whyReport: Omit<WhyReport, "earlier"> | null;
  missing: JoinedHistory["missing"];
  /** True if the group was moved back, because the outage was too long. */
  movedBack: boolean;
  /** True if the isolation ended early, because of `--max-outage`. */
  shortened: boolean;
  /** The result of fencing in a power drill, with its evidence or error. Absent if none has been recorded. */
  fencing?: { confirmed: boolean; message: string };
}

const POLL_INTERVAL_MS = 100;
/** The command gives up when the outage exceeds the worst case by this much. */
const EXTRA_WAIT_MS = 15_000;
/** An agent that was killed on this server is restarted within this time. */
const AGENT_RESTART_MS = 15_000;
/** The histories show the end of the drill within this time. */
const HISTORY_TIMEOUT_MS = 10_000;
/** The time from the end of an isolation until RPCs between all servers work again. */
const RECONNECT_MS = 1_000;
/** The maximum number of records to read from each server. */
const RECORD_LIMIT = 1_000;

/** How far a drill has come. */
interface Progress {
  /** True once the request has been sent to the agent. */
  requested: boolean;
  begun: DrillBegun | null;
  /** True once the group moves back, because the outage was too long. */
  movedBack: boolean;
}

/**
 * Runs a drill. Throws a {@linkcode WorkError} if it is refused. If `signal` aborts, the error says what continues
 * without this command.
 */
export async function runDrill(
  client: DrillClient,
  params: DrillParams,
  probe: Probe | undefined,
  signal: AbortSignal,
): Promise<DrillRun> {
  const { group, how, consentPower, maxOutageMs } = params;
  const progress: Progress = { requested: false, begun: null, movedBack: false };
  try {
    const { epoch } = await until(stateOf(client, group), signal) ?? { epoch: 0 };
    if (probe !== undefined && !await until(probe.start(), signal)) {
      throw new WorkError(`drill refused: the probe ${probe.text} is already failing: ${probe.lastError}`);
    }
    const limit = maxOutageMs === null ? {} : { maxMs: maxOutageMs };
    progress.requested = true;
    const begun = await until(client.drill({ group, how, consentPower, dryRun: false, ...limit }), signal);
    progress.begun = begun;
    const { carrier: activeServer, to, isolationMs, shortened } = begun;
    printMessage(`The drill of ${group} has started: ${to} is expected to take over from ${activeServer}.`);
    const begunMs = performance.now();
    const what = `${group} to serve clients again (at most ${formatMinimum(params.promisedMs)})`;
    await client.waiting.for(what, () => untilBack(client, params, { epoch, activeServer, probe, progress, signal }));
    await probe?.stop();
    // An isolated server can send its records only after the isolation.
    const silentMs = isolationMs === null ? 0 : begunMs + isolationMs + RECONNECT_MS - performance.now();
    await client.waiting.for(`the isolation of ${activeServer} to end`, () => delay(silentMs, signal));
    const { whyReport, missing, records } = await client.waiting.for(
      "the servers to send their history",
      () => until(historyOf(client, group, epoch, signal), signal),
    );
    const seen = probe === undefined ? null : measuredOutage(probe.checks);
    const fencing = how === "power" ? fencingOf(records, begun) : undefined;
    return {
      carrier: activeServer,
      probe: seen,
      whyReport,
      missing,
      movedBack: progress.movedBack,
      shortened,
      ...defined({ fencing }),
    };
  } catch (thrown) {
    throw signal.aborted ? new WorkError(interruptedText(params, progress)) : thrown;
  } finally {
    await probe?.stop(signal.aborted);
  }
}

/** Describes what continues, and what no longer happens, after the command was interrupted. */
function interruptedText({ group, how, maxOutageMs }: DrillParams, { requested, begun, movedBack }: Progress): string {
  if (!requested) return `interrupted before the drill of ${group} began: nothing was done`;
  if (begun === null) {
    return `interrupted: the drill of ${group} may have begun; \`baton status\` shows where the group is`;
  }
  const { carrier: activeServer, to, isolationMs } = begun;
  const unlimited = maxOutageMs === null
    ? ""
    : `; the automatic move back after ${duration(maxOutageMs)} of outage (--max-outage) is cancelled`;
  const continuation: Record<DrillMethod, string> = {
    move: movedBack ? `${group} is moving back to ${activeServer}` : `${group} is still moving to ${to}${unlimited}`,
    agent: `the failover of ${group} to ${to} continues`,
    isolation:
      `the failover of ${group} to ${to} continues, and the network isolation of ${activeServer} expires after ` +
      measured(isolationMs ?? 0),
    power: `the fencing of ${activeServer} continues. If fencing succeeds, ${group} fails over to ${to}, and ` +
      `${activeServer} stays powered off until you start it`,
  };
  return `this command was interrupted, but ${continuation[how]}. The command no longer measures the outage. ` +
    `To see how long the outage lasted, run \`baton why ${group}\` later`;
}

/** The state of a group, as the local agent sees it. */
interface GroupSnapshot {
  epoch: number;
  online: boolean;
}

/** Returns undefined if the agent does not respond: the drill may have killed it. */
async function stateOf(client: DrillClient, name: string): Promise<GroupSnapshot | undefined> {
  const status = await client.status().catch(() => undefined);
  const group = status?.view.groups.find((each) => each.name === name);
  return group && { epoch: group.epoch, online: group.servers.some(({ status }) => status === "online") };
}

/** Waits until clients are served again. Moves the group back if that takes too long. */
async function untilBack(
  client: DrillClient,
  { group, how, maxOutageMs, promisedMs }: DrillParams,
  { epoch, activeServer, probe, progress, signal }: {
    epoch: number;
    activeServer: string;
    probe: Probe | undefined;
    progress: Progress;
    signal: AbortSignal;
  },
): Promise<void> {
  const startedMs = performance.now();
  let answeredMs = startedMs;
  let servedMs = startedMs;
  /** Since when the group is online under a new epoch, on another server or the same one. */
  let backMs: number | undefined;
  for (let nowMs = startedMs; nowMs - startedMs < promisedMs + EXTRA_WAIT_MS; nowMs = performance.now()) {
    const seen = await until(stateOf(client, group), signal);
    if (seen !== undefined) answeredMs = nowMs;
    backMs = seen?.online && seen.epoch > epoch ? backMs ?? nowMs : undefined;
    // An agent that was killed on this server may not return, and then only the probe can show the recovery.
    if (nowMs - answeredMs > AGENT_RESTART_MS) backMs = answeredMs;
    if (backMs !== undefined && (probe === undefined || probe.servedSince(backMs))) return;
    if (probe === undefined ? seen?.online : probe.servedSince(0)) servedMs = nowMs;
    const downMs = nowMs - servedMs;
    if (how === "move" && !progress.movedBack && downMs > (maxOutageMs ?? Infinity)) {
      progress.movedBack = true;
      printMessage(`${group} has been unavailable for ${measured(downMs)}. Moving it back to ${activeServer}.`);
      const moved = client.operate("move", { group, to: activeServer });
      await until(moved.catch((thrown: Error) => printMessage(thrown.message)), signal);
    }
    await delay(POLL_INTERVAL_MS, signal);
  }
}

/** Returns the outage report of the drill, once the servers have recorded its end. */
async function historyOf(
  client: DrillClient,
  group: string,
  epoch: number,
  signal: AbortSignal,
): Promise<Pick<DrillRun, "whyReport" | "missing"> & { records: HistoryRecord[] }> {
  let records: HistoryRecord[] = [];
  const startedMs = performance.now();
  while (performance.now() - startedMs < HISTORY_TIMEOUT_MS) {
    const history = await client.history({ limit: RECORD_LIMIT }).catch(() => undefined);
    if (history !== undefined) {
      records = recordsIn(history.records);
      const whyReport = buildWhyReport(records, history.server, { group, nowMs: history.nowMs });
      if (whyReport.story?.drill && (whyReport.story.to?.epoch ?? 0) > epoch) {
        return { whyReport, missing: history.missing, records };
      }
    }
    await delay(POLL_INTERVAL_MS, signal);
  }
  return { whyReport: null, missing: [], records };
}

/** Returns the result of fencing since the latest drill, as recorded by the standby that fences in a power drill. */
function fencingOf(records: readonly HistoryRecord[], { carrier: activeServer, to }: DrillBegun): DrillRun["fencing"] {
  const reasons = records.filter(({ server }) => server === to).map(reasonIn);
  const start = reasons.findLastIndex((reason) => reason?.kind === "drill");
  let failed: DrillRun["fencing"];
  for (const reason of start < 0 ? [] : reasons.slice(start)) {
    if (reason?.kind === "fence-confirmed" && reason.peer === activeServer) {
      return { confirmed: true, message: reason.message };
    }
    if (reason?.kind === "fence-unconfirmed" && reason.peer === activeServer) {
      failed = { confirmed: false, message: reason.failure.message };
    }
  }
  return failed;
}

// The agent's API, as a drill uses it. Each request throws a `WorkError` when it is refused.

interface DrillClient extends Pick<AgentClient, "status" | "operate" | "waiting"> {
  drill(asked: Omit<DrillRequest, "by">): Promise<DrillBegun>;
  history(query: JoinedQuery): Promise<JoinedHistory>;
}

/** Wraps an agent client for a drill. */
export function drillClient(client: AgentClient): DrillClient {
  return {
    waiting: client.waiting,
    status: () => client.status(),
    operate: (operation, asked) => client.operate(operation, asked),
    drill: (asked) => client.post("drill", asked) as Promise<DrillBegun>,
    history: (query) => requestHistory(client, query),
  };
}
