/** Baton sees the processes of a service, or does not for a reason of `sight.ts`. It can't kill what it does not see. */
export const SIGHTS = ["seen", "no-member", "no-cgroup", "client", "escaped", "login"] as const;

/** One of {@linkcode SIGHTS}. */
export type Sight = typeof SIGHTS[number];

/** The duration of the work on resources, and how often it fails. Both are drawn for each order. */
export interface Conditions {
  activateMs: [number, number];
  activateFails: number;
  deactivateMs: [number, number];
  deactivateFails: number;
  /** The largest share of its budget that an emergency stop takes; above 1 it never ends in time. */
  emergencyStopShare: [number, number];
  /**
   * The time that the service needs from the first request to stop, however often it is asked. Left out: it stops as
   * the other manners say.
   */
  stopsMs?: number;
  /** True if the stop command of such a service returns at once. */
  returnsEarly?: boolean;
  /** The way in which Baton finds its processes. Left out: `no-member`. */
  sight?: Sight;
  /** The only group that is so slow. Left out: all are. */
  slowGroup?: string | undefined;
  /** True if the agent never gets to an emergency stop, so that not even its timeouts answer. */
  stalls?: boolean;
  /** The time until killed processes have exited. Left out: none. */
  exitMs?: number;
  /** The time until a freeze takes effect. Left out: a few milliseconds. */
  freezeMs?: number | undefined;
  /** The additional time of each sweep. Left out: none. */
  sweepMs?: number;
}

/** Nothing fails, and everything is fast. */
export const CALM: Conditions = {
  activateMs: [1, 20],
  activateFails: 0,
  deactivateMs: [1, 20],
  deactivateFails: 0,
  emergencyStopShare: [0.05, 0.5],
};
