/**
 * Fetches the history records for `baton why`, and builds the requested outage report from them. It first uses the
 * latest records; if many were written since the outage, it fetches those from the time of the outage.
 *
 * @module
 */
import type { Reason } from "../../cluster/reasons.ts";
import type { HistoryRecord } from "./outage/record.ts";
import type { ReportQuery, WhyReport } from "./outage/report.ts";
import type { JoinedHistory, JoinedQuery } from "./joined_history.ts";
import type { HistoryQuery } from "./store.ts";

/** Selects the outage to report. */
export type OutageSelector = Omit<ReportQuery, "nowMs">;

/** An outage report, and the servers whose records are missing. */
export interface FoundOutageReport {
  whyReport: WhyReport;
  missing: JoinedHistory["missing"];
  /** The journal entries of the latest shutdowns and reboots by Baton, the latest first. Absent if there are none. */
  powerActions?: Reason[];
}

/**
 * Builds an outage report from records: `core/features/history/outage/report.ts`, called directly or on another thread.
 */
export type ReportBuilder = (
  records: HistoryRecord[],
  reference: string,
  wanted: ReportQuery,
) => WhyReport | Promise<WhyReport>;

/** The number of records to fetch from each server. */
const RECORD_LIMIT = 1_000;
/** Records up to this long after an outage may belong to it. */
const TRAILING_WINDOW_MS = 60_000;
/** The same moment, computed from different records, differs by less than this. */
const TIME_TOLERANCE_MS = 10;
/** The number of shutdowns and reboots that are listed with a report. */
const MAX_POWER_ACTIONS = 3;

/**
 * Returns the latest power actions without duplicates: if an agent stops soon after the boot, the next one reports the
 * action again.
 */
function powerActionsIn(records: readonly HistoryRecord[]): Pick<FoundOutageReport, "powerActions"> {
  const found = new Map<string, Reason>();
  for (const { event } of records) {
    const reason = event.type === "reason" ? event.reason : undefined;
    if (reason?.kind !== "power-action" && reason?.kind !== "switch-power-action") continue;
    found.set(`${reason.at} ${reason.me} ${reason.group}`, reason);
  }
  const latest = [...found.keys()].sort().reverse().slice(0, MAX_POWER_ACTIONS);
  return latest.length === 0 ? {} : { powerActions: latest.map((key) => found.get(key)!) };
}

/** Builds the outage report from the records that `ask` fetches. */
export async function findOutageReport(
  ask: (query: HistoryQuery) => Promise<JoinedHistory>,
  wanted: OutageSelector,
  buildReport: ReportBuilder,
): Promise<FoundOutageReport> {
  const { atMs } = wanted;
  const reportAt = async ({ records, server, nowMs }: JoinedHistory, atMs: number | undefined) =>
    await buildReport(records, server, { ...wanted, ...(atMs === undefined ? {} : { atMs }), nowMs });
  const history = await ask({
    limit: RECORD_LIMIT,
    ...(atMs === undefined ? {} : { toMs: atMs + TRAILING_WINDOW_MS }),
  });
  const first = await reportAt(history, atMs);
  // Records that were read without an agent don't show the current state.
  const whyReport = history.fromFile ? { ...first, now: [] } : first;
  const actions = powerActionsIn(history.records);
  const endMs = whyReport.story?.servedMs;
  const until = history.records.filter(({ wallMs }) => wallMs <= (endMs ?? Infinity) + TRAILING_WINDOW_MS);
  if (!endMs || until.length >= history.records.length / 2) return { whyReport, missing: history.missing, ...actions };
  // Much has happened since, so the records of the outage may not be among the latest ones. The older records don't
  // show the current state, so `now` is kept from the first query.
  const then = await ask({ limit: RECORD_LIMIT, toMs: Math.round(endMs + TRAILING_WINDOW_MS) });
  return {
    whyReport: { ...await reportAt(then, endMs + TIME_TOLERANCE_MS), now: whyReport.now },
    missing: then.missing,
    ...actions,
  };
}

declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** The records of this server and others. */
    history: {
      read(query: JoinedQuery): Promise<JoinedHistory>;
      why(wanted: OutageSelector): Promise<FoundOutageReport>;
    };
  }
}
