/**
 * The history (the database of past events) of one agent. It records this server's events, and merges the records of
 * all servers to answer a query.
 *
 * @module
 */
import type { HeldConnection } from "../../agent/channel/client.ts";
import { type Ask, type Handler, handler, type RpcCaller } from "../../agent/channel/rpc.ts";
import type { Clock } from "../../agent/clock.ts";
import type { AgentParts } from "../../agent/extension.ts";
import type { Interconnect } from "../../agent/interconnect/interconnect.ts";
import type { Journal } from "../../agent/journal.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { Engine } from "../../cluster/engine.ts";
import { error, info, type Reason, warning } from "../../cluster/reasons.ts";
import type { HistoryTrouble } from "../../cluster/reasons/journal_events.ts";
import { findOutageReport, type FoundOutageReport, type OutageSelector } from "./find_outage.ts";
import { subjectOf } from "./check_evidence.ts";
import { HistoryFile } from "./history_file.ts";
import type { JoinedHistory, JoinedQuery } from "./joined_history.ts";
import { LatestChanges, type LatestChangesParts } from "./latest_changes.ts";
import { historyRpc, longPollRpc, MAX_RECORDS_PER_RESPONSE, toLocalClock } from "./rpcs.ts";
import type { WaitForLowLoad } from "../../agent/inbox.ts";
import { recordsIn } from "./record_schema.ts";
import { Recorder, type RecorderParts } from "./recorder.ts";
import type { HistoryQuery } from "./store.ts";
import type { HistoryRecord } from "./outage/record.ts";
import type { Change } from "./outage/report.ts";

/** The parts of the agent that the history uses. */
interface AgentHistoryParts extends Omit<RecorderParts, "add"> {
  stateDir: string;
  /** The other servers. */
  others: readonly string[];
  isReachable(server: string): boolean;
  record(reasons: readonly Reason[]): void;
  view: LatestChangesParts["view"];
}

/** The timeout for a query to another server or to the history thread. */
const QUERY_TIMEOUT_MS = 3_000;
/** The maximum number of records, over all servers, from which an outage report is built. */
const MAX_REPORT_RECORDS = 8_000;
/** The interval between two `alive` records. */
const ALIVE_INTERVAL_MS = 30_000;
/** The maximum total size of the records in one server's response, in characters. */
const MAX_RESPONSE_LENGTH = 1_500_000;

/** Creates the history of a new agent, and subscribes it to the journal. */
export function historyOf(
  agent: Pick<AgentParts, "config" | "server">,
  engine: Pick<Engine, "state" | "view" | "timingInUse" | "queries">,
  journal: Pick<Journal, "follow" | "record">,
  clock: Pick<Clock, "nowMs">,
): AgentHistory {
  const { config, server } = agent;
  const { incarnation } = engine.state().local;
  const history = new AgentHistory({
    stateDir: config.stateDir,
    server,
    incarnation,
    nowMs: () => clock.nowMs(),
    wallMs: () => Date.now(),
    get intervalMs() {
      return engine.timingInUse.intervalMs;
    },
    get others() {
      return [...engine.state().peers.keys()];
    },
    sendsClients: (group, resource) =>
      agent.config.groups.find(({ name }) => name === group)?.resources.find(({ name }) => name === resource)?.plugin
        .address ?? false,
    subjectOf: (monitor) => subjectOf(monitor, agent.config, engine.state().groups),
    heartbeat: (server) => engine.state().peers.get(server)?.heartbeat ?? null,
    isReachable: (server) => engine.queries.lastHeard(server)?.silentMs === null,
    record: (reasons) => journal.record(reasons),
    view: () => engine.view(),
  });
  journal.follow(history.recorder.reason);
  return history;
}

