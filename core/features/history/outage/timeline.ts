/**
 * Puts the history records of several servers on one timeline. The servers' wall clocks differ, so they can't order the
 * records. Instead, each agent measures the offsets of the other agents' monotonic clocks from their heartbeats
 * (`clock` records). The timeline chains these measurements from one incarnation (run of an agent) to the next.
 *
 * @module
 */
import { type HistoryRecord, recordKey } from "./record.ts";

/** A record with its time on the timeline, in milliseconds since 1970 by the wall clock of the reference server. */
export interface PlacedRecord {
  record: HistoryRecord;
  ms: number;
}

/** The wall clock of a server, compared with that of the reference server. */
export interface ClockDifference {
  /** Another server. */
  server: string;
  /** How far that server's clock is ahead, in milliseconds. */
  aheadMs: number;
  /** False if the clock offset has not been measured. That server's times are then by its own wall clock. */
  measured: boolean;
}

/** The records of several servers in the order in which they happened. */
export interface Timeline {
  /** The server whose wall clock the times are given in. */
  reference: string;
  placed: PlacedRecord[];
  /** The outcome record of each order (a start or stop), by the order's {@linkcode recordKey}. */
  outcomes: ReadonlyMap<string, PlacedRecord>;
  clocks: ClockDifference[];
  /** Returns the time at which the clock of an incarnation showed `atMs`; undefined for an unknown incarnation. */
  at(incarnation: string, atMs: number): number | undefined;
}

/**
 * Ties an incarnation's clock to the timeline. Near the clock value `ranMs` (which includes the time that the machine
 * slept), timeline time = clock value + `originMs`.
 */
interface ClockAnchor {
  ranMs: number;
  originMs: number;
}

interface AgentRun {
  server: string;
  records: HistoryRecord[];
  anchors: ClockAnchor[];
  /** When the machine slept, and for how long. Its monotonic clock stood still meanwhile. */
  sleeps: { atMs: number; forMs: number }[];
}

/** Merges the records. Times are given by the wall clock of the server `reference`. */
export function timelineOf(records: readonly HistoryRecord[], reference: string): Timeline {
  const runs = new Map<string, AgentRun>();
  const runOf = (incarnation: string, server: string) => {
    const run = runs.get(incarnation) ?? { server, records: [], anchors: [], sleeps: [] };
    runs.set(incarnation, run);
    return run;
  };
  for (const record of records) {
    const { records, sleeps } = runOf(record.incarnation, record.server);
    records.push(record);
    if (record.event.type === "reason" && record.event.reason.kind === "suspended") {
      sleeps.push({ atMs: record.atMs, forMs: record.event.reason.forMs });
    }
    // A server whose clock was measured may be unreachable, and have no records here.
    if (record.event.type === "clock") runOf(record.event.incarnation, record.event.peer);
  }
  const anchored = [...runs.values()].filter(({ server, records }) => server === reference && records.length > 0);
  for (const run of anchored) run.anchors = wallClockAnchors(run);
  // An incarnation that an anchored one has measured becomes anchored itself, and may have measured others.
  for (const run of anchored) {
    for (const [incarnation, anchors] of anchorsVia(run, runs)) {
      const other = runs.get(incarnation);
      if (!other || anchored.includes(other)) continue;
      other.anchors = anchors;
      anchored.push(other);
    }
  }
  const measured = new Set(anchored);
  for (const run of runs.values()) {
    if (measured.has(run) || run.records.length === 0) continue;
    // A server's wall clock is continuous across restarts of its agent.
    const known = anchored.findLast(({ server, records }) => server === run.server && records.length > 0);
    const [{ ranMs, originMs }] = wallClockAnchors(run);
    run.anchors = [{ ranMs, originMs: originMs - (known ? aheadOf(known) : 0) }];
    if (known) measured.add(run);
  }

  const at = (incarnation: string, atMs: number) => {
    const run = runs.get(incarnation);
    return run === undefined || run.anchors.length === 0 ? undefined : toTimelineMs(run, atMs);
  };
  // An agent may die before its clock was measured, and never supply its records. A peer's group status is recorded on
  // arrival, so that record can serve as the anchor.
  for (const { event, incarnation, atMs } of records) {
    if (event.type !== "peer-group" || at(event.incarnation, 0) !== undefined) continue;
    runOf(event.incarnation, event.peer).anchors = [{
      ranMs: event.sentMs,
      originMs: at(incarnation, atMs)! - event.sentMs,
    }];
  }
  const placed = [...runs].flatMap(([incarnation, run]) =>
    run.records.map((record) => ({ record, ms: at(incarnation, record.atMs)! }))
  );
  placed.sort((a, b) =>
    a.ms - b.ms || (a.record.incarnation === b.record.incarnation ? a.record.number - b.record.number : 0)
  );
  const outcomes = new Map(placed.flatMap((one) => {
    const { incarnation, event } = one.record;
    return event.type === "outcome" ? [[recordKey({ incarnation, number: event.of }), one] as const] : [];
  }));
  const clocks = new Map<string, ClockDifference>();
  for (const { record, ms } of placed) {
    if (record.server === reference) continue;
    const run = runs.get(record.incarnation)!;
    clocks.set(record.server, {
      server: record.server,
      aheadMs: Math.round(record.wallMs - ms),
      measured: measured.has(run),
    });
  }
  return { reference, placed, outcomes, clocks: [...clocks.values()], at };
}

