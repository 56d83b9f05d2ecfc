/**
 * Switches a running agent to a new configuration without a restart. This covers monitors, rules, tie-breakers, servers
 * and timing settings, and the resources of groups that are stopped on this server. `core/config/change.ts` finds the
 * changes that need more.
 *
 * @module
 */
import type { Event } from "../../cluster/events.ts";
import { changeOf } from "../../config/change.ts";
import type { ClusterConfig, GroupConfig, MonitorConfig } from "../../config/config.ts";
import { toSpec } from "../../config/spec.ts";
import type { Groups } from "../../agent/groups/groups.ts";
import type { TieBreakers } from "../../agent/votes/tie_breakers.ts";
import type { Monitors } from "../../agent/monitors/monitors.ts";

/** The parts of the agent that {@linkcode reconfigure} uses. */
export interface ReconfigureHost {
  /** Reads a configuration, with plugins that can be called for as long as the agent runs. */
  load(text: string): Promise<ClusterConfig>;
  monitors: Pick<Monitors, "add" | "change" | "remove">;
  tieBreakers: Pick<TieBreakers, "stage">;
  groups: Pick<Groups, "add" | "startUp" | "change" | "keep" | "remove">;
  server: string;
  handle(event: Event): void;
  /** Returns the groups that are completely stopped on this server. */
  down(): readonly string[];
  /** Notes that the agent runs this configuration now. */
  changed(config: ClusterConfig): void;
  signal: AbortSignal;
}

/** Switches to the configuration in `text`. Rejects, without changing anything, if that is not possible now. */
export async function reconfigure(before: ClusterConfig, text: string, host: ReconfigureHost): Promise<ClusterConfig> {
  const { server, groups, monitors } = host;
  const next = await host.load(text);
  const change = changeOf(before, next);
  const newTieBreakers = change.tieBreakers ? await host.tieBreakers.stage(next, host.signal) : undefined;
  const down = host.down();
  const mustBeDown = change.movesOn[server]!;
  const up = mustBeDown.find((group) => !down.includes(group));
  if (up !== undefined) {
    await newTieBreakers?.drop();
    throw new Error(`the change requires group ${up} to be stopped on ${server}, but the group has just started there`);
  }

  // Nothing is awaited until the engine has the configuration, because the check above must still hold then.
  const { removed, added, redefined, kept } = sortGroups(before, next, mustBeDown, server);
  const oldMonitors = new Map(before.monitors.map((monitor) => [monitor.name, monitor]));

  // 1. Provide whatever the engine may give orders for, in its first step with the new configuration.
  host.changed(next);
  for (const name of removed) groups.remove(name);
  for (const group of added) groups.add(group);
  for (const group of redefined) groups.change(group);
  for (const monitor of next.monitors) if (!oldMonitors.has(monitor.name)) monitors.add(monitor);

  // 2. Switch the engine.
  host.handle({
    type: "file",
    spec: toSpec(next),
    rebuilt: removed,
    redefined: mustBeDown,
    ...(newTieBreakers ? { tieBreakers: true } : {}),
  });

  // 3. Begin the work that reports to the engine, or reads the new configuration from it.
  newTieBreakers?.commit();
  for (const { name } of added) groups.startUp(name);
  for (const group of kept) groups.keep(group, peersOf(before, group.name) !== peersOf(next, group.name));

  // 4. Remove and replace monitors. This comes last, because it is the only part that has to wait.
  for (const name of change.monitors) {
    const monitor = next.monitors.find((one) => one.name === name);
    if (monitor === undefined) await monitors.remove(name);
    else if (hasDifferentCheck(oldMonitors.get(name), monitor, server)) await monitors.change(monitor);
  }
  return next;
}

/** The groups, by what happens to them on this server. One whose layout changes is both removed and added. */
interface SortedGroups {
  removed: string[];
  added: GroupConfig[];
  /** The groups that are down here, and whose resources get new options. */
  redefined: GroupConfig[];
  /** The groups that may keep running. */
  kept: GroupConfig[];
}

function sortGroups(
  before: ClusterConfig,
  next: ClusterConfig,
  mustBeDown: readonly string[],
  server: string,
): SortedGroups {
  const hasNewLayout = ({ name }: GroupConfig) => layoutOf(before, name, server) !== layoutOf(next, name, server);
  const staying = next.groups.filter((group) => !hasNewLayout(group));
  return {
    removed: before.groups.filter(hasNewLayout).map(({ name }) => name),
    added: next.groups.filter(hasNewLayout),
    redefined: staying.filter(({ name }) => mustBeDown.includes(name)),
    kept: staying.filter(({ name }) => !mustBeDown.includes(name)),
  };
}

/** Returns, for comparison, whether a group may run on `server`, and the names and types of its resources. */
function layoutOf({ groups }: ClusterConfig, name: string, server: string): string {
  const group = groups.find((one) => one.name === name);
  return JSON.stringify([group?.servers.includes(server), group?.resources.map(({ name, type }) => [name, type])]);
}

/** Returns, for comparison, the servers that a group's dead man's switch has to know. */
function peersOf({ servers, groups }: ClusterConfig, name: string): string {
  return JSON.stringify([servers, groups.find((one) => one.name === name)?.servers]);
}

/** Returns true if the check of the monitor itself differs, and not only its consequences. */
function hasDifferentCheck(before: MonitorConfig | undefined, after: MonitorConfig, server: string): boolean {
  return before !== undefined && checkFingerprint(before, server) !== checkFingerprint(after, server);
}

function checkFingerprint(
  { type, options, intervalMs, timeoutMs, startDelayMs, recovery: { target } }: MonitorConfig,
  server: string,
): string {
  return JSON.stringify({ type, options: options.get(server), intervalMs, timeoutMs, startDelayMs, target });
}
