/**
 * Relates monitors to the resources whose downtime makes them fail. Those monitors have to hold still during work on a
 * resource, whether Baton notices the work by itself or is told by `baton suspend`.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import type { ClusterConfig, MonitorConfig, ResourceConfig } from "./config.ts";

/** The types of monitors that look at one thing only, and don't ask a service. */
const NARROW = /^(?:aws-.*|bgp|filesystem|floating-ip|ip|mirror-disk)$/;

type Config = Pick<ClusterConfig, "groups" | "monitors">;

/**
 * Returns the resources that a monitor covers: its own, and if it asks a service, those that start earlier. A monitor
 * of a whole group covers all but the addresses.
 */
export function coveredBy(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): ResourceConfig[] {
  const units = monitor.type === "service" ? groups.flatMap(({ resources }) => resources) : [];
  const named = units.filter((resource) => watchesUnit(monitor, resource));
  if (named.length > 0) return named;
  const { target } = monitor.recovery;
  const resources = groups.find(({ name }) => "group" in target && name === target.group)?.resources ?? [];
  const own = resources.findIndex(({ name }) => name === resourceOf(monitor));
  const isWide = asksService(monitor, { groups });
  return resources.filter(({ address }, at) => at === own || (isWide && !address && (own < 0 || at < own)));
}

/** Returns whether a monitor may ask a service. One under `healthy` decides the placement instead. */
export function asksService({ name, type }: MonitorConfig, { groups }: Pick<Config, "groups">): boolean {
  return !NARROW.test(type) && !groups.some(({ healthy }) => healthy?.monitors.includes(name));
}

/** Returns what the engine needs to know for the suspension of a monitor. */
export function coverageOf(monitor: MonitorConfig, config: Config): Pick<MonitorSpec, "covers" | "suspendedWith"> {
  const covers = coveredBy(monitor, config).map(({ name }) => name);
  const watched = monitor.type === "service" ? monitor.companionOf : undefined;
  const suspendedWith = config.monitors.filter((other) =>
    watched !== undefined && !other.companion && (resourceOf(other) ?? watched) === watched &&
    coveredBy(other, config).some(({ name }) => name === watched)
  ).map(({ name }) => name);
  return { ...covers.length > 0 && { covers }, ...suspendedWith.length > 0 && { suspendedWith } };
}

function resourceOf({ companionOf, checks, recovery: { target } }: MonitorConfig): string | undefined {
  return companionOf ?? checks?.resource ?? (target.kind === "resource" ? target.resource : undefined);
}

function watchesUnit(monitor: MonitorConfig, resource: ResourceConfig): boolean {
  return resource.type === "service" &&
    [...resource.options].some(([server, { service }]) => monitor.options.get(server)?.service === service);
}
