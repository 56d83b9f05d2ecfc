/**
 * The times and the results of an agent's end.
 *
 * @module
 */
import type { GroupState } from "../cluster/groups/group_state.ts";
import { endMs } from "../cluster/stopping/stop_budget.ts";
import { MAX_POWER_MS } from "./power/machine_end.ts";

// The exit statuses of `baton run`. A service manager decides by them whether it starts the agent again. The table for
// people is in docs/setup.md.

/** The exit statuses of an agent. */
export const EXIT_STATUS = {
  /** The agent was asked to stop, and has left in order. */
  stopped: 0,
  /** Something forced the agent to end, or kept it from starting. The next start may succeed. */
  forced: 1,
  /** The arguments or the file are wrong. Every start ends in the same way until they are corrected. */
  wrong: 2,
  /** A final action (stop-service) has ended the agent. It stays down until somebody has looked and starts it. */
  finalAction: 3,
} as const;

/** The exit status of an agent that has run. */
type AgentExitStatus = Exclude<(typeof EXIT_STATUS)[keyof typeof EXIT_STATUS], 2>;

/** An orderly end takes no longer than this, in milliseconds. */
export const CLOSE_MS = 5_000;
/** If something may still be up, only the end of the process lets the dead man's switch act. In milliseconds. */
const FORCED_CLOSE_MS = 300;
/** The longest time for which a final action waits for its notifications, in milliseconds. */
const FAREWELL_MS = 5_000;
/** The end of the process must not cut the power actions short. In milliseconds. */
export const POWER_MS: number = FAREWELL_MS + MAX_POWER_MS + 6_000;

/**
 * Returns how long a final action may wait for its notifications, in milliseconds.
 *
 * Nobody counts on the end of a server on which every group is down or frozen. While a group is up under a lease, the
 * wait takes a quarter of what is left of it, so the end still begins before an emergency stop would. In every other
 * case another server may count on the end, and nothing waits.
 */
export function farewellMs(
  groups: Iterable<Pick<GroupState, "name" | "phase" | "lost" | "frozen">>,
  leaseLeftMs: (group: string) => number,
): number {
  const allowed = [...groups].map(({ name, phase, lost, frozen }) => {
    if (phase === "offline" || frozen) return Infinity;
    return !lost && LEASED.includes(phase) ? Math.max(0, leaseLeftMs(name) / 4) : 0;
  });
  return Math.min(FAREWELL_MS, ...allowed);
}

const LEASED: readonly GroupState["phase"][] = ["activating", "online", "deactivating", "stuck"];

/** Returns the time that an agent has to close everything, in milliseconds. */
export function closeMs(ended: Ended, stopMs: number): number {
  return inOrder(ended) ? CLOSE_MS : Math.min(FORCED_CLOSE_MS, endMs(stopMs));
}

/**
 * Returns the end that the engine asks for with a `final` action or without; `broken` is an error of the agent itself.
 */
export function endedBy(reason: string, final: boolean, again: boolean, broken: string | undefined): Ended {
  if (broken !== undefined) return { status: EXIT_STATUS.forced, reason: broken };
  const status = final ? EXIT_STATUS.finalAction : EXIT_STATUS.stopped;
  return { status, reason, ...(again && !final ? { again: true } : {}) };
}

/** The end of an agent. */
export interface Ended {
  status: AgentExitStatus;
  /** Something may still be up. The dead man's switches take it down once the process has ended. */
  left?: true;
  reason: string;
  /** The agent left in order to start again with the file that is on disk now. */
  again?: true;
}

/** Returns true if nothing is up any more and nobody has to hurry. */
export function inOrder({ status, left }: Ended): boolean {
  return status !== EXIT_STATUS.forced && !left;
}