/** The history of one agent. */
export class AgentHistory {
  readonly recorder: Recorder;
  /** The latest change of each group. */
  readonly changes: LatestChanges;
  readonly #file: HistoryFile;
  readonly #validator = new RecordValidator();
  /** Aborts when the agent stops. */
  #signal = new AbortController().signal;
  #ask: Ask = () => Promise.reject(new Error("the interconnect is not open"));
  /** The handlers for other servers' RPCs. */
  readonly handlers: readonly Handler[] = [
    handler(historyRpc, (query, { signal }) => this.#selectOwn(toLocalClock(Date.now(), query), signal)),
    handler(longPollRpc, handleLongPoll),
  ];

  readonly #watched = new Set<string>();

  constructor(private readonly parts: AgentHistoryParts) {
    this.changes = new LatestChanges({
      ...parts,
      changes: (group, query, others) => this.#changes(group, query, others),
    });
    this.recorder = new Recorder({
      ...parts,
      get intervalMs() {
        return parts.intervalMs;
      },
      servingChanged: (group) => this.changes.changed(group),
      add: (record) => {
        this.#file.add(record);
        this.changes.addRecord(record);
      },
    });
    this.#file = new HistoryFile({
      dir: parts.stateDir,
      lost: (count) => this.recorder.lost(count),
      onProblem: (problem) =>
        parts.record([
          problem === null ? info({ kind: "history-back" }) : warning({ kind: "history-waits", problem }),
        ]),
      onSetAside: (path) => parts.record([error({ kind: "history-damaged", path })]),
    });
  }

  /** The reason why the records are not written now; null while they are. */
  get problem(): HistoryTrouble | null {
    return this.#file.problem;
  }

  /**
   * Runs the background work until `signal` aborts, including the detection of other agents' exits. From now on,
   * queries to other servers use `interconnect`.
   */
  async watch(
    interconnect: Pick<Interconnect, "ask" | "hold">,
    signal: AbortSignal,
    calm?: WaitForLowLoad,
  ): Promise<void> {
    this.#ask = interconnect.ask;
    this.#signal = signal;
    await Promise.all([
      this.#recordAlive(signal),
      this.changes.watch(signal, calm),
      this.watchPeerExits(interconnect, signal),
    ]);
  }

  /** Watches for the exit of each peer's agent that is not watched yet, until `signal` aborts. */
  async watchPeerExits(interconnect: Pick<Interconnect, "hold">, signal: AbortSignal): Promise<void> {
    await Promise.all(
      this.parts.others.filter((server) => !this.#watched.has(server)).map((server) => {
        this.#watched.add(server);
        return watchPeerExit(
          (within) => interconnect.hold(server, longPollRpc, within),
          () => this.recorder.connectionClosed(server),
          signal,
          () => this.parts.isReachable(server),
        );
      }),
    );
  }

  /** Merges the records of several servers. Servers that don't respond, or don't exist, are listed in `missing`. */
  async read({ servers, ...query }: JoinedQuery): Promise<JoinedHistory> {
    const known = [this.parts.server, ...this.parts.others];
    const unknown = servers?.filter((name) => !known.includes(name)) ?? [];
    const why = `the cluster has no such server; its servers are ${known.toSorted().join(", ")}`;
    const missing: JoinedHistory["missing"] = unknown.map((server) => ({ server, why }));
    const parts = await Promise.all(known.map(async (server) => {
      if (servers?.includes(server) === false) return [];
      try {
        if (server === this.parts.server) {
          return await bounded(this.#signal, QUERY_TIMEOUT_MS, (within) => this.#selectOwn(query, within));
        }
        const asked = { ...query, nowMs: Date.now() };
        const received = await bounded(
          this.#signal,
          QUERY_TIMEOUT_MS,
          (within) => this.#ask(server, historyRpc, asked, within),
        );
        return await this.#validator.validate(received, this.#signal);
      } catch (thrown) {
        missing.push({ server, why: thrown instanceof Error ? thrown.message : String(thrown) });
        return [];
      }
    }));
    return { server: this.parts.server, nowMs: Date.now(), records: parts.flat(), missing };
  }

  /** Builds the requested outage report from the records of all servers. */
  async why(wanted: OutageSelector): Promise<FoundOutageReport> {
    // The more servers there are, the fewer records each may send, because all of them pass through this thread.
    const limit = Math.ceil(MAX_REPORT_RECORDS / (this.parts.others.length + 1));
    const ask = (query: HistoryQuery) => this.read({ ...query, limit: Math.min(query.limit, limit) });
    return await findOutageReport(
      ask,
      wanted,
      (records, reference, wanted) =>
        bounded(
          this.#signal,
          QUERY_TIMEOUT_MS,
          (within) => this.#file.findOutageReport({ records, reference, wanted }, within),
        ),
    );
  }

  /** Writes the remaining records if the disk accepts them promptly, and closes the database. */
  close(): Promise<void> {
    return this.#file.close();
  }

  /** Stops immediately, without writing the remaining records. */
  end(): void {
    this.#file.end();
  }

  /** Periodically records that the agent is alive, in case no other server survives to record when it died. */
  async #recordAlive(signal: AbortSignal): Promise<void> {
    do this.#file.add(this.recorder.alive()); while (await elapsed(ALIVE_INTERVAL_MS, signal));
  }

  async #changes(group: string, query: HistoryQuery, servers: readonly string[]): Promise<Change[]> {
    const { records } = servers.length === 0 ? { records: [] } : await this.read({ ...query, servers });
    const asked = { group, reference: this.parts.server, query, others: [...records, this.recorder.alive()] };
    return await bounded(this.#signal, QUERY_TIMEOUT_MS, (within) => this.#file.changes(asked, within));
  }

  async #selectOwn(query: HistoryQuery, signal: AbortSignal): Promise<HistoryRecord[]> {
    const limit = Math.min(query.limit, MAX_RECORDS_PER_RESPONSE);
    const records = await this.#file.select({ ...query, limit }, signal);
    let length = 0;
    const first = records.findLastIndex((record) =>
      (length += JSON.stringify(record.event).length + 200) > MAX_RESPONSE_LENGTH
    );
    return [...records.slice(first + 1), this.recorder.alive()];
  }
}

