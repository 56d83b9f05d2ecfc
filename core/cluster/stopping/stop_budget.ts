/**
 * The division of the stop time. The stop time begins when the lease has ended (at the latest `pauseMs` later). When it
 * is over, another server may begin.
 *
 * A running agent makes its emergency stop within {@linkcode emergencyStopMs}:
 *
 *     addresses  1/8    all at once; nothing else begins before that, or is waited for. Too short: a stop script begins
 *                       while clients still come in. The removal of addresses goes on beside the rest.
 *     stops      23/40  stop scripts and services, in reverse order. Each gets its part of what is left, so that one that
 *                       hangs leaves the others theirs. Too short: a stop that needs longer is cut off.
 *     kill       1/10   SIGKILL for what was cut off, and for other processes of the group that still run. Too short: what
 *                       has not got the signal is not fenced.
 *     again      3/20   what was cut off, or failed, is asked once more, now that nothing of it runs: only its own word
 *                       counts as down. Too short: a final action although everything is down.
 *     grace      1/20   for plugins that notice late that their time is over.
 *
 * If the group is not fenced, the final action follows. It has the rest of the stop time. If the agent can't do this
 * work, the dead man's switch does it, with the same shares of {@linkcode switchMs}.
 *
 * `stop-service` does not turn the machine off: it ends the agent, and the switch begins anew. So the agent has half
 * its emergency stop, then the time for its end, and the switch has half of the stop time:
 *
 *     shutdown, reboot   emergency stop 6/8, final action 2/8   switch (agent dead or hangs) 6/8, starting it 2/8
 *     stop-service       emergency stop 3/8, end of the agent 1/8, switch 4/8
 *
 * An agent that dies during its emergency stop has already used up to 6/8. It has told the switch about the stop. So
 * the switch kills before it asks anything to stop, within the last 2/8. (With `stop-service` the rest is enough for
 * all steps.)
 *
 * The time of a group differs in two ways (`GroupTiming`):
 *
 * - Its `stopTime` is a pool for its stop commands and their members, of which one may use all. The shares above divide
 *   the rest of the stop time.
 * - With `killsFirst`, that rest is too short to ask anything to stop. It is for the addresses, the kill and the stop
 *   commands that confirm it, each of which may use all that is left.
 *
 * The switch has a deadline: the time at which the final action has to begin ({@linkcode deadlineMs}). Its pool is all
 * that this leaves beside its shares. So if the agent dies, the rest of the lease goes to the stop commands too, and a
 * group with `killsFirst` is asked first.
 *
 * @module
 */
import { EMERGENCY_STOP_SHARE, emergencyBudgetMs } from "./emergency_stop.ts";
import type { ClusterSpec } from "../spec.ts";
import type { GroupTiming } from "../timing.ts";

/** The times of a group that decide how it is stopped. */
export type StopTiming = Pick<GroupTiming, "pauseMs" | "stopMs"> & Partial<StopShape & Pick<GroupTiming, "leaseMs">>;

type StopShape = Pick<GroupTiming, "stopTimeMs" | "killsFirst">;

/** The action that follows an emergency stop that left something up. */
export type EmergencyStopAction = ClusterSpec["emergencyStop"];

/** The parts of an emergency stop, in milliseconds, in their order. */
export interface EmergencyStopBudget {
  addressesMs: number;
  stopsMs: number;
  killMs: number;
  againMs: number;
  graceMs: number;
}

/** Shares of an emergency stop; together 1. */
const SHARES: Readonly<Record<keyof EmergencyStopBudget, number>> = {
  addressesMs: 0.125,
  stopsMs: 0.575,
  killMs: 0.1,
  againMs: 0.15,
  graceMs: 0.05,
};

/** The same with `killsFirst`. Without a `stopTime`, the kill does not wait for the addresses. */
const FORCED_SHARES: typeof SHARES = { addressesMs: 0.125, stopsMs: 0, killMs: 0.45, againMs: 0.375, graceMs: 0.05 };

/** Share of the emergency stop's budget that the agent uses before `stop-service` hands over to the switch. */
const HANDED_OVER = 0.5;
/** Share of the stop time for the end of an agent that hands over. */
const END_SHARE = 0.125;
/** Share of the stop time for the switch that takes over from the agent. */
const HEIR_SHARE = 0.5;

