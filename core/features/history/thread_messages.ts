/**
 * The messages between the agent (`history_file.ts`) and the worker thread of the history (`store_thread.ts`).
 *
 * @module
 */
import type { HistoryRecord } from "./outage/record.ts";
import type { Change, ReportQuery, WhyReport } from "./outage/report.ts";
import type { HistoryQuery, StoreFault, StoreLimits } from "./store.ts";

/** Requests the changes of a group that this server's selected records and `others` show. */
export interface ChangesQuery {
  group: string;
  /** The server whose wall clock the times are given in. */
  reference: string;
  query: HistoryQuery;
  others: HistoryRecord[];
}

/** Requests an outage report from the records of several servers. */
export interface OutageReportQuery {
  records: HistoryRecord[];
  /** The server whose wall clock the times are given in. */
  reference: string;
  wanted: ReportQuery;
}

/** A request to the worker thread that owns the history database. It handles them one at a time. */
export type ToStore =
  & { id: number }
  & (
    | { do: "append"; records: HistoryRecord[] }
    | { do: "select"; query: HistoryQuery }
    | { do: "changes" } & ChangesQuery
    | { do: "find-story" } & OutageReportQuery
    | { do: "close" }
  );

/** The first message to the thread: where the database is. */
export interface StoreStart {
  dir: string;
  limits?: StoreLimits;
}

/** The thread's response. `setAside`: the new path of a damaged database, which was replaced by an empty one. */
export type FromStore =
  & { id: number; setAside?: string }
  & ({ ok: true; records?: HistoryRecord[]; changes?: Change[]; told?: WhyReport } | { ok: false; fault: StoreFault });
