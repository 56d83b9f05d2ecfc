import type { HistoryRecord } from "./outage/record.ts";
import type { HistoryQuery } from "./store.ts";

/** The records of several servers. */
export interface JoinedHistory {
  /** The server that was asked. */
  server: string;
  /** Its wall clock, in milliseconds since 1970. */
  nowMs: number;
  records: HistoryRecord[];
  /** Servers whose records are missing, with the reason. */
  missing: {
    /** A server whose records are missing. */
    server: string;
    /** Why the records are missing. */
    why: string;
  }[];
  /** Present if the records were read directly from the database of `server`, without an agent. */
  fromFile?: true;
}

/** Selects records of servers; no `servers` means all. */
export interface JoinedQuery extends HistoryQuery {
  servers?: readonly string[];
}
