/** The journal events of `baton drill`, the failover rehearsal. */

/**
 * How a drill takes a group from its active server. `move`: a graceful switchover. `agent`: the agent there is killed.
 * `isolation`: the agent sends and receives nothing for a while. `power`: the fence powers off its machine.
 */
export type DrillMethod = "move" | "agent" | "isolation" | "power";

/** The result of a drill. Times are in milliseconds. */
export interface DrillResult {
  group: string;
  by: string;
  how: DrillMethod;
  /** The active server that lost the group. */
  carrier: string;
  /** True if a probe has measured the outage; false if it was derived from the history. */
  probed: boolean;
  /** How long clients were without the service; null if that is unknown, or the outage continues. */
  outageMs: number | null;
  /** The longest outage that `baton check` promises. */
  promisedMs: number;
  /** The longest outage with which the drill passes: `promisedMs`, or less if the operator set a lower limit. */
  limitMs: number;
}

/** The journal events of a drill, by kind. */
export interface DrillJournalEvents {
  /**
   * Operator `by` rehearses the loss of the active server (`carrier`), or a switchover. `forMs`: the length of an
   * isolation, else null.
   */
  "drill": { group: string; by: string; how: DrillMethod; carrier: string; forMs: number | null };
  "drill-ended": DrillResult;
  /** The isolation is over: this server sends and receives again. */
  "isolation-ended": { me: string };
}
