/**
 * Derives from a group's monitors what its stop needs to know: which resource hangs, and whether a group that has
 * failed to stop still serves its clients.
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import type { Why } from "../reasons/why.ts";
import { isNoAnswer, isRefusal } from "../recovery/evidence.ts";
import { groupOf } from "../recovery/grace.ts";
import type { GroupSpec, MonitorSpec, ResourceSpec } from "../spec.ts";
import type { GroupState } from "./group_state.ts";

/** Returns the resource that the monitor behind a stop has found hung; undefined if none is known. */
export function hungResource(group: GroupSpec, monitors: readonly MonitorSpec[], why: Why): string | undefined {
  if (why.kind !== "monitor-error" || why.condition !== "hung") return undefined;
  const monitor = monitors.find(({ name }) => name === why.monitor);
  if (!monitor || groupOf(monitor) !== group.name || isOfAddress(group, monitor)) return undefined;
  const own = resourceOf(group, monitor);
  if (own && !own.address) return own.name;
  // A check of the whole group can't tell which of several services hangs, and the healthy ones must get their time.
  const services = group.resources.filter(({ service }) => service);
  return services.length > 1 ? undefined : (services[0] ?? group.resources.findLast(({ address }) => !address))?.name;
}

/**
 * Returns whether a group whose stop has just failed counts as serving until a check shows otherwise. It must have been
 * healthy, and have all its addresses. If the stop has reached more than addresses, a check must be able to tell.
 */
export function mayStillServe(
  group: GroupSpec,
  monitors: readonly MonitorSpec[],
  { raised, cause, why, startedFrom }: GroupState,
): boolean {
  if (cause === "emergency-stop" || startedFrom !== Infinity) return false;
  const failing = monitors.find(({ name }) => why.kind === "monitor-error" && name === why.monitor);
  if (failing && !isOfAddress(group, failing)) return false;
  if (group.resources.findLastIndex(({ address }) => address) >= raised) return false;
  const reached = group.resources.slice(raised - 1), [failed, ...stopped] = reached;
  if (reached.every(({ address }) => address)) return true;
  const checks = monitors.filter((one) => one.service?.group === group.name && !isOfAddress(group, one));
  return checks.some((one) => !one.service?.isAutomatic || resourceOf(group, one) === failed) &&
    !checks.some((one) => stopped.some((resource) => resource === resourceOf(group, one)));
}

/** Returns whether a check shows that clients are not served. The silence of a cloud API does not. */
export function showsOutage(group: GroupSpec, monitor: MonitorSpec, verdict: EngineVerdict): boolean {
  const { status, symptom, activity } = verdict;
  if (isOfAddress(group, monitor)) return status === "error";
  if (!monitor.service || isRefusal(verdict)) return false;
  if (status !== "warning" && isNoAnswer(verdict)) return activity !== "serving";
  return status === "error" || symptom === "service-down";
}

function resourceOf({ resources }: GroupSpec, monitor: MonitorSpec): ResourceSpec | undefined {
  const { checks, repairs, covers, recovery: { target } } = monitor;
  const own = (checks ?? repairs)?.resource ?? (covers?.length === 1 ? covers[0] : undefined) ??
    (target.kind === "resource" ? target.resource : undefined);
  return resources.find(({ name }) => name === own);
}

/** Returns whether a monitor checks only an address, and not the service behind it. */
function isOfAddress(group: GroupSpec, monitor: MonitorSpec): boolean {
  return resourceOf(group, monitor)?.address === true && (monitor.covers?.length ?? 1) === 1;
}
