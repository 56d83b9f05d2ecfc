/**
 * The times of the demo: those of the agents' `timing`, and the limits for its steps.
 *
 * @module
 */

/** A `timing`, with the times that follow from it and from the machine. In milliseconds. */
export interface Times {
  /** As in `cluster.yaml`. */
  timing: string;
  detectionMs: number;
  /** The time between two heartbeats. */
  intervalMs: number;
  leaseMs: number;
  /** The dead man's switch may act this much earlier than Baton calculates. */
  switchMs: number;
  /** The time for the failover itself, after the detection time. */
  moveMs: number;
  /** The time for both agents to start, connect and bring the group online with cold caches. */
  startMs: number;
  /** The time for an operator's command to take effect. */
  operateMs: number;
  /** The tolerance between the outage that `baton why` reports and the one that clients saw. */
  exactMs: number;
}

const FAST: Times = {
  ...{ timing: "fast", detectionMs: 3_000, intervalMs: 200, leaseMs: 1_200, switchMs: 75 },
  ...{ moveMs: 500, startMs: 10_000, operateMs: 5_000, exactMs: 100 },
};

/**
 * With a virus scanner or under Wine, Windows needs tenths of a second to start a program. The `fast` timing leaves
 * self-fencing too little time for that.
 */
const ON_WINDOWS: Times = {
  ...{ timing: "{ detection: 6s }", detectionMs: 6_000, intervalMs: 500, leaseMs: 3_000, switchMs: 150 },
  ...{ moveMs: 2_000, startMs: 30_000, operateMs: 10_000, exactMs: 500 },
};

/** The shortest times that this system can meet. */
export const SHORTEST: Times = Deno.build.os === "windows" ? ON_WINDOWS : FAST;
