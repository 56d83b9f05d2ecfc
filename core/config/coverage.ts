/**
 * Determines which resources a monitor *covers*: those that make its check fail while they are down. For example, an
 * HTTP check covers the web server, and also the volume and the database that start before it in the group.
 *
 * The purpose is maintenance. While a resource is down on purpose, the monitors that cover it must not trigger
 * recovery. That applies both when an operator runs `baton suspend` for the resource, and when Baton detects by itself
 * that an administrator is restarting a service.
 *
 * A *companion* is a monitor that Baton adds automatically for a resource; its `companionOf` names that resource.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import { impliedSubject } from "../compat/monitor_subjects.ts";
import type { MonitorSubject } from "../plugin/contract.ts";
import { SUBJECTS, type SubjectTraits } from "../plugin/observes.ts";
import type { ClusterConfig, MonitorConfig, ResourceConfig } from "./config.ts";

type Config = Pick<ClusterConfig, "groups" | "monitors">;

/**
 * Returns what a monitor's type checks (its *subject*, such as a port, a database or the service manager), and what a
 * failed check of that subject implies (`core/plugin/observes.ts`).
 */
export function observedBy(
  { type, plugin }: Pick<MonitorConfig, "type" | "plugin">,
): SubjectTraits & { subject: MonitorSubject } {
  const subject = plugin.observes ?? impliedSubject(type) ?? "service";
  return { subject, ...SUBJECTS[subject] };
}

/**
 * Returns the resources that a monitor covers:
 *
 * - A monitor that queries the service manager covers the service resources with the same unit name, if there are any.
 * - Otherwise it covers the resource that it belongs to. If its check needs a running service, it also covers the
 *   resources that start earlier in the group, or all of them if it belongs to the group as a whole. These extra
 *   resources never include addresses.
 */
export function coveredBy(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): ResourceConfig[] {
  const candidates = observedBy(monitor).subject === "service-manager"
    ? groups.flatMap(({ resources }) => resources)
    : [];
  const sameUnit = candidates.filter((resource) => watchesUnit(monitor, resource));
  if (sameUnit.length > 0) return sameUnit;
  const { target } = monitor.recovery;
  const resources = groups.find(({ name }) => "group" in target && name === target.group)?.resources ?? [];
  const ownIndex = resources.findIndex(({ name }) => name === owningResourceOf(monitor));
  const coversEarlier = dependsOnService(monitor, { groups });
  return resources.filter(({ address }, index) =>
    index === ownIndex || (coversEarlier && !address && (ownIndex < 0 || index < ownIndex))
  );
}

/**
 * Returns whether a monitor's check is expected to fail while the service is down. A monitor that a group lists under
 * `healthy` is excluded: it rates servers for placement, and runs on the standbys too.
 */
export function dependsOnService(monitor: MonitorConfig, { groups }: Pick<Config, "groups">): boolean {
  return observedBy(monitor).needsService && !groups.some(({ healthy }) => healthy?.monitors.includes(monitor.name));
}

/**
 * Returns the fields of the engine's monitor spec that control suspension:
 *
 * - `covers`: suspending one of these resources suspends the monitor.
 * - `suspendedWith`: only for the companion that asks the service manager about a service. Suspending one of these
 *   user-defined monitors of that service (or of its whole group) suspends the companion too.
 */
export function coverageOf(monitor: MonitorConfig, config: Config): Pick<MonitorSpec, "covers" | "suspendedWith"> {
  const covers = coveredBy(monitor, config).map(({ name }) => name);
  const companionService = observedBy(monitor).subject === "service-manager" ? monitor.companionOf : undefined;
  const suspendedWith = config.monitors.filter((other) =>
    companionService !== undefined && !other.companion &&
    (owningResourceOf(other) ?? companionService) === companionService &&
    coveredBy(other, config).some(({ name }) => name === companionService)
  ).map(({ name }) => name);
  return { ...covers.length > 0 && { covers }, ...suspendedWith.length > 0 && { suspendedWith } };
}

/** Returns the resource that a monitor belongs to: as its companion, as its `check`, or by its recovery target. */
function owningResourceOf({ companionOf, checks, recovery: { target } }: MonitorConfig): string | undefined {
  return companionOf ?? checks?.resource ?? (target.kind === "resource" ? target.resource : undefined);
}

/** Returns whether a monitor and a `service` resource name the same unit on some server. */
function watchesUnit(monitor: MonitorConfig, resource: ResourceConfig): boolean {
  return resource.type === "service" &&
    [...resource.options].some(([server, { service }]) => monitor.options.get(server)?.service === service);
}
