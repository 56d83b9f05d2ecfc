/**
 * Finds the group whose service a monitor checks. Only such a monitor can show that the group does not serve
 * (`core/cluster/recovery/serving.ts`).
 *
 * @module
 */
import { loopbackPort } from "./checked_ports.ts";
import type { ClusterConfig, MonitorConfig } from "./config.ts";
import { observedBy } from "./coverage.ts";
import { recovers } from "./recovery.ts";

/**
 * Returns the group; undefined if the monitor checks something else. A monitor that runs on standbys too must pass
 * without the service, unless the group follows a service that chooses its server by itself: then the monitor is under
 * `healthy`, and connects to a port of this machine.
 */
export function serviceOf(monitor: MonitorConfig, groups: ClusterConfig["groups"]): string | undefined {
  const { name, timing, options, recovery: { target } } = monitor, { subject, showsOutage } = observedBy(monitor);
  if (!("group" in target) || !showsOutage) return undefined;
  const places = groups.find((one) => one.name === target.group)?.healthy?.monitors.includes(name);
  if (timing === "active") return places || monitor.checks || recovers(monitor.recovery) ? target.group : undefined;
  const isLocal = subject === "port" && options.keys().every((server) => loopbackPort(monitor, server) !== undefined);
  return places && isLocal ? target.group : undefined;
}
