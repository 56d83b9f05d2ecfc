/**
 * Finds the monitors and types that can see whether a resource is active. A group can only be frozen if all its
 * resources can be seen, because the next agent must find out what runs.
 *
 * @module
 */
import type { GroupConfig, MonitorConfig, ResourceConfig } from "./config.ts";

/** Returns the monitors that have the resource itself as their target, and its check. */
export function lookersOf(
  { name, group }: Pick<ResourceConfig, "name" | "group">,
  monitors: readonly MonitorConfig[],
): MonitorConfig[] {
  return monitors.filter(({ checks, recovery: { target } }) =>
    [checks, target].some((one) => one && "resource" in one && one.group === group && one.resource === name)
  );
}

/** Returns a resource of the group that nobody can see on one of its servers; undefined if there is none. */
export function unseenIn({ resources, servers }: GroupConfig, monitors: readonly MonitorConfig[]): string | undefined {
  return resources.find((resource) => {
    if (resource.plugin.check) return false;
    const lookers = lookersOf(resource, monitors);
    return !servers.every((server) => lookers.some((one) => one.servers === undefined || one.servers.includes(server)));
  })?.name;
}