/** The number of records that are validated at a time, which takes a few milliseconds. */
const SLICE_SIZE = 100;

/**
 * Validates other servers' records in slices, one slice at a time across all callers. This runs on the thread that
 * renews the leases, and thousands of records at once would delay it.
 */
export class RecordValidator {
  #latest: Promise<unknown> = Promise.resolve();

  /** Returns the records in `values` that this version knows; fewer if `signal` aborts. */
  validate(values: readonly unknown[], signal: AbortSignal): Promise<HistoryRecord[]> {
    const before = this.#latest;
    const work = async () => {
      await before;
      const records: HistoryRecord[] = [];
      for (let at = 0; at < values.length && await elapsed(0, signal); at += SLICE_SIZE) {
        records.push(...recordsIn(values.slice(at, at + SLICE_SIZE)));
      }
      return records;
    };
    const checked = work();
    this.#latest = checked;
    return checked;
  }
}

// The code below detects immediately when another server's agent exits. Heartbeats show that only after the detection
// time, and without the exact moment; but the kernel closes the connections of a dead process at once.
//
// Each agent therefore keeps a long-poll request open to each other agent. No cluster decision depends on this: it only
// lets the history show when an outage began, and whether an agent or a whole machine was lost.

/** The long poll is answered after this time, because no RPC may stay open for ever. */
const LONG_POLL_MS = 45_000;
/** The timeout of the long poll, in case the network drops the close of a connection. */
const LONG_POLL_TIMEOUT_MS = 55_000;
/** The delay before reconnecting after a connection that did not last. */
const RECONNECT_DELAY_MS = 3_000;
/** The delay after a failure to connect. It is short, because an agent may run a group soon after it starts. */
const UNREACHABLE_DELAY_MS = 500;

/** Responds to another agent's long poll after a while, or when this agent stops. */
export async function handleLongPoll(_asked: null, { signal }: RpcCaller): Promise<null> {
  await elapsed(LONG_POLL_MS, signal);
  return null;
}

/** Keeps a long poll open to a peer until `signal` aborts. Calls `closed` whenever the peer closes the connection. */
export async function watchPeerExit(
  hold: (signal: AbortSignal) => Promise<HeldConnection>,
  closed: () => void,
  signal: AbortSignal,
  isReachable = (): boolean => true,
): Promise<void> {
  while (!signal.aborted) {
    // Connection attempts cost CPU time on both servers, and overload may be why the peer is unreachable.
    while (!isReachable()) if (!await elapsed(UNREACHABLE_DELAY_MS, signal)) return;
    const startedMs = performance.now();
    const result = await hold(AbortSignal.any([signal, AbortSignal.timeout(LONG_POLL_TIMEOUT_MS)]));
    if (signal.aborted) return;
    if (result === "closed") closed();
    if (result === "unreached") await elapsed(UNREACHABLE_DELAY_MS, signal);
    else if (result === "closed" || performance.now() - startedMs < RECONNECT_DELAY_MS) {
      await elapsed(RECONNECT_DELAY_MS, signal);
    }
  }
}
