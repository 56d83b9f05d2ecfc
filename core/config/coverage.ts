/**
 * Relates monitors to what they check: the service of a group, and the resources whose downtime makes them fail. Those
 * monitors must not act during work on a resource, whether Baton notices the work by itself or `baton suspend` announces
 * it.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import { impliedSubject } from "../compat/monitor_subjects.ts";
import type { MonitorSubject } from "../plugin/contract.ts";
import { SUBJECTS, type SubjectTraits } from "../plugin/observes.ts";
import type { ClusterConfig, MonitorConfig, ResourceConfig } from "./config.ts";

type Config = Pick<ClusterConfig, "groups" | "monitors">;

/** Returns what the type of a monitor observes, and what follows from that. */
export function observedBy(
  { type, plugin }: Pick<MonitorConfig, "type" | "plugin">,
): SubjectTraits & { subject: MonitorSubject } {
  const subject = plugin.observes ?? impliedSubject(type) ?? "service";
  return { subject, ...SUBJECTS[subject] };
}

/**
 * Returns the resources that a monitor covers: its own, and if it asks a service, those that start earlier. A monitor
 * of a whole group covers all but the addresses.
 */
export function coveredBy(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): ResourceConfig[] {
  const units = observedBy(monitor).subject === "service-manager" ? groups.flatMap(({ resources }) => resources) : [];
  const named = units.filter((resource) => watchesUnit(monitor, resource));
  if (named.length > 0) return named;
  const { target } = monitor.recovery;
  const resources = groups.find(({ name }) => "group" in target && name === target.group)?.resources ?? [];
  const own = resources.findIndex(({ name }) => name === resourceOf(monitor));
  const isWide = asksService(monitor, { groups });
  return resources.filter(({ address }, at) => at === own || (isWide && !address && (own < 0 || at < own)));
}

/** Returns whether a monitor may ask a service. One under `healthy` decides the placement instead. */
export function asksService(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): boolean {
  return observedBy(monitor).needsService && !groups.some(({ healthy }) => healthy?.monitors.includes(monitor.name));
}

/** Returns what the engine needs to know for the suspension of a monitor. */
export function coverageOf(monitor: MonitorConfig, config: Config): Pick<MonitorSpec, "covers" | "suspendedWith"> {
  const covers = coveredBy(monitor, config).map(({ name }) => name);
  const watched = observedBy(monitor).subject === "service-manager" ? monitor.companionOf : undefined;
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
