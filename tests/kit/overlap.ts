/**
 * The one way in which the labs judge an overlap: a time in which two servers were active at once. A lab decides what
 * counts as active and how much overlap is noise, and records each server's activity as intervals.
 *
 * @module
 */
import { type Interval, totalMs } from "./intervals.ts";

/** The intervals in which each server was active. */
export type Activity = readonly (readonly Interval[])[];

/** Turns the samples of one server into intervals. Each reaches only from its first sample to its last. */
export class Presence {
  readonly times: Interval[] = [];
  /** The result of the latest sample. */
  isThere = false;

  /** @param maxGapMs the state between two samples that are further apart counts as unknown */
  constructor(private readonly maxGapMs = Infinity) {}

  /** Records a sample that was taken at some time between `askedMs` and `answeredMs`. */
  note(isThere: boolean, askedMs: number, answeredMs = askedMs): void {
    const open = this.isThere ? this.times.at(-1) : undefined;
    if (isThere && open && askedMs - open.toMs <= this.maxGapMs) open.toMs = askedMs;
    else if (isThere) this.times.push({ fromMs: answeredMs, toMs: answeredMs });
    this.isThere = isThere;
  }
}

/** Returns whether `next` begins while `old` lasts. It may be a single instant, and may begin as `old` ends. */
export function beginsDuring(next: Interval, old: Interval): boolean {
  return next.fromMs >= old.fromMs && next.fromMs < old.toMs;
}

/** Returns all overlaps, including those of a single instant, which have no length. */
export function overlapsOf(activity: Activity): Interval[] {
  return overlapsByPair(activity).flat();
}

/** Returns the longest time for which the same two servers overlapped in all, between `fromMs` and `toMs`. */
export function overlapMs(activity: Activity, fromMs = -Infinity, toMs = Infinity): number {
  return Math.max(0, ...overlapsByPair(activity).map((overlaps) => totalMs(overlaps, fromMs, toMs)));
}

function overlapsByPair(activity: Activity): Interval[][] {
  return activity.flatMap((one, index) => activity.slice(index + 1).map((other) => overlapsBetween(one, other)));
}

function overlapsBetween(one: readonly Interval[], other: readonly Interval[]): Interval[] {
  return one.flatMap((a) =>
    other.filter((b) => beginsDuring(a, b) || beginsDuring(b, a))
      .map((b) => ({ fromMs: Math.max(a.fromMs, b.fromMs), toMs: Math.min(a.toMs, b.toMs) }))
  );
}
