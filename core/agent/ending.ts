/**
 * The times and the results of an agent's end.
 *
 * @module
 */
import type { GroupState } from "../cluster/groups/group_state.ts";
import { endMs } from "../cluster/stopping/stop_budget.ts";
import { type AgentExitStatus, EXIT_STATUS } from "./exit_status.ts";
import { MAX_POWER_MS } from "./power/machine_end.ts";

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
