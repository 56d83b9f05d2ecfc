/** The duration of the work on resources, and how often it fails. Both are drawn for each order. */
export interface Manners {
  activateMs: [number, number];
  activateFails: number;
  deactivateMs: [number, number];
  deactivateFails: number;
  /** The largest share of its budget that an emergency stop takes; above 1 it never ends in time. */
  emergencyStopShare: [number, number];
  /**
   * The time that the service needs from the first request to stop, however often it is asked. Baton can't see or
   * kill it, so only the end of the machine is faster. Left out: it stops as the other manners say.
   */
  stopsMs?: number;
  /** The only group that is so slow. Left out: all are. */
  slowGroup?: string | undefined;
}

/** Nothing fails, and everything is fast. */
export const CALM: Manners = {
  activateMs: [1, 20],
  activateFails: 0,
  deactivateMs: [1, 20],
  deactivateFails: 0,
  emergencyStopShare: [0.05, 0.5],
};
