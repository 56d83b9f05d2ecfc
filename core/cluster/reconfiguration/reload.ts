/**
 * Decides which configuration changes a running engine can reload without a restart.
 *
 * A server must keep its promises. So its kind of extra vote (witness or tie-breaker), its fence, and its action after
 * failed self-fencing are fixed for the lifetime of the engine. The rest may change between two steps:
 *
 * - **Policies**: monitors, preferences and dependencies.
 * - **A group's resources, and whether it exists**, while no part of it is up here. The group then begins as it would
 *   in a new engine, with a startup cleanup.
 * - **The servers**, one at a time (`votes/voter_set.ts`). A lease lasts as long as the former votes have confirmed it,
 *   and the new votes confirm it within that time. A holder that is no longer configured is treated as if it had just
 *   sent a heartbeat.
 * - **The timing**, which reaches the leases in stages (`retiming.ts`).
 *
 * @module
 */
import type { ClusterSpec, GroupSpec } from "../spec.ts";
import { type ConfigRevisionRecord, isUncleared } from "./revision.ts";
import { timesInUse } from "./retiming.ts";

/** Returns whether an engine that runs with `before` can reload `after`. */
export function isReloadable(before: ClusterSpec, after: ClusterSpec): boolean {
  const fixedOfCluster = ({ tieBreaker, witness, fence, survivor, emergencyStop }: ClusterSpec) =>
    toJson({ tieBreaker, witness, fence, survivor, emergencyStop });
  const fixedOfGroup = ({ startup, mirrored, servers }: GroupSpec) => toJson([startup, mirrored && servers]);
  return fixedOfCluster(before) === fixedOfCluster(after) && before.groups.every((group) => {
    const next = after.groups.find(({ name }) => name === group.name);
    return next === undefined ? !group.mirrored : fixedOfGroup(group) === fixedOfGroup(next);
  });
}

/** Returns the groups of `before` that `after` removes, or gives other resources. They must be down for a reload. */
export function groupsToRebuild(before: ClusterSpec, after: ClusterSpec): string[] {
  const resourcesOf = (group: GroupSpec | undefined) =>
    toJson(group?.resources.map(({ name, address }) => [name, address]));
  return before.groups.filter((group) =>
    resourcesOf(group) !== resourcesOf(after.groups.find(({ name }) => name === group.name))
  )
    .map(({ name }) => name);
}

/**
 * Returns the configuration as the engine uses it now: with the timing of the current stage (`retiming.ts`), and with
 * placeholders for the removed groups that are not yet confirmed down. The configuration revision (`record.edition`)
 * lists those.
 */
export function specInUse(config: ClusterSpec, record: ConfigRevisionRecord): ClusterSpec {
  const { killStopMs: _, ...rest } = config;
  const times = timesInUse(config, record);
  const removed = record.edition.removed.filter((name) =>
    isUncleared(record, name) && !config.groups.some((group) => group.name === name)
  );
  if (times === config && removed.length === 0) return config;
  const placeholders = removed.map((name): GroupSpec => ({
    name,
    servers: config.servers,
    startup: "manual",
    failover: "auto",
    failback: "manual",
    resources: [],
    removed: true,
  }));
  const { timing, killStopMs } = times;
  return {
    ...rest,
    timing,
    ...(killStopMs === undefined ? {} : { killStopMs }),
    groups: [...config.groups, ...placeholders],
  };
}

function toJson(value: unknown): string | undefined {
  return JSON.stringify(value);
}
