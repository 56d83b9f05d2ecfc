/**
 * The parameters that determine how slow and unreliable the resources of a simulated machine are.
 *
 * @module
 */
import { sealedOptions } from "./options.ts";

/**
 * Whether Baton can track the processes of a service: `seen`, or one of the tracking gaps of `process_tracking.ts`.
 * Baton can't kill processes that it does not track.
 */
export const TRACKING_STATES = ["seen", "no-member", "no-cgroup", "client", "escaped", "login"] as const;

/** One of {@linkcode TRACKING_STATES}. */
export type TrackingState = typeof TRACKING_STATES[number];

/**
 * How long operations on a simulated machine's resources take, and how often they fail. Both are random per command: a
 * pair is the range of a duration, and `activateFails` and `deactivateFails` are probabilities.
 */
export interface WorkConditions {
  activateMs: [number, number];
  activateFails: number;
  deactivateMs: [number, number];
  deactivateFails: number;
  /** True if the agent is not permitted to kill a resource that fails to stop. */
  sparesResources?: boolean;
  /** The range of the share of its budget that self-fencing takes; above 1 it never finishes in time. */
  selfFencingShare: [number, number];
  /**
   * The time that a slow service needs from the first stop request, however often that is repeated. Absent: the service
   * is not slow, and the other fields determine its stop.
   */
  stopsMs?: number;
  /** True if the stop command of a slow service returns at once. */
  returnsEarly?: boolean;
  /** Whether Baton can track the slow service's processes. Default: `no-member`. */
  sight?: TrackingState;
  /** The only group whose service is slow. Default: all groups. */
  slowGroup?: string | undefined;
  /** True if the agent never begins self-fencing, so that not even its timeouts fire. */
  stalls?: boolean;
  /** The time until killed processes have exited. Default: 0. */
  exitMs?: number;
  /** The time until the cgroup freezer has paused the processes. Default: a few milliseconds. */
  freezeMs?: number | undefined;
  /** The additional duration of each startup cleanup. Default: 0. */
  startupCleanupMs?: number;
}

/** Nothing fails, and everything is fast. */
export const HEALTHY_WORK: WorkConditions = {
  activateMs: [1, 20],
  activateFails: 0,
  deactivateMs: [1, 20],
  deactivateFails: 0,
  selfFencingShare: [0.05, 0.5],
};

/** Returns a copy of the conditions that rejects unknown names. */
export function checkedWork(conditions: WorkConditions): WorkConditions {
  return sealedOptions("the conditions of a machine", conditions, {
    ...HEALTHY_WORK,
    sparesResources: true,
    stopsMs: true,
    returnsEarly: true,
    sight: true,
    slowGroup: true,
    stalls: true,
    exitMs: true,
    freezeMs: true,
    startupCleanupMs: true,
  });
}
