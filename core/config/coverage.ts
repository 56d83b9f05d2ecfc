/**
 * Determines which resources a monitor *covers*: those whose downtime makes it fail. The monitor must not trigger
 * recovery during maintenance on such a resource, whether Baton detects the maintenance by itself or `baton suspend`
 * announces it.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import { impliedSubject } from "../compat/monitor_subjects.ts";
import type { MonitorSubject } from "../plugin/contract.ts";
import { SUBJECTS, type SubjectTraits } from "../plugin/observes.ts";
import type { ClusterConfig, MonitorConfig, ResourceConfig } from "./config.ts";

type Config = Pick<ClusterConfig, "groups" | "monitors">;

/** Returns what a monitor's type observes (its subject), and the traits that follow from that. */
export function observedBy(
  { type, plugin }: Pick<MonitorConfig, "type" | "plugin">,
): SubjectTraits & { subject: MonitorSubject } {
  const subject = plugin.observes ?? impliedSubject(type) ?? "service";
  return { subject, ...SUBJECTS[subject] };
}

/**
 * Returns the resources that a monitor covers: its own and, if it depends on a running service, those that start
 * earlier. A monitor of a whole group covers all but the addresses.
 */
export function coveredBy(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): ResourceConfig[] {
  const units = observedBy(monitor).subject === "service-manager" ? groups.flatMap(({ resources }) => resources) : [];
  const named = units.filter((resource) => watchesUnit(monitor, resource));
  if (named.length > 0) return named;
  const { target } = monitor.recovery;
  const resources = groups.find(({ name }) => "group" in target && name === target.group)?.resources ?? [];
  const own = resources.findIndex(({ name }) => name === resourceOf(monitor));
  const coversEarlier = dependsOnService(monitor, { groups });
  return resources.filter(({ address }, at) => at === own || (coversEarlier && !address && (own < 0 || at < own)));
}

/**
 * Returns whether a monitor may depend on a running service. One listed under `healthy` decides the placement instead.
 */
export function dependsOnService(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): boolean {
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
