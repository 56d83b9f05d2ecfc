/**
 * The records of the history: what one server saw, decided and did. Each server writes its own records, and they are
 * joined when somebody reads them (`timeline.ts`).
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

/** An order to a resource or a group. */
export interface Order {
  do: "activate" | "deactivate" | "emergency-stop";
  group: string;
  epoch: number;
  /** Absent for an emergency stop, which is about the whole group. */
  resource?: string;
  cause?: Cause;
  attempt?: number;
}

/** A heartbeat of another server, which may be all that is left of it. */
interface Heard {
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
  /** An observation, a verdict, a vote or a decision: the line of the journal. */
  | { type: "reason"; reason: Reason }
  /** An order was given. */
  | { type: "order"; order: Order }
  /**
   * The order with the number `of` has ended. `changedMs`, in milliseconds after the order: when a start sent its last
   * change to a cloud (absent if it sent none, or if clients do not depend on it); when a stop first took something
   * from clients (its end if it took nothing; absent: at once).
   */
  | { type: "outcome"; of: number; tookMs: number; changedMs?: number; failure?: Failure }
  /** Another server has told that a group has another status there. */
  | { type: "peer-group" } & Heard & { group: string; epoch: number; status: GroupStatus }
  /**
   * The last heartbeat of a server that has become silent, or whose agent was started again. `intervalMs`: the time
   * between two heartbeats.
   */
  | { type: "last-heartbeat" } & Heard & { intervalMs: number }
  /**
   * Another server wrote to the witness, although it was not heard any more. It did so at most `agoMs` before this
   * record, in milliseconds.
   */
  | { type: "last-write"; peer: string; incarnation: string; agoMs: number }
  /** The connection that the agent of `peer` kept open was closed at its end. */
  | { type: "connection-closed"; peer: string }
  /**
   * The clock of another incarnation is `aheadMs` ahead of the clock of this one. The error is at most `errorMs`. Both
   * in milliseconds.
   */
  | { type: "clock"; peer: string; incarnation: string; aheadMs: number; errorMs: number }
  /** The agent was alive. Each of these replaces the one before, so there is at most one for each incarnation. */
  | { type: "alive" }
  /** So many records could not be written. */
  | { type: "lost"; count: number };

/** Returns a key for a record that no other one has. An order and its outcome name each other by it. */
export function recordKey({ incarnation, number }: Pick<HistoryRecord, "incarnation" | "number">): string {
  return `${incarnation} ${number}`;
}

/** Returns the group that a record is about; undefined if it is about no single one. */
export function groupOf({ event }: Pick<HistoryRecord, "event">): string | undefined {
  if (event.type === "reason") return event.reason.group;
  if ("group" in event) return event.group;
  return event.type === "order" ? event.order.group : undefined;
}

/** Where a group was online, and when it needed no agent there. */
const LASTING: readonly string[] = [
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
 * Returns whether later records need this one to be understood, however old it is: where a group was online, and how
 * clocks differ.
 */
export function isLasting({ event }: Pick<HistoryRecord, "event">): boolean {
  if (event.type === "clock" || event.type === "peer-group") return true;
  return event.type === "reason" && LASTING.includes(event.reason.kind);
}