/**
 * Anchors a run by its latest wall-clock time. The wall clock may be adjusted while an agent runs, and its latest value
 * is the one that users see.
 */
function wallClockAnchors(run: AgentRun): [ClockAnchor] {
  const { atMs, wallMs } = latestOf(run.records);
  const ranMs = clockWithSleepMs(run, atMs);
  return [{ ranMs, originMs: wallMs - ranMs }];
}

/** Returns how far the wall clock was ahead of the timeline at the end of an anchored run. */
function aheadOf(run: AgentRun): number {
  const { atMs, wallMs } = latestOf(run.records);
  return wallMs - toTimelineMs(run, atMs);
}

function latestOf(records: readonly HistoryRecord[]): HistoryRecord {
  return records.reduce((last, record) => record.atMs >= last.atMs ? record : last);
}

/** Returns anchors for the incarnations that `run` has measured, or that have measured it. */
function anchorsVia(run: AgentRun, runs: ReadonlyMap<string, AgentRun>): Map<string, ClockAnchor[]> {
  const found = new Map<string, ClockAnchor[]>();
  /** The clock of `incarnation` showed `atMs` when that of `run` showed `ownMs`. */
  const add = (incarnation: string, atMs: number, ownMs: number) => {
    const ranMs = clockWithSleepMs(runs.get(incarnation)!, atMs);
    const anchor = { ranMs, originMs: toTimelineMs(run, ownMs) - ranMs };
    found.set(incarnation, [...found.get(incarnation) ?? [], anchor]);
  };
  for (const { atMs, event } of run.records) {
    if (event.type === "clock") add(event.incarnation, atMs + event.aheadMs, atMs);
  }
  for (const [incarnation, { records }] of runs) {
    if (found.has(incarnation)) continue;
    for (const { atMs, event } of records) {
      if (event.type === "clock" && runs.get(event.incarnation) === run) add(incarnation, atMs, atMs + event.aheadMs);
    }
  }
  return found;
}

/** Returns the clock value `atMs` plus the time for which the machine had slept until then. */
function clockWithSleepMs({ sleeps }: AgentRun, atMs: number): number {
  return sleeps.reduce((sumMs, sleep) => sleep.atMs <= atMs ? sumMs + sleep.forMs : sumMs, atMs);
}

/** Converts the clock value `atMs` of `run` to timeline time. It uses the nearest anchor, because clocks drift. */
function toTimelineMs(run: AgentRun, atMs: number): number {
  const ranMs = clockWithSleepMs(run, atMs);
  const distance = (anchor: ClockAnchor) => Math.abs(anchor.ranMs - ranMs);
  return ranMs +
    run.anchors.reduce((nearest, anchor) => distance(anchor) < distance(nearest) ? anchor : nearest).originMs;
}
