/**
 * Finds out when an agent has ended that could not write it down: from the last signs of its life, and from what others
 * have noticed.
 *
 * @module
 */
import type { HistoryRecord } from "./record.ts";
import type { Placed, Timeline } from "./timeline.ts";

/**
 * Connections that close within so many intervals of the last heartbeat have closed because the agent ended. If they
 * close later, a network may have done it, and the agent may have served on.
 */
const SOON = 5;

/** The end of an agent. */
export interface Death {
  /** On the timeline, in milliseconds. */
  ms: number;
  /**
   * How much later it may have ended, in milliseconds, if it was heard until its end: until its next heartbeat, which
   * did not come. Null if nobody knows.
   */
  laterMs: number | null;
  /** The evidence. `agent-ended`: its connections were closed at `ms`. `silent`: this was the last sign of its life. */
  how: "agent-ended" | "silent";
  /** The record that shows it. */
  record: HistoryRecord;
}

/** A life of an agent. */
interface Life {
  server: string;
  incarnation: string;
}

/**
 * Returns the end of an agent; undefined if it lives, or if nobody knows. `replacedMs`: when another server had taken
 * its work, in milliseconds on the timeline; Infinity if none has.
 */
export function deathOf(timeline: Timeline, life: Life, replacedMs: number): Death | undefined {
  const signs = timeline.placed.flatMap((placed) => signOf(timeline, placed) ?? []);
  const own = signs.filter(({ incarnation, ms }) => incarnation === life.incarnation && ms <= replacedMs);
  const last = latest(own);
  if (last === undefined) return undefined;
  const silence = latest(own.filter(({ record }) => record.event.type === "last-heartbeat"));
  const intervalMs = silence?.record.event.type === "last-heartbeat" ? silence.record.event.intervalMs : 0;
  const silent = silence !== undefined && last.ms <= silence.ms + SOON * intervalMs;
  const again = signs.some(({ server, incarnation, ms }) =>
    server === life.server && incarnation !== life.incarnation && ms > last.ms
  );
  if (!silent && !again && replacedMs === Infinity) return undefined;
  const closed = timeline.placed.find(({ record: { event }, ms }) =>
    event.type === "connection-closed" && event.peer === life.server &&
    ms >= last.ms - intervalMs && ms <= last.ms + SOON * intervalMs
  );
  if (closed) return { ms: closed.ms, laterMs: 0, how: "agent-ended", record: closed.record };
  // A sign after the time of the next heartbeat means that heartbeats did not arrive any more, and so does this reason.
  const nextMs = silence === undefined ? -Infinity : silence.ms + intervalMs;
  const unclear = timeline.placed.some(({ record: { event }, ms }) =>
    event.type === "reason" && event.reason.kind === "peer-unclear" && event.reason.peer === life.server && ms > last.ms
  );
  const laterMs = unclear || last.ms > nextMs ? null : nextMs - last.ms;
  return { ms: last.ms, laterMs, how: "silent", record: last.record };
}

interface Sign extends Life, Placed {}

/** Returns whose life a record shows, and when: its writer's, or that of a server whose heartbeat it tells of. */
function signOf({ at }: Timeline, { record, ms }: Placed): Sign | undefined {
  const { event, server, incarnation } = record;
  if (event.type === "last-write") {
    return { server: event.peer, incarnation: event.incarnation, record, ms: ms - event.agoMs };
  }
  if (event.type !== "last-heartbeat" && event.type !== "peer-group") return { server, incarnation, record, ms };
  return { server: event.peer, incarnation: event.incarnation, record, ms: at(event.incarnation, event.sentMs) ?? ms };
}

function latest(signs: readonly Sign[]): Sign | undefined {
  return signs.reduce<Sign | undefined>((last, sign) => last && last.ms >= sign.ms ? last : sign, undefined);
}
