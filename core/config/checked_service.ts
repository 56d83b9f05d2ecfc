/**
 * Finds the group whose service a monitor checks. Only such a monitor can show that the group does not serve
 * (`core/cluster/recovery/serving_tracker.ts`).
 *
 * @module
 */
import { loopbackPort } from "./checked_ports.ts";
import type { ClusterConfig, MonitorConfig } from "./config.ts";
import { observedBy } from "./coverage.ts";
import { recovers } from "./recovery.ts";

/**
 * Returns the group whose service the monitor checks; undefined if it checks something else.
 *
 * A monitor that also runs on standbys must pass without the service, so it does not normally count. The exception is a
 * group that follows a service which chooses its server by itself: the monitor is then listed under `healthy`, and
 * connects to a port of this machine.
 */
export function serviceOf(monitor: MonitorConfig, groups: ClusterConfig["groups"]): string | undefined {
  const { name, timing, options, recovery: { target } } = monitor, { subject, showsOutage } = observedBy(monitor);
  if (!("group" in target) || !showsOutage) return undefined;
  const decidesPlacement = groups.find((one) => one.name === target.group)?.healthy?.monitors.includes(name);
  if (timing === "active") {
    return decidesPlacement || monitor.checks || recovers(monitor.recovery) ? target.group : undefined;
  }
  const isLocal = subject === "port" && options.keys().every((server) => loopbackPort(monitor, server) !== undefined);
  return decidesPlacement && isLocal ? target.group : undefined;
}

/** Returns whether a monitor passes even if the service hangs. The kernel accepts a TCP connection by itself. */
export function isShallow(monitor: MonitorConfig): boolean {
  const { needsService, isConclusive } = observedBy(monitor);
  const onlyConnects = monitor.type === "tcp" && monitor.options.values().some(({ expect }) => expect === undefined);
  return !needsService || isConclusive || onlyConnects;
}
