/**
 * The state of the rule for a hung disk (`hung_disk.ts`), which the voter reads too, and its times.
 *
 * @module
 */

/** The longest time for which a disk can hang before a write of the state waits for it. The agent ensures that. */
export const NOTICE_HANG_MS = 6_000;

/** The latest results of one check. They outlast the monitor's run, because the restart that follows may hang. */
interface CheckResults {
  group: string;
  /** When the latest check ended, if it got a real answer from the service; otherwise null. */
  answeredMs: number | null;
  /** Timeouts in a row. */
  timeouts: number;
  hasFailed: boolean;
}

/** The evidence about the groups that are active here, and the decisions so far. */
export interface HungDiskState {
  /** By the name of the monitor. */
  checks: Map<string, CheckResults>;
  /** The abandoned groups that are not cleaned up yet. */
  abandoned: Set<string>;
  /** Those of them that are fenced -> the epoch under which they ran. */
  fenced: Map<string, number>;
  /** True if the standby has to fence this server to get them. */
  awaitsFence: boolean;
}

/** Returns the state at the agent's start. */
export function newHungDisk(): HungDiskState {
  return { checks: new Map(), abandoned: new Set(), fenced: new Map(), awaitsFence: false };
}
