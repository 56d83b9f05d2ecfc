/**
 * The records of the history: what one server saw, decided and did. Each server writes its own records, and they are
 * merged when they are read (`timeline.ts`).
 *
 * @module
 */
import type { Cause, Failure } from "../../../cluster/events.ts";
import type { GroupStatus } from "../../../cluster/groups/status.ts";
import type { Reason } from "../../../cluster/reasons.ts";

/**
 * An observation, decision or action of one server.
 *
 * @api HistoryRecord
 */
export interface HistoryRecord {
  /** The server that wrote the record. */
  server: string;
  /** Identifies the run of the agent that wrote the record. */
  incarnation: string;
  /** The record's sequence number within that run of the agent; 0 for the event `alive`. */
  number: number;
  /** The time on that agent's monotonic clock, in milliseconds. */
  atMs: number;
  /** The server's wall-clock time, in milliseconds since 1970. It is never used to order records. */
  wallMs: number;
  /** The number of the record, of the same run, that caused this one. */
  cause?: number;
  /**
   * The event; its `type` determines its other fields.
   *
   * @opaque
   */
  event: HistoryEvent;
}

/** A command of the engine to start or stop a resource, or to self-fence a group (`emergency-stop`). */
export interface Order {
  do: "activate" | "deactivate" | "emergency-stop";
  group: string;
  epoch: number;
  /** Absent for self-fencing, which applies to the whole group. */
  resource?: string;
  cause?: Cause;
  attempt?: number;
}

/** Identifies a heartbeat of another server, which may be the only evidence if that server is lost. */
interface HeartbeatRef {
  peer: string;
  incarnation: string;
  /** When it was sent, on the clock of its sender. In milliseconds. */
  sentMs: number;
}

/** A check of a service, or of the clients' path to it, has begun to fail or passes again (`check_evidence.ts`). */
export type CheckEvent =
  | {
    type: "check-failed";
    group: string;
    epoch: number;
    monitor: string;
    of: "service" | "path";
    /** The time since the latest passing check began (null: none has passed), and since this one began. */
    passedAgoMs: number | null;
    failedAgoMs: number;
  }
  | { type: "check-passed"; group: string; monitor: string };

/** The content of a record. */
export type HistoryEvent =
  | CheckEvent
  /** A journal entry: an observation, a check result, a vote or a decision. */
  | { type: "reason"; reason: Reason }
  /** The engine has issued an order. */
  | { type: "order"; order: Order }
  /**
   * The order with the record number `of` has completed. `changedMs` is in milliseconds after the order:
   *
   * - for a start, when it sent its last change to a cloud API, not counting repetitions of an accepted one, or when
   *   it was ready for an address that needed no change (absent if neither, or if clients do not depend on it);
   * - for a stop, when it first affected clients (its end if it never did; absent means immediately).
   */
  | { type: "outcome"; of: number; tookMs: number; changedMs?: number; failure?: Failure }
  /** Another server has reported a new status of a group in its heartbeat. `hungMs`: how long its disk had hung. */
  | { type: "peer-group" } & HeartbeatRef & { group: string; epoch: number; status: GroupStatus; hungMs?: number }
  /**
   * The last heartbeat of a server that has become unreachable, or whose agent has restarted. `intervalMs`: the
   * heartbeat interval.
   */
  | { type: "last-heartbeat" } & HeartbeatRef & { intervalMs: number }
  /** An unreachable server still wrote to the witness, at most `agoMs` before this record. */
  | { type: "last-write"; peer: string; incarnation: string; agoMs: number }
  /** The connection to the agent of `peer` was closed from its side. */
  | { type: "connection-closed"; peer: string }
  /**
   * The clock of another incarnation is `aheadMs` ahead of the clock of this one. The error is at most `errorMs`. Both
   * in milliseconds.
   */
  | { type: "clock"; peer: string; incarnation: string; aheadMs: number; errorMs: number }
  /** The agent was alive. Each of these replaces the one before, so there is at most one for each incarnation. */
  | { type: "alive" }
  /** This many records could not be written. */
  | { type: "lost"; count: number };

/** Returns a unique key for a record. It also links an outcome to its order. */
export function recordKey({ incarnation, number }: Pick<HistoryRecord, "incarnation" | "number">): string {
  return `${incarnation} ${number}`;
}

/** Returns the group that a record is about; undefined if it is about no single one. */
export function groupOf({ event }: Pick<HistoryRecord, "event">): string | undefined {
  if (event.type === "reason") return event.reason.group;
  if ("group" in event) return event.group;
  return event.type === "order" ? event.order.group : undefined;
}

/**
 * The journal entries that show where a group was online, and when it ran without an agent (frozen for maintenance).
 */
const LASTING_KINDS: readonly string[] = [
  "online",
  "online-without",
  "resumed",
  "frozen",
  "adopted",
  "inherited",
  "thawed",
  "pin-ended",
];

/**
 * Returns whether a record is needed to interpret later ones, however old it is: it shows where a group was online, or
 * a clock offset.
 */
export function isLasting({ event }: Pick<HistoryRecord, "event">): boolean {
  if (event.type === "clock" || event.type === "peer-group") return true;
  return event.type === "reason" && LASTING_KINDS.includes(event.reason.kind);
}
