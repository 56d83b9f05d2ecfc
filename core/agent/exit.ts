/**
 * The exit statuses of the agent, and the time limits of its shutdown.
 *
 * @module
 */
import type { GroupState } from "../cluster/groups/group_state.ts";
import { agentExitMs } from "../cluster/stopping/stop_budget.ts";
import { MAX_POWER_MS } from "./power/power_actions.ts";

// The service manager uses the exit status of `baton run` to decide whether to restart the agent. docs/setup.md has the
// table for users.

/** The exit statuses of an agent. */
export const EXIT_STATUS = {
  /** The agent was asked to stop, and has left the cluster gracefully. */
  stopped: 0,
  /** Something forced the agent to exit, or kept it from starting. The next start may succeed. */
  forced: 1,
  /** The arguments or the configuration are invalid. Every start fails in the same way until they are corrected. */
  invalid: 2,
  /**
   * The final action `stop-service` has stopped the agent. It stays down until an operator has investigated and starts
   * it.
   */
  finalAction: 3,
} as const;

/** The exit status of an agent that has run. */
type AgentExitStatus = Exclude<(typeof EXIT_STATUS)[keyof typeof EXIT_STATUS], 2>;

/** The time limit of a graceful shutdown. */
export const CLOSE_TIMEOUT_MS = 5_000;
/** The time limit if a group may still be up: its dead man's switch stops it only once this process has exited. */
const FORCED_CLOSE_TIMEOUT_MS = 300;
/** The longest time that a final action waits for its notifications to be sent. */
const MAX_NOTIFICATION_WAIT_MS = 5_000;
/** How long the exit waits for a shutdown or reboot in progress, so as not to cut it short. */
export const POWER_ACTION_WAIT_MS: number = MAX_NOTIFICATION_WAIT_MS + MAX_POWER_MS + 6_000;

/**
 * Returns how long a final action (stopping the agent or the machine) may wait for its notifications, in milliseconds.
 *
 * If every group here is down or frozen (in maintenance mode), no other server depends on the action. While a group is
 * up under a lease, the wait is limited to a quarter of the remaining lease, so the action still begins before
 * self-fencing would. In every other case another server may depend on the action, so there is no wait.
 */
export function notificationWaitMs(
  groups: Iterable<Pick<GroupState, "name" | "phase" | "lost" | "frozen">>,
  leaseLeftMs: (group: string) => number,
): number {
  const allowed = [...groups].map(({ name, phase, lost, frozen }) => {
    if (phase === "offline" || frozen) return Infinity;
    return !lost && LEASED_PHASES.includes(phase) ? Math.max(0, leaseLeftMs(name) / 4) : 0;
  });
  return Math.min(MAX_NOTIFICATION_WAIT_MS, ...allowed);
}

const LEASED_PHASES: readonly GroupState["phase"][] = ["activating", "online", "deactivating", "stuck"];

/** Returns the time that an agent has to close everything, in milliseconds. */
export function closeTimeoutMs(ended: AgentExit, stopMs: number): number {
  return isGracefulExit(ended) ? CLOSE_TIMEOUT_MS : Math.min(FORCED_CLOSE_TIMEOUT_MS, agentExitMs(stopMs));
}

/**
 * Returns the result of an exit that the engine ordered. `final`: a final action caused it. `again`: the agent is to
 * restart. `internalError`: an uncaught error of the agent, if there was one.
 */
export function agentExitOf(
  reason: string,
  final: boolean,
  again: boolean,
  internalError: string | undefined,
): AgentExit {
  if (internalError !== undefined) return { status: EXIT_STATUS.forced, reason: internalError };
  const status = final ? EXIT_STATUS.finalAction : EXIT_STATUS.stopped;
  return { status, reason, ...(again && !final ? { again: true } : {}) };
}

/** How and why an agent has stopped. */
export interface AgentExit {
  status: AgentExitStatus;
  /** True if a group may have been left up. The dead man's switches stop it once the process has exited. */
  left?: true;
  reason: string;
  /** The agent left gracefully, to restart with the configuration that is on disk now. */
  again?: true;
}

/** Returns true if nothing is up any more, so that the shutdown need not hurry. */
export function isGracefulExit({ status, left }: AgentExit): boolean {
  return status !== EXIT_STATUS.forced && !left;
}
