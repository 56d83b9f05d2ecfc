/**
 * Determines which groups the servers *watch* after a configuration change: the healthy groups that have to restart for
 * it. If one of them does not come back, the change is rolled back (`core/cluster/reconfiguration/undo.ts`).
 *
 * @module
 */
import type { RollbackWatch, WatchedGroup } from "../../cluster/reconfiguration/undo.ts";
import { groupOf } from "../../cluster/recovery/grace.ts";
import { type Change, isSameCheck, isSameResource, unchangedCount } from "../../config/change.ts";
import type { ClusterConfig, GroupConfig, MonitorConfig, ResourceConfig } from "../../config/config.ts";
import { canonicalJson } from "../../config/outline.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";

/**
 * Returns the watch for a change; undefined if no group has to restart. `serving`: healthy group -> its active server.
 * The result also lists the changed storage, and has `bar` set if the change alters the votes or the fence, which rules
 * out an automatic rollback.
 */
export function watchOf(
  before: ClusterConfig,
  after: ClusterConfig,
  change: Change,
  serving: ReadonlyMap<string, string>,
): RollbackWatch | undefined {
  const groups = after.groups.flatMap((group) => {
    const server = serving.get(group.name);
    const former = before.groups.find(({ name }) => name === group.name);
    if (server === undefined || !former || !change.movesOn[server]?.includes(group.name)) return [];
    return [watchedGroupOf(former, group, server, [before.monitors, after.monitors])];
  });
  if (groups.length === 0) return undefined;
  const storage = after.groups.flatMap((group) => {
    const former = before.groups.find(({ name }) => name === group.name);
    const isChangedStorage = (resource: ResourceConfig): boolean =>
      group.servers.some((server) =>
        traitsOf(resource, server).storage && !isSameResource(sameNamedResource(former, resource), resource, server)
      );
    const index = group.resources.findIndex(isChangedStorage);
    return index === -1 ? [] : [{ group: group.name, index }];
  });
  return { groups, storage, ...changesVotes(before, after, change) && { bar: "servers" } };
}

export function sameNamedResource(
  group: GroupConfig | undefined,
  { name }: ResourceConfig,
): ResourceConfig | undefined {
  return group?.resources.find((one) => one.name === name);
}

function watchedGroupOf(
  former: GroupConfig,
  group: GroupConfig,
  server: string,
  [monitorsBefore, monitors]: readonly (readonly MonitorConfig[])[],
): WatchedGroup {
  const restartedResources = group.resources.slice(unchangedCount(former, group, server));
  const groupMonitors = monitors!.filter((monitor) => groupOf(monitor) === group.name && monitor.timing === "active");
  const isChanged = (monitor: MonitorConfig): boolean =>
    !monitor.companion && !isSameCheck(monitorsBefore!.find(({ name }) => name === monitor.name), monitor, server);
  const added = [
    ...restartedResources.filter((one) => sameNamedResource(former, one)?.type !== one.type).map(({ name }) => name),
    ...groupMonitors.filter(isChanged).flatMap(({ name, checks }) => checks ? [name, checks.resource] : name),
  ];
  const isAffected = ({ checks, companionOf, recovery: { target } }: MonitorConfig): boolean => {
    const resource = checks?.resource ?? companionOf ?? ("resource" in target ? target.resource : undefined);
    return resource === undefined || restartedResources.some(({ name }) => name === resource);
  };
  const affected = [
    ...new Set([...[...restartedResources, ...groupMonitors.filter(isAffected)].map(({ name }) => name), ...added]),
  ];
  return { group: group.name, server, size: group.resources.length, affected, added };
}

function changesVotes(before: ClusterConfig, after: ClusterConfig, change: Change): boolean {
  const { added, gone, replaced, tieBreakers, witness } = change;
  const servers = before.servers.map(({ name }) => name);
  return added.length + gone.length + replaced.length > 0 || tieBreakers || witness ||
    canonicalJson(servers, before.fence) !== canonicalJson(servers, after.fence);
}
