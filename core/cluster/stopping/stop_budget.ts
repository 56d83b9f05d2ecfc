/**
 * Divides the stop time among the phases of self-fencing. The stop time begins when the lease has expired (at the
 * latest `pauseMs` later). When it is over, another server may start the group.
 *
 * A running agent self-fences within {@linkcode agentSelfFenceMs}, in these shares:
 *
 *     addresses  1/8    Removes all addresses in parallel. Nothing else is begun or awaited first, and the removal
 *                       continues during later phases. Too short: a stop script begins while clients still connect.
 *     stops      23/40  Stops scripts and services, in reverse order. Each gets its part of what is left, so one that
 *                       hangs leaves the others theirs. Too short: a stop that needs longer is cut off.
 *     kill       1/10   Sends SIGKILL to what was cut off, and to the group's other remaining processes. Too short: a
 *                       process that has not got the signal is not fenced.
 *     again      3/20   Repeats the stops that were cut off or failed, now that their processes are dead, because only
 *                       a successful stop counts as down. Too short: a final action although everything is down.
 *     grace      1/20   A margin for plugins that notice their timeout late.
 *
 * If the group is not fenced by then, the final action follows, in the rest of the stop time. If the agent can't do
 * this work, the dead man's switch ("the switch" below) does it, with the same shares of {@linkcode switchMs}.
 *
 * The final action `stop-service` does not power off the machine: the agent exits, and the switch starts over. So the
 * agent gets half of its usual time, then some time to exit, and the switch gets half of the stop time:
 *
 *     shutdown, reboot   self-fencing 6/8, final action 2/8; if the agent is dead or hangs: switch 6/8, its start 2/8
 *     stop-service       self-fencing 3/8, exit of the agent 1/8, switch 4/8
 *
 * An agent that dies while it self-fences has already used up to 6/8. It has notified the switch of the stop, so the
 * switch kills before it runs any stop command, within the last 2/8. (With `stop-service`, the rest is enough for all
 * phases.)
 *
 * A group's own timing can differ in two ways (`GroupTiming`):
 *
 * - Its `stopTime` is a pool for its stop commands and their processes, and a single one may use all of it. The shares
 *   above divide the rest of the stop time.
 * - With `killsFirst`, that rest is too short for a graceful stop. It is for the addresses, the kill, and the stop
 *   commands that confirm the kill, each of which may use all that is left.
 *
 * The switch has a deadline: the time at which the final action has to begin ({@linkcode deadlineMs}). Its pool is all
 * the time until then that its shares don't need. So if the agent dies, the stop commands also get the rest of the
 * lease, and even a group with `killsFirst` gets a graceful stop first.
 *
 * @module
 */
import { SELF_FENCING_SHARE, selfFenceBudgetMs } from "./self_fencing.ts";
import type { ClusterSpec } from "../spec.ts";
import type { GroupTiming } from "../timing.ts";

/** The times of a group that decide how it is stopped. */
export type StopTiming = Pick<GroupTiming, "pauseMs" | "stopMs"> & Partial<StopShape & Pick<GroupTiming, "leaseMs">>;

type StopShape = Pick<GroupTiming, "stopTimeMs" | "killsFirst">;

/** The action that follows if self-fencing leaves something up. */
export type SelfFencingAction = ClusterSpec["emergencyStop"];

/** The time for each phase of self-fencing, in milliseconds, in their order. */
export interface SelfFencingBudget {
  addressesMs: number;
  stopsMs: number;
  killMs: number;
  againMs: number;
  graceMs: number;
}

/** The share of each phase. They add up to 1. */
const SHARES: Readonly<Record<keyof SelfFencingBudget, number>> = {
  addressesMs: 0.125,
  stopsMs: 0.575,
  killMs: 0.1,
  againMs: 0.15,
  graceMs: 0.05,
};

/** The same with `killsFirst`. Without a `stopTime`, the kill does not wait for the addresses. */
const KILL_FIRST_SHARES: typeof SHARES = {
  addressesMs: 0.125,
  stopsMs: 0,
  killMs: 0.45,
  againMs: 0.375,
  graceMs: 0.05,
};

/** The share of the self-fencing budget that the agent uses before `stop-service` hands over to the switch. */
const AGENT_SHARE_BEFORE_HANDOVER = 0.5;
/** The share of the stop time for the exit of an agent that hands over. */
const AGENT_EXIT_SHARE = 0.125;
/** Share of the stop time for the switch that takes over from the agent. */
const SWITCH_SHARE_AFTER_HANDOVER = 0.5;

/** Divides `budgetMs`, less the pool of the `stopTime`, among the phases of self-fencing. */
export function selfFencingBudget(
  budgetMs: number,
  { stopTimeMs = 0, killsFirst = false }: Partial<StopShape> = {},
): SelfFencingBudget {
  const shares = killsFirst ? KILL_FIRST_SHARES : SHARES;
  const part = (key: keyof SelfFencingBudget) => Math.floor(Math.max(0, budgetMs - stopTimeMs) * shares[key]);
  return {
    addressesMs: part("addressesMs"),
    stopsMs: part("stopsMs"),
    killMs: part("killMs"),
    againMs: part("againMs"),
    graceMs: part("graceMs"),
  };
}

