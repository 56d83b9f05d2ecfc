/**
 * Time intervals, and their derivation from instants.
 *
 * @module
 */

/** From and to, in milliseconds. */
export interface Interval {
  fromMs: number;
  toMs: number;
}

/** Merges sorted instants into intervals: two that are at most `togetherMs` apart belong to the same one. */
export function merged(moments: readonly number[], togetherMs: number): Interval[] {
  const intervals: Interval[] = [];
  for (const ms of moments) {
    const last = intervals.at(-1);
    if (last && ms - last.toMs <= togetherMs) last.toMs = ms;
    else intervals.push({ fromMs: ms, toMs: ms });
  }
  return intervals;
}

/** Returns the gaps longer than `longMs` between sorted instants, including those at `fromMs` and at `toMs`. */
export function gaps(moments: readonly number[], fromMs: number, toMs: number, longMs: number): Interval[] {
  const times = [fromMs, ...moments.filter((ms) => ms > fromMs && ms < toMs), toMs];
  return times.slice(1).map((toMs, index) => ({ fromMs: times[index]!, toMs }))
    .filter(({ fromMs, toMs }) => toMs - fromMs > longMs);
}

/** Returns the sum of the lengths of intervals, as far as they lie between `fromMs` and `toMs`. */
export function totalMs(intervals: readonly Interval[], fromMs = -Infinity, toMs = Infinity): number {
  return intervals.reduce((sum, one) => sum + Math.max(0, Math.min(one.toMs, toMs) - Math.max(one.fromMs, fromMs)), 0);
}

/** Returns the length of the longest interval, or 0. */
export function longestMs(intervals: readonly Interval[]): number {
  return intervals.reduce((most, { fromMs, toMs }) => Math.max(most, toMs - fromMs), 0);
}
