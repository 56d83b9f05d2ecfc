/**
 * Puts the history records of several servers on one timeline. The servers' wall clocks differ, so they can't order the
 * records. Instead, each agent measures the offsets of the other agents' monotonic clocks from their heartbeats
 * (`clock` records). The timeline chains these measurements from one incarnation (run of an agent) to the next.
 *
 * @module
 */
import { type HistoryRecord, recordKey } from "./record.ts";

/** A record with its time on the timeline, in milliseconds since 1970 by the wall clock of the reference server. */
export interface Placed {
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
  placed: Placed[];
  /** The outcome record of each order (a start or stop), by the order's {@linkcode recordKey}. */
  outcomes: ReadonlyMap<string, Placed>;
  clocks: ClockDifference[];
  /** Returns the time at which the clock of an incarnation showed `atMs`; undefined for an unknown incarnation. */
  at(incarnation: string, atMs: number): number | undefined;
}

/** Ties an incarnation's clock to the timeline: around the clock value `ranMs`, timeline time = clock + `originMs`. */
interface Fix {
  ranMs: number;
  originMs: number;
}

interface Life {
  server: string;
  records: HistoryRecord[];
  fixes: Fix[];
  /** When the machine slept, and for how long. Its monotonic clock stood still meanwhile. */
  stops: { atMs: number; forMs: number }[];
}

/** Merges the records. Times are given by the wall clock of the server `reference`. */
export function timelineOf(records: readonly HistoryRecord[], reference: string): Timeline {
  const lives = new Map<string, Life>();
  const lifeOf = (incarnation: string, server: string) => {
    const life = lives.get(incarnation) ?? { server, records: [], fixes: [], stops: [] };
    lives.set(incarnation, life);
    return life;
  };
  for (const record of records) {
    const { records, stops } = lifeOf(record.incarnation, record.server);
    records.push(record);
    if (record.event.type === "reason" && record.event.reason.kind === "suspended") {
      stops.push({ atMs: record.atMs, forMs: record.event.reason.forMs });
    }
    // A server whose clock was measured may be unreachable, and have no records here.
    if (record.event.type === "clock") lifeOf(record.event.incarnation, record.event.peer);
  }
  const fixed = [...lives.values()].filter(({ server, records }) => server === reference && records.length > 0);
  for (const life of fixed) life.fixes = ownFixes(life);
  // An incarnation that an anchored one has measured becomes anchored itself, and may have measured others.
  for (const life of fixed) {
    for (const [incarnation, fixes] of measuredBy(life, lives)) {
      const other = lives.get(incarnation);
      if (!other || fixed.includes(other)) continue;
      other.fixes = fixes;
      fixed.push(other);
    }
  }
  const measured = new Set(fixed);
  for (const life of lives.values()) {
    if (measured.has(life) || life.records.length === 0) continue;
    // A server's wall clock is continuous across restarts of its agent.
    const known = fixed.findLast(({ server, records }) => server === life.server && records.length > 0);
    const [{ ranMs, originMs }] = ownFixes(life);
    life.fixes = [{ ranMs, originMs: originMs - (known ? aheadOf(known) : 0) }];
    if (known) measured.add(life);
  }

  const at = (incarnation: string, atMs: number) => {
    const life = lives.get(incarnation);
    return life === undefined || life.fixes.length === 0 ? undefined : placeOf(life, atMs);
  };
  // An agent may die before its clock was measured, and never supply its records. A peer's group status is recorded on
  // arrival, so that record can serve as the anchor.
  for (const { event, incarnation, atMs } of records) {
    if (event.type !== "peer-group" || at(event.incarnation, 0) !== undefined) continue;
    lifeOf(event.incarnation, event.peer).fixes = [{
      ranMs: event.sentMs,
      originMs: at(incarnation, atMs)! - event.sentMs,
    }];
  }
  const placed = [...lives].flatMap(([incarnation, life]) =>
    life.records.map((record) => ({ record, ms: at(incarnation, record.atMs)! }))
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
    const life = lives.get(record.incarnation)!;
    clocks.set(record.server, {
      server: record.server,
      aheadMs: Math.round(record.wallMs - ms),
      measured: measured.has(life),
    });
  }
  return { reference, placed, outcomes, clocks: [...clocks.values()], at };
}

/** The wall clock may be adjusted while an agent runs. Its latest value is the one that users see. */
function ownFixes(life: Life): [Fix] {
  const { atMs, wallMs } = latestOf(life.records);
  const ranMs = ranFor(life, atMs);
  return [{ ranMs, originMs: wallMs - ranMs }];
}

/** Returns how far the wall clock was ahead of the timeline at the end of an anchored run. */
function aheadOf(life: Life): number {
  const { atMs, wallMs } = latestOf(life.records);
  return wallMs - placeOf(life, atMs);
}

function latestOf(records: readonly HistoryRecord[]): HistoryRecord {
  return records.reduce((last, record) => record.atMs >= last.atMs ? record : last);
}

/** Returns anchors for the incarnations that `run` has measured, or that have measured it. */
function measuredBy(life: Life, lives: ReadonlyMap<string, Life>): Map<string, Fix[]> {
  const found = new Map<string, Fix[]>();
  /** The clock of `incarnation` showed `atMs` when that of `run` showed `ownMs`. */
  const add = (incarnation: string, atMs: number, ownMs: number) => {
    const ranMs = ranFor(lives.get(incarnation)!, atMs);
    const fix = { ranMs, originMs: placeOf(life, ownMs) - ranMs };
    found.set(incarnation, [...found.get(incarnation) ?? [], fix]);
  };
  for (const { atMs, event } of life.records) {
    if (event.type === "clock") add(event.incarnation, atMs + event.aheadMs, atMs);
  }
  for (const [incarnation, { records }] of lives) {
    if (found.has(incarnation)) continue;
    for (const { atMs, event } of records) {
      if (event.type === "clock" && lives.get(event.incarnation) === life) add(incarnation, atMs, atMs + event.aheadMs);
    }
  }
  return found;
}

/** Returns the clock value `atMs` plus the time for which the machine had slept until then. */
function ranFor({ stops }: Life, atMs: number): number {
  return stops.reduce((sumMs, stop) => stop.atMs <= atMs ? sumMs + stop.forMs : sumMs, atMs);
}

/** Converts the clock value `atMs` of `run` to timeline time. It uses the nearest anchor, because clocks drift. */
function placeOf(life: Life, atMs: number): number {
  const ranMs = ranFor(life, atMs);
  const distance = (fix: Fix) => Math.abs(fix.ranMs - ranMs);
  return ranMs + life.fixes.reduce((nearest, fix) => distance(fix) < distance(nearest) ? fix : nearest).originMs;
}