/** Returns how much of the engine's `budgetMs` the agent's own self-fencing may take, in milliseconds. */
export function agentSelfFenceMs(budgetMs: number, action: SelfFencingAction, stopTimeMs = 0): number {
  return action === "stop-service"
    ? Math.floor((budgetMs - stopTimeMs) * AGENT_SHARE_BEFORE_HANDOVER) + stopTimeMs
    : budgetMs;
}

/** Returns the longest stop that self-fencing would not cut off, in milliseconds. */
export function uncutStopMs(timing: GroupTiming, action: SelfFencingAction): number {
  const { stopTimeMs } = timing;
  const { addressesMs, stopsMs, againMs } = selfFencingBudget(
    agentSelfFenceMs(selfFenceBudgetMs(timing), action, stopTimeMs),
    timing,
  );
  // A stop that fits into `againMs` is not cut off either: a resource that is killed first must still confirm that with
  // its stop, so such a stop is as good as a kill.
  return addressesMs + Math.max(stopsMs + stopTimeMs, againMs);
}

/** Returns how long an agent that leaves something up may take to exit, in milliseconds. */
export function agentExitMs(stopMs: number): number {
  return Math.floor(stopMs * AGENT_EXIT_SHARE);
}

/**
 * Returns the time that the switch gives each command for a retry beyond its shares, in milliseconds. The agent may
 * have died long before its lease expires, and without a last resort (shutdown or reboot) a late stop is better than
 * none.
 */
export function overtimeMs({ stopMs, pauseMs, killsFirst }: StopTiming): number {
  return killsFirst ? stopMs + pauseMs : stopMs;
}

/** The times of a dead man's switch, in milliseconds. `SwitchPlan` explains them. */
export type SwitchBudget = Record<"sharesMs" | "poolMs" | "stopTimeMs" | "overtimeMs", number>;

/** Returns the times of a switch. */
export function switchBudget(timing: StopTiming, action: SelfFencingAction): SwitchBudget {
  const { stopTimeMs = 0, leaseMs = 0, pauseMs } = timing;
  return {
    sharesMs: switchMs(timing.stopMs - stopTimeMs, action),
    poolMs: stopTimeMs + (leaseMs > 0 ? leaseMs + pauseMs : 0),
    stopTimeMs,
    overtimeMs: overtimeMs(timing),
  };
}

/**
 * Returns the time until the switch has to begin the final action, so that it is done before another server may start
 * the group. `leaseLeftMs`: the remaining time of the lease. In milliseconds.
 */
export function deadlineMs(leaseLeftMs: number, { pauseMs, stopMs, stopTimeMs }: StopTiming): number {
  return leaseLeftMs + pauseMs + stopMs - powerMs(stopMs, stopTimeMs);
}

/**
 * Like {@linkcode deadlineMs}, for a switch that an earlier agent has armed. That switch may have been armed under a
 * lease that was not extended. Its stop time (`usualStopMs`) then reserves more time for the shutdown or reboot, so the
 * deadline is earlier.
 */
export function inheritedDeadlineMs(leaseLeftMs: number, timing: StopTiming, usualStopMs: number): number {
  const longerMs = powerMs(usualStopMs) - powerMs(timing.stopMs, timing.stopTimeMs);
  return deadlineMs(leaseLeftMs, timing) - Math.max(0, longerMs);
}

/**
 * The agent sends a new lease expiry to the dead man's switch only if it is later by this share of `pauseMs`. So the
 * switch may fire that much earlier.
 */
export const SWITCH_UPDATE_SHARE = 0.25;

/**
 * Returns how long ago the dead man's switch fired, at most, in milliseconds; null if it has not. `leaseExpiredAgoMs`: how long
 * ago the lease expired, while the agent was stalled.
 */
export function switchActedMs(leaseExpiredAgoMs: number, pauseMs: number): number | null {
  const agoMs = Math.round(leaseExpiredAgoMs - pauseMs * (1 - SWITCH_UPDATE_SHARE));
  return agoMs > 0 && agoMs < Infinity ? agoMs : null;
}

/** Returns how long the dead man's switch may work, in milliseconds. */
export function switchMs(stopMs: number, action: SelfFencingAction, stopTimeMs = 0): number {
  const share = action === "stop-service" ? SWITCH_SHARE_AFTER_HANDOVER : SELF_FENCING_SHARE;
  return Math.floor((stopMs - stopTimeMs) * share) + stopTimeMs;
}

/** Returns the time for the final action after failed self-fencing, in milliseconds: the rest of the stop time. */
export function powerMs(stopMs: number, stopTimeMs = 0): number {
  return stopMs - switchMs(stopMs, "shutdown", stopTimeMs);
}
