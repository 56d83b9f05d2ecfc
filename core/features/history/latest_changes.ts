/**
 * Tracks the latest change (start, move or outage) of each group, and the length of its outage, for the status and the
 * metrics. It is computed from the history, like `baton why`, so it also covers the time before the agent started.
 *
 * After an event of a group, its summary is refreshed twice: soon, and again once the servers have recorded and
 * measured everything. Only the old and the new active server are queried. The history's worker thread does the
 * computation.
 *
 * @module
 */
import type { WaitForLowLoad } from "../../agent/inbox.ts";
import type { GroupChanges, LatestChange } from "../../agent/reports.ts";
import { elapsed } from "../../base/deadline.ts";
import type { View } from "../../cluster/view.ts";
import { clearedBy } from "./outage/doubts.ts";
import { groupOf, type HistoryRecord } from "./outage/record.ts";
import type { Change } from "./outage/report.ts";
import type { HistoryQuery } from "./store.ts";

/** The parts of the agent that {@linkcode LatestChanges} uses. */
export interface LatestChangesParts {
  server: string;
  /** Returns the time on a monotonic clock, in milliseconds. */
  nowMs(): number;
  /** Returns the time on the wall clock, in milliseconds since 1970. */
  wallMs(): number;
  view(): Pick<View, "servers" | "groups">;
  /** Returns the changes that the records of this server and of `others` show, the latest last. */
  changes(group: string, query: HistoryQuery, others: readonly string[]): Promise<Change[]>;
}

/** The interval between two refreshes, and the delay after a failed one. */
const REFRESH_INTERVAL_MS = 2_000;
const RETRY_DELAY_MS = 30_000;
/** A refresh starts no further group after this time, so that a busy cluster gets few queries. */
const REFRESH_BUDGET_MS = 100;
/** The delay before the first refresh, because a starting agent needs the CPU and the disk. */
const FIRST_REFRESH_DELAY_MS = 6_000;
/** Within this time after an event, the servers have recorded and measured everything about it. */
const SETTLED_MS = 10_000;
/** The number of records of each server that are searched for a change. */
const RECORD_LIMIT = 500;
/** Records up to this long before the beginning and after the end of a change belong to it. */
const CHANGE_MARGIN_MS = 10_000;
/** Outages that end within this time of each other are the same one, computed twice. */
const SAME_OUTAGE_MS = 1_000;

type Timed = Omit<LatestChange, "agoMs"> & { ms: number };

interface GroupSummary {
  /** The time of the group's latest event, and of its latest refresh. */
  changedMs: number;
  refreshedMs: number;
  latest: Timed | null;
  outages: Tally;
  failovers: Tally;
}

/** Counts events that every refresh reports again, each only once. Times are on the monotonic clock. */
class Tally {
  count = 0;
  sumMs = 0;

  /** `latestMs`: the time of the latest counted event; initially, a time before all that should count. */
  constructor(private latestMs: number) {}

  /** Counts an event at `atMs` that lasted `forMs`, unless it was counted before. */
  add(atMs: number, forMs = 0): void {
    if (atMs < this.latestMs + SAME_OUTAGE_MS) return;
    this.latestMs = atMs;
    this.count += 1;
    this.sumMs += forMs;
  }
}

/** The latest changes of all groups, as one server knows them. */
export class LatestChanges {
  readonly #groups = new Map<string, GroupSummary>();
  readonly #startedMs: number;
  #hasRefreshed = false;
  /** True if the latest refresh ran out of time. */
  #isBehind = false;

  constructor(private readonly parts: LatestChangesParts) {
    this.#startedMs = parts.nowMs();
  }

  /** Marks the groups that a record of this server affects for a refresh. */
  addRecord(record: HistoryRecord): void {
    const { event } = record;
    const group = groupOf(record);
    const nowMs = this.parts.nowMs();
    if (group !== undefined) this.#of(group).changedMs = nowMs;
    // A server that has returned can supply the records of its absence.
    else if (event.type === "reason" && /^peer-(heard|silent|left)$/.test(event.reason.kind)) {
      for (const known of this.#groups.values()) known.changedMs = nowMs;
    } else if (event.type === "reason" && clearedBy(event.reason).length > 0) {
      // Such an entry names no group, but may end an outage.
      for (const known of this.#groups.values()) if (known.latest?.to === null) known.changedMs = nowMs;
    }
  }

  /** Notes that something has happened to a group on another server. */
  changed(group: string): void {
    this.#of(group).changedMs = this.parts.nowMs();
  }

  /** Returns what is known of each group. */
  view(): Record<string, GroupChanges> {
    const nowMs = this.parts.nowMs();
    return Object.fromEntries(
      [...this.#groups].map(([group, { latest, outages, failovers }]) => [group, {
        latest: latest && withAge(latest, nowMs),
        outages: outages.count,
        outagesMs: Math.round(outages.sumMs),
        failovers: failovers.count,
      }]),
    );
  }

