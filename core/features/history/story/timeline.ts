/**
 * Puts the records of several servers on one timeline. Wall clocks of servers differ, so no order follows from them.
 * Heartbeats carry the time of their sender, and each server measures how far the clocks of the others are ahead of its
 * own (`clock` records). The timeline follows these measurements from one incarnation to the next.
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
  /** The end of each order, by {@linkcode recordKey}. */
  outcomes: ReadonlyMap<string, Placed>;
  clocks: ClockDifference[];
  /** Returns the time at which the clock of an incarnation showed `atMs`; undefined for an unknown incarnation. */
  at(incarnation: string, atMs: number): number | undefined;
}

/** A measurement: when the clock of an incarnation has run for `ranMs`, the timeline is `originMs` further. */
interface Fix {
  ranMs: number;
  originMs: number;
}

interface Life {
  server: string;
  records: HistoryRecord[];
  fixes: Fix[];
  /** When the machine was suspended, and for how long. Its clock stood still meanwhile. */
  stops: { atMs: number; forMs: number }[];
}

/** Joins the records. `reference` is the server whose wall clock people look at. */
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
    // Nothing may have come from a server that was measured: it may be out of reach.
    if (record.event.type === "clock") lifeOf(record.event.incarnation, record.event.peer);
  }
  const fixed = [...lives.values()].filter(({ server, records }) => server === reference && records.length > 0);
  for (const life of fixed) life.fixes = ownFixes(life);
  // An incarnation that was measured by a fixed one becomes fixed itself, and may have measured others.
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
    // The wall clock of a server goes on from one life of its agent to the next.
    const known = fixed.findLast(({ server, records }) => server === life.server && records.length > 0);
    const [{ ranMs, originMs }] = ownFixes(life);
    life.fixes = [{ ranMs, originMs: originMs - (known ? aheadOf(known) : 0) }];
    if (known) measured.add(life);
  }

  const at = (incarnation: string, atMs: number) => {
    const life = lives.get(incarnation);
    return life === undefined || life.fixes.length === 0 ? undefined : placeOf(life, atMs);
  };
  // An agent may die before it was measured, and never tell its part. News of a group is recorded when it arrives.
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

/** The wall clock may be set while an agent runs. Its latest value is the one that people see. */
function ownFixes(life: Life): [Fix] {
  const { atMs, wallMs } = latestOf(life.records);
  const ranMs = ranFor(life, atMs);
  return [{ ranMs, originMs: wallMs - ranMs }];
}

/** Returns how far the wall clock was ahead of the timeline at the end of a life that was measured, in milliseconds. */
function aheadOf(life: Life): number {
  const { atMs, wallMs } = latestOf(life.records);
  return wallMs - placeOf(life, atMs);
}

function latestOf(records: readonly HistoryRecord[]): HistoryRecord {
  return records.reduce((last, record) => record.atMs >= last.atMs ? record : last);
}

/** Returns the fixes of the incarnations that `life` has measured, or that have measured it. */
function measuredBy(life: Life, lives: ReadonlyMap<string, Life>): Map<string, Fix[]> {
  const found = new Map<string, Fix[]>();
  /** The clock of `incarnation` showed `atMs` when that of `life` showed `ownMs`. */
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

/** Returns for how long the clock of `life` would have run if it had never stood still, in milliseconds. */
function ranFor({ stops }: Life, atMs: number): number {
  return stops.reduce((sumMs, stop) => stop.atMs <= atMs ? sumMs + stop.forMs : sumMs, atMs);
}

/**
 * Returns the place on the timeline of the time at which the clock of `life` showed `atMs`. It goes by the nearest
 * measurement, because clocks drift.
 */
function placeOf(life: Life, atMs: number): number {
  const ranMs = ranFor(life, atMs);
  const distance = (fix: Fix) => Math.abs(fix.ranMs - ranMs);
  return ranMs + life.fixes.reduce((nearest, fix) => distance(fix) < distance(nearest) ? fix : nearest).originMs;
}
