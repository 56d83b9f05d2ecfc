/**
 * Keeps `failback: auto` from flapping. A server from which a monitor has failed a group over gets it back only once
 * that monitor has passed there for a while: the *probation*. The wait grows with each relapse. Only a monitor that
 * also runs on a standby can show that the server has recovered.
 *
 * @module
 */

const FIRST_PROBATION_MS = 5_000;
const RELAPSE_FACTOR = 4;
/** The longest wait. A failover that comes this long after the end of a probation is no relapse. */
const HOUR_MS = 3_600_000;

/** The probation of one server with one monitor. */
export interface Probation {
  /** The groups that wait for the probation to end, with one entry per recorded error. Empty if it is over. */
  groups: readonly string[];
  relapses: number;
  /** Since when the monitor has been passing; null if it is not. */
  sinceMs: number | null;
  endedMs: number;
}

/** Returns the state before the first failover. */
export function newProbation(): Probation {
  return { groups: [], relapses: 0, sinceMs: null, endedMs: -Infinity };
}

/** Returns how long the monitor must pass. */
export function probationMs({ relapses }: Probation): number {
  return Math.min(HOUR_MS, FIRST_PROBATION_MS * RELAPSE_FACTOR ** relapses);
}

/** Notes that the monitor has failed a group over. */
export function beginProbation(probation: Probation, group: string, nowMs: number): void {
  if (probation.groups.length === 0) {
    probation.relapses = nowMs - probation.endedMs < HOUR_MS ? probation.relapses + 1 : 0;
  }
  probation.groups = [...probation.groups, group];
  probation.sinceMs = null;
}

/** Updates the probation with the monitor's state. Returns the groups that may fail back now. */
export function advanceProbation(probation: Probation, passes: boolean, nowMs: number): readonly string[] {
  const { groups } = probation;
  probation.sinceMs = passes ? probation.sinceMs ?? nowMs : null;
  if (probation.sinceMs === null || nowMs - probation.sinceMs < probationMs(probation)) return [];
  Object.assign(probation, { groups: [], sinceMs: null, endedMs: nowMs });
  return groups;
}