  /** Refreshes periodically until `signal` aborts. */
  async watch(signal: AbortSignal, calm?: WaitForLowLoad): Promise<void> {
    for (let delayMs = FIRST_REFRESH_DELAY_MS; await elapsed(delayMs, signal);) {
      // Wait for low load, unless the refresh is behind: a server that stays overloaded would otherwise summarize only
      // a few groups per minute.
      await calm?.(signal, this.#isBehind ? 0 : undefined);
      if (signal.aborted) return;
      // A refresh fails if the database is unusable, which the problem list already reports.
      delayMs = await this.refresh() ? REFRESH_INTERVAL_MS : RETRY_DELAY_MS;
    }
  }

  /** Refreshes each group that has had an event. Returns false if the history can't be read. */
  async refresh(): Promise<boolean> {
    // The view of a large cluster is expensive to build. A group that is added to the configuration produces records,
    // so it is not missed.
    const isComplete = this.#hasRefreshed && !this.#isBehind;
    if (isComplete && ![...this.#groups.values()].some((known) => this.#isDue(known))) return true;
    const { groups, servers } = this.parts.view();
    this.#hasRefreshed = true;
    const names = groups.map(({ name }) => name);
    for (const group of this.#groups.keys()) if (!names.includes(group)) this.#groups.delete(group);
    const online = servers.filter(({ status }) => status === "online").map(({ name }) => name);
    const untilMs = this.parts.nowMs() + REFRESH_BUDGET_MS;
    const refreshedMs = ({ name }: { name: string }) => this.#groups.get(name)?.refreshedMs ?? -Infinity;
    for (const { name, known } of groups.toSorted((a, b) => refreshedMs(a) - refreshedMs(b) || 0)) {
      this.#isBehind = this.parts.nowMs() >= untilMs;
      if (this.#isBehind) break;
      // Skip a group whose location this server can't know (`known`): there is nothing new to report.
      if (known && this.#isDue(this.#of(name)) && !await this.#refreshGroup(name, online)) return false;
    }
    return true;
  }

  #isDue({ changedMs, refreshedMs }: GroupSummary): boolean {
    const settledMs = changedMs + SETTLED_MS;
    return refreshedMs <= changedMs || (refreshedMs < settledMs && this.parts.nowMs() >= settledMs);
  }

  async #refreshGroup(group: string, online: readonly string[]): Promise<boolean> {
    const known = this.#of(group);
    const atMs = this.parts.nowMs();
    const changes = await this.#changes(group, online).catch(() => null);
    if (changes === null) return false;
    known.refreshedMs = atMs;
    // The offset for converting from the wall clock, which may be adjusted, to the monotonic clock.
    const aheadMs = this.parts.wallMs() - this.parts.nowMs();
    for (const { from, to, servedMs, outageMs } of changes) {
      if (servedMs === null) continue;
      if (outageMs !== null && outageMs > 0) known.outages.add(servedMs - aheadMs, outageMs);
      if (from !== null && to !== null && from.server !== to.server) known.failovers.add(servedMs - aheadMs);
    }
    const latest = changes.at(-1);
    const ms = latest?.servedMs ?? latest?.began?.ms;
    if (latest === undefined || ms === undefined) return true;
    const { from, to, drill, outageMs, began } = latest;
    known.latest = {
      from: from?.server ?? null,
      to: to?.server ?? null,
      ms: ms - aheadMs,
      outageMs: outageMs && Math.round(outageMs),
      laterMs: began && (began.laterMs && Math.round(began.laterMs)),
      cutOffMs: Math.round(began?.cutOffMs ?? 0),
      drill: drill?.by ?? null,
      how: began?.how ?? null,
    };
    return true;
  }

  /**
   * Returns the changes, the latest last. This server's records show when the latest one happened and between which
   * servers; the records of those servers supply the rest.
   */
  async #changes(group: string, online: readonly string[]): Promise<Change[]> {
    const own = await this.parts.changes(group, { limit: RECORD_LIMIT }, []);
    const others = this.#others(own.at(-1), online);
    const beganMs = own.at(-1)?.began?.ms;
    const since = beganMs === undefined ? {} : { fromMs: Math.floor(beganMs - CHANGE_MARGIN_MS) };
    const changes = others.length === 0
      ? own
      : await this.parts.changes(group, { limit: RECORD_LIMIT, ...since }, others);
    const latest = changes.at(-1);
    if (!latest || latest.servedMs === null || latest.outageMs !== null) return changes;
    // So much has happened since that its beginning is not among these records.
    const then = { limit: RECORD_LIMIT, toMs: Math.ceil(latest.servedMs + CHANGE_MARGIN_MS) };
    const older = await this.parts.changes(group, then, this.#others(latest, online));
    const same = older.find(({ servedMs }) => Math.abs((servedMs ?? Infinity) - latest.servedMs!) < SAME_OUTAGE_MS);
    return same ? [...changes.slice(0, -1), same] : changes;
  }

  /** Returns the reachable peers that are involved in a change. */
  #others(change: Change | undefined, online: readonly string[]): string[] {
    const servers = [change?.from?.server, change?.to?.server];
    return online.filter((server) => server !== this.parts.server && servers.includes(server));
  }

  #of(group: string): GroupSummary {
    const known = this.#groups.get(group) ?? {
      changedMs: this.#startedMs,
      refreshedMs: -Infinity,
      latest: null,
      outages: new Tally(this.#startedMs - SAME_OUTAGE_MS),
      failovers: new Tally(this.#startedMs - SAME_OUTAGE_MS),
    };
    this.#groups.set(group, known);
    return known;
  }
}

function withAge({ ms, ...change }: Timed, nowMs: number): LatestChange {
  return { ...change, agoMs: Math.max(0, Math.round(nowMs - ms)) };
}
