/**
 * Determines whether Baton can detect that a resource is active, through a monitor or through the `check` function of
 * its type. A group can be frozen (`baton freeze`) only if that is true for all its resources, because the next agent
 * must find out what is running.
 *
 * @module
 */
import type { GroupConfig, MonitorConfig, ResourceConfig } from "./config.ts";

/** Returns the monitors whose recovery target is the resource itself, and the resource's check. */
export function monitorsOfResource(
  { name, group }: Pick<ResourceConfig, "name" | "group">,
  monitors: readonly MonitorConfig[],
): MonitorConfig[] {
  return monitors.filter(({ checks, recovery: { target } }) =>
    [checks, target].some((one) => one && "resource" in one && one.group === group && one.resource === name)
  );
}

/**
 * Returns the name of a resource whose state can't be detected on one of the group's servers, or undefined if there is
 * none.
 */
export function unobservableResource(
  { resources, servers }: GroupConfig,
  monitors: readonly MonitorConfig[],
): string | undefined {
  return resources.find((resource) => {
    if (resource.plugin.check) return false;
    const observers = monitorsOfResource(resource, monitors);
    return !servers.every((server) =>
      observers.some((one) => one.servers === undefined || one.servers.includes(server))
    );
  })?.name;
}
