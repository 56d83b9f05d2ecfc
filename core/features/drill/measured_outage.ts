/** Computes the outage that clients saw from the checks of a drill's probe (`probe.ts`). */

/** One check of the probe. Times are on one clock, in milliseconds. */
export interface Check {
  startedMs: number;
  endedMs: number;
  served: boolean;
}

/** The outage as clients see it. */
export interface MeasuredOutage {
  /**
   * From the start of the first failed check to the first success after the last failed one; null if the outage
   * continues.
   */
  outageMs: number | null;
  failed: number;
  checks: number;
}

/** Returns the outage. The checks may overlap, and must be sorted by their start. */
export function measuredOutage(checks: readonly Check[]): MeasuredOutage {
  const first = checks.findIndex(({ served }) => !served);
  const failed = checks.filter(({ served }) => !served).length;
  if (first < 0) return { outageMs: 0, failed, checks: checks.length };
  const after = checks.slice(checks.findLastIndex(({ served }) => !served) + 1);
  const servedMs = after.length === 0 ? null : Math.min(...after.map(({ endedMs }) => endedMs));
  return {
    outageMs: servedMs === null ? null : servedMs - checks[first]!.startedMs,
    failed,
    checks: checks.length,
  };
}