/** Returns the parts of an emergency stop that has `budgetMs`, beside the pool of the `stopTime`. */
export function emergencyStopBudget(
  budgetMs: number,
  { stopTimeMs = 0, killsFirst = false }: Partial<StopShape> = {},
): EmergencyStopBudget {
  const shares = killsFirst ? FORCED_SHARES : SHARES;
  const part = (key: keyof EmergencyStopBudget) => Math.floor(Math.max(0, budgetMs - stopTimeMs) * shares[key]);
  return {
    addressesMs: part("addressesMs"),
    stopsMs: part("stopsMs"),
    killMs: part("killMs"),
    againMs: part("againMs"),
    graceMs: part("graceMs"),
  };
}

/**
 * Returns how long the agent's own emergency stop may take, of the `budgetMs` that the engine gives it, in
 * milliseconds.
 */
export function emergencyStopMs(budgetMs: number, action: EmergencyStopAction, stopTimeMs = 0): number {
  return action === "stop-service" ? Math.floor((budgetMs - stopTimeMs) * HANDED_OVER) + stopTimeMs : budgetMs;
}

/** Returns how long a stop may take that an emergency would not cut off, in milliseconds. */
export function uncutStopMs(timing: GroupTiming, action: EmergencyStopAction): number {
  const { stopTimeMs } = timing;
  const { addressesMs, stopsMs, againMs } = emergencyStopBudget(
    emergencyStopMs(emergencyBudgetMs(timing), action, stopTimeMs),
    timing,
  );
  // What is killed first still has to confirm that. A stop that fits there is as good as a kill.
  return addressesMs + Math.max(stopsMs + stopTimeMs, againMs);
}

/** Returns how long an agent that leaves something up may take to end, in milliseconds. */
export function endMs(stopMs: number): number {
  return Math.floor(stopMs * END_SHARE);
}

/**
 * Returns the time that the switch gives each command for a try beyond its shares, in milliseconds. The agent may have
 * died long before the end of its lease, and without a last resort late is better than never.
 */
export function overtimeMs({ stopMs, pauseMs, killsFirst }: StopTiming): number {
  return killsFirst ? stopMs + pauseMs : stopMs;
}

/** The times of a dead man's switch, in milliseconds. `SwitchPlan` explains them. */
export type SwitchBudget = Record<"sharesMs" | "poolMs" | "stopTimeMs" | "overtimeMs", number>;

/** Returns the times of a switch. */
export function switchBudget(timing: StopTiming, action: EmergencyStopAction): SwitchBudget {
  const { stopTimeMs = 0, leaseMs = 0, pauseMs } = timing;
  return {
    sharesMs: switchMs(timing.stopMs - stopTimeMs, action),
    poolMs: stopTimeMs + (leaseMs > 0 ? leaseMs + pauseMs : 0),
    stopTimeMs,
    overtimeMs: overtimeMs(timing),
  };
}

/**
 * Returns in how many milliseconds the switch has to begin the final action, so that it is done when another server may
 * begin. `leaseLeftMs`: how long the lease still lasts.
 */
export function deadlineMs(leaseLeftMs: number, { pauseMs, stopMs, stopTimeMs }: StopTiming): number {
  return leaseLeftMs + pauseMs + stopMs - powerMs(stopMs, stopTimeMs);
}

/**
 * Returns the same for the switch of an earlier agent. That one may have been armed under a short lease, whose
 * `usualStopMs` gives its last resort more time.
 */
export function inheritedDeadlineMs(leaseLeftMs: number, timing: StopTiming, usualStopMs: number): number {
  const longerMs = powerMs(usualStopMs) - powerMs(timing.stopMs, timing.stopTimeMs);
  return deadlineMs(leaseLeftMs, timing) - Math.max(0, longerMs);
}

/**
 * The agent tells the dead man's switch of a new end of the lease only if it is later by this share of the pause. So
 * the switch may act by so much earlier.
 */
export const SWITCH_NEWS = 0.25;

/**
 * Returns how long ago the dead man's switch began to act, at most, in milliseconds; null if it has not. `overMs`: how
 * long ago the lease ended, while the agent stood still.
 */
export function switchActedMs(overMs: number, pauseMs: number): number | null {
  const agoMs = Math.round(overMs - pauseMs * (1 - SWITCH_NEWS));
  return agoMs > 0 && agoMs < Infinity ? agoMs : null;
}

/** Returns how long the dead man's switch may work, in milliseconds. */
export function switchMs(stopMs: number, action: EmergencyStopAction, stopTimeMs = 0): number {
  const share = action === "stop-service" ? HEIR_SHARE : EMERGENCY_STOP_SHARE;
  return Math.floor((stopMs - stopTimeMs) * share) + stopTimeMs;
}

/** Returns the time of the final action after a failed emergency stop, in milliseconds: the rest of the stop time. */
export function powerMs(stopMs: number, stopTimeMs = 0): number {
  return stopMs - switchMs(stopMs, "shutdown", stopTimeMs);
}
