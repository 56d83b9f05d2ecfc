/**
 * Decides when a running agent may reload a committed configuration, or what it has to wait for first.
 *
 * @module
 */
import { mayBeActive } from "../groups/status.ts";
import type { ReloadWait } from "../reasons/configuration.ts";
import type { ClusterSpec } from "../spec.ts";
import type { View } from "../view.ts";
import { voterSetOf } from "../votes/voter_set.ts";

/**
 * Returns what to wait for while a group that loses a resource to another group (one of `givers`) may still run on
 * another server; undefined if none may. `behind`: the servers that still run the previous configuration.
 *
 * This applies to a change without a revision (`revision.ts`). Those groups were stopped when the change was prepared,
 * but the stop may outlast a killed agent, and an operator may have started one again.
 */
export function waitsForGivers(
  view: View,
  givers: readonly string[],
  behind: readonly string[],
): ReloadWait | undefined {
  const groups = view.groups.filter(({ name, servers, intent, carrier: activeServer }) =>
    givers.includes(name) && (activeServer === null || behind.includes(activeServer)) &&
    servers.some(({ name, status, why }) =>
      name !== view.me && behind.includes(name) &&
      (intent.run || why?.kind === "sweeping" || (status !== "unknown" && mayBeActive(status)))
    )
  ).map(({ name }) => name);
  return groups.length === 0 ? undefined : { kind: "stop-elsewhere", groups };
}

/**
 * Returns what to wait for while switching to the new list of servers would stop a group; undefined if it would not.
 * Safety does not depend on this. `reachable`: the new servers whose heartbeats arrive.
 */
export function waitsForServers(view: View, config: ClusterSpec, reachable: readonly string[]): ReloadWait | undefined {
  // A server that is being removed must stop its groups first: once it is no longer configured, no server would confirm
  // that stop.
  for (const { name, status } of view.groups.flatMap(({ servers }) => servers)) {
    const isRemoved = !config.servers.includes(name);
    if (isRemoved && status !== "unknown" && mayBeActive(status)) return { kind: "leaver-carries", server: name };
  }
  const added = config.servers.filter((server) => !view.servers.some(({ name }) => name === server));
  const servers = added.filter((server) => !reachable.includes(server));
  const activeGroups = view.groups.filter(({ carrier: activeServer }) => activeServer !== null).map(({ name }) => name);
  if (servers.length === 0 || activeGroups.length === 0) return undefined;
  // A tie-breaker confirms a group with a stop time only while every other server has promised to wait for it.
  const needsAllServers = config.tieBreaker &&
    config.groups.some(({ name, stopTimeMs }) => stopTimeMs && activeGroups.includes(name));
  const isMajority = 2 * (view.votes.visible.length + added.length - servers.length) > voterSetOf(config).length;
  return isMajority && !needsAllServers ? undefined : { kind: "newcomers", servers };
}
