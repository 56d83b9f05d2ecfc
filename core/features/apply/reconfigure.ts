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
export interface ReconfigureParts {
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
export async function reconfigure(
  before: ClusterConfig,
  text: string,
  parts: ReconfigureParts,
): Promise<ClusterConfig> {
  const next = await parts.load(text);
  const change = changeOf(before, next);
  const newTieBreakers = change.tieBreakers ? await parts.tieBreakers.stage(next, parts.signal) : undefined;
  const down = parts.down();
  const { server, groups } = parts;
  const moves = change.movesOn[server]!;
  const up = moves.find((group) => !down.includes(group));
  if (up !== undefined) {
    await newTieBreakers?.drop();
    throw new Error(`the change requires group ${up} to be stopped on ${server}, but the group has just started there`);
  }
  // Everything from here on happens in one step, because the checks above must still hold.
  const oldMonitors = new Map(before.monitors.map((monitor) => [monitor.name, monitor]));
  const newMonitors = new Map(next.monitors.map((monitor) => [monitor.name, monitor]));
  const partsOf = ({ groups }: ClusterConfig, name: string) => {
    const group = groups.find((one) => one.name === name);
    return JSON.stringify([group?.servers.includes(server), group?.resources.map(({ name, type }) => [name, type])]);
  };
  const isRebuilt = ({ name }: GroupConfig) => partsOf(before, name) !== partsOf(next, name);
  const [rebuilt, added] = [before.groups.filter(isRebuilt).map(({ name }) => name), next.groups.filter(isRebuilt)];
  parts.changed(next);
  for (const name of rebuilt) groups.remove(name);
  for (const group of added) groups.add(group);
  for (const group of next.groups) if (moves.includes(group.name) && !isRebuilt(group)) groups.change(group);
  for (const monitor of next.monitors) if (!oldMonitors.has(monitor.name)) parts.monitors.add(monitor);
  parts.handle({
    type: "file",
    spec: toSpec(next),
    rebuilt,
    redefined: moves,
    ...(newTieBreakers ? { tieBreakers: true } : {}),
  });
  newTieBreakers?.commit();
  for (const { name } of added) groups.startUp(name);
  const peersOf = ({ servers, groups }: ClusterConfig, group: GroupConfig) =>
    JSON.stringify([servers, groups.find(({ name }) => name === group.name)?.servers]);
  for (const group of next.groups) {
    if (!moves.includes(group.name) && !isRebuilt(group)) {
      groups.keep(group, peersOf(before, group) !== peersOf(next, group));
    }
  }
  for (const name of change.monitors) {
    const monitor = newMonitors.get(name);
    if (monitor === undefined) await parts.monitors.remove(name);
    else if (hasDifferentCheck(oldMonitors.get(name), monitor, server)) await parts.monitors.change(monitor);
  }
  return next;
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
