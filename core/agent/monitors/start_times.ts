/**
 * Persists how long each monitored service usually takes to start, across restarts of the agent. An agent that inherits
 * a running service has not timed its start, and would otherwise give a broken service the full timeout.
 *
 * @module
 */
import type { Event } from "../../cluster/events.ts";
import type { MonitorState } from "../../cluster/recovery/monitor_run.ts";
import type { RememberedLists } from "../../plugin/contract.ts";

const keyOf = (monitor: string): string => `start-time ${monitor}`;

/** Stores the times that have changed. */
export function rememberStartTimes(monitors: readonly MonitorState[], remembered: RememberedLists): void {
  for (const { name, startTookMs } of monitors) {
    if (startTookMs === null || Number(remembered.get(keyOf(name))[0]) === startTookMs) continue;
    remembered.set(keyOf(name), [String(startTookMs)]);
  }
}

/** Returns the events that give the stored times to a new engine. */
export function recallStartTimes(monitors: readonly { name: string }[], remembered: RememberedLists): Event[] {
  return monitors.flatMap(({ name: monitor }): Event[] => {
    const [stored = ""] = remembered.get(keyOf(monitor));
    return /^\d{1,9}$/.test(stored) ? [{ type: "start-time", monitor, tookMs: Number(stored) }] : [];
  });
}
