/**
 * Finds the TCP ports on this machine that monitors connect to.
 *
 * @module
 */
import { traitsOf } from "../plugin/stop_plan.ts";
import type { MonitorConfig, ResourceConfig } from "./config.ts";
import { observedBy } from "./coverage.ts";

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[?::1\]?)$/;

/** Returns the TCP port that a monitor checks on loopback, if it does. */
export function loopbackPort(
  monitor: Pick<MonitorConfig, "type" | "plugin" | "options">,
  server: string,
): number | undefined {
  if (!observedBy(monitor).connects) return undefined;
  const { url, host, port } = monitor.options.get(server) ?? {};
  if (url !== undefined) {
    const parsed = URL.parse(String(url));
    if (!parsed || !LOOPBACK.test(parsed.hostname)) return undefined;
    return Number(parsed.port || (parsed.protocol === "https:" ? 443 : 80));
  }
  return LOOPBACK.test(String(host)) && typeof port === "number" ? port : undefined;
}

/** Returns the port of a resource's check, if that check may pass before the resource's start has ended. */
export function readyPort(
  resource: ResourceConfig,
  monitors: readonly MonitorConfig[],
  server: string,
): number | undefined {
  const check = monitors.find(({ checks }) => checks?.resource === resource.name);
  return check && traitsOf(resource, server).readyOnCheck ? loopbackPort(check, server) : undefined;
}
