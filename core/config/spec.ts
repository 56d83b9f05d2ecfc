import { declaredIn, defined, without } from "../base/defined.ts";
import { CLUSTER_KEYS } from "../cluster/keys.ts";
import type { ClusterSpec, GroupSpec } from "../cluster/spec.ts";
import { traitsOf } from "../plugin/stop_plan.ts";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "./config.ts";
import { coverageOf } from "./coverage.ts";
import { unseenIn } from "./lookers.ts";

/**
 * Returns the part of a configuration that the engine needs. It removes what only the agent needs and copies the rest,
 * so that a key of the engine is declared only once.
 */
export function toSpec(config: ClusterConfig): ClusterSpec {
  return {
    ...clusterPart(config),
    groups: config.groups.map((group) => groupSpec(group, config)),
    monitors: config.monitors.map((monitor) => ({ ...without(monitor, OF_MONITOR), ...coverageOf(monitor, config) })),
  };
}

/** Returns the part of the spec whose cost does not grow with the number of groups. */
export function clusterPart(config: ClusterConfig): Omit<ClusterSpec, "groups" | "monitors"> {
  const { timing, exclusions, lastServer, fence, killStopMs } = config;
  return {
    servers: config.servers.map(({ name }) => name),
    tieBreaker: config.quorum.length > 0,
    witness: config.witness !== undefined,
    timing,
    exclusions,
    ...declaredIn(CLUSTER_KEYS, config),
    ...defined({ killStopMs, lastServer, fence: fence && { wait: fence.wait } }),
  };
}

/** The keys of a resource that only the agent needs. */
const OF_RESOURCE = [
  "group",
  "type",
  "plugin",
  "options",
  "written",
  "activateTimeoutMs",
  "deactivateTimeoutMs",
  "keepsLeftovers",
  "pausable",
  "explicitFinalAction",
  "explicitTimeout",
] as const;
/** The keys of a monitor that only the agent needs. */
const OF_MONITOR = [
  "type",
  "plugin",
  "options",
  "companion",
  "companionOf",
  "graceless",
  "explicitReactivations",
  "watches",
  "followsEvents",
  "intervalMs",
  "timeoutMs",
  "scripts",
] as const;

function groupSpec(group: GroupConfig, { monitors }: ClusterConfig): GroupSpec {
  const resources = group.resources.map((resource, index) => ({
    ...without(resource, OF_RESOURCE),
    ...resource.plugin.preactivate &&
      { preactivatedFrom: group.resources.slice(0, index).findLastIndex(isBarrier) + 1 },
  }));
  return { ...group, resources, ...defined({ unseen: unseenIn(group, monitors) }) };
}

/** Returns the addresses whose preactivation waits for no other resource. */
export function firstPreactivated({ resources }: GroupConfig): ResourceConfig[] {
  return resources.filter(({ plugin }, index) => plugin.preactivate && !resources.slice(0, index).some(isBarrier));
}

/** Returns whether nothing may be preactivated before a resource is up. A user's program may rely on the order. */
function isBarrier(resource: ResourceConfig): boolean {
  return resource.options.keys().map((server) => traitsOf(resource, server))
    .some(({ programs, storage }) => programs || storage);
}
