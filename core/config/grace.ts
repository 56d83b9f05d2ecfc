/**
 * Finds the monitors that a start waits for, and for how long (`core/cluster/recovery/grace.ts`).
 *
 * @module
 */
import type { GroupConfig, MonitorConfig } from "./config.ts";

/** Returns the monitor with its grace: the time-out of its target's activation, for a group the longest one. */
export function withGrace(monitor: MonitorConfig, groups: readonly GroupConfig[]): MonitorConfig {
  const { name, checks, graceless, startDelayMs, recovery: { target } } = monitor;
  const group = groups.find((one) => "group" in target && one.name === target.group);
  if (group === undefined || checks || graceless || startDelayMs > 0) return monitor;
  // It has to pass on a standby too, so it waits for no start.
  if (group.healthy?.monitors.includes(name)) return monitor;
  const resources = group.resources.filter((one) => target.kind !== "resource" || one.name === target.resource);
  return { ...monitor, graceMs: Math.max(...resources.map(({ activateTimeoutMs }) => activateTimeoutMs)) };
}
