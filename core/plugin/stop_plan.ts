/**
 * Reads how a resource stops. A built-in type declares that in `stopTraits` and `stopPlan`; for a drop-in it follows
 * from `guard` and `kill`.
 *
 * @module
 */
import type { PluginContext, ResourcePlugin, ResourceTraits, StopCommands } from "./contract.ts";

/** A resource with its options on each server. */
interface Configured {
  type: string;
  plugin: ResourcePlugin;
  options: ReadonlyMap<string, Readonly<Record<string, unknown>>>;
  pausable?: true;
}

/** Returns whether a plugin is a drop-in, whose code runs in a separate host process. */
export function isDropIn(plugin: Pick<ResourcePlugin, "remote">): boolean {
  return plugin.remote !== undefined;
}

/** Returns the traits of a resource on a server. `group`: all resources of its group, in their start order. */
export function traitsOf(resource: Configured, server: string, group: readonly Configured[] = []): ResourceTraits {
  const { plugin } = resource;
  const options = resource.options.get(server);
  if (!plugin.stopTraits || !options) return { fencedBy: "stop", ...isDropIn(plugin) && { programs: true } };
  const below = group.slice(0, Math.max(0, group.indexOf(resource))).map((one) => traitsOf(one, server));
  const traits = plugin.stopTraits(options, below);
  return resource.pausable && traits.programs ? { ...traits, fencedBy: "processes" } : traits;
}

/** Returns the commands that stop a resource without the agent. */
export async function stopCommandsOf<Options>(
  plugin: ResourcePlugin<Options>,
  context: PluginContext<Options>,
): Promise<Required<StopCommands>> {
  const { stop = [], kill = [], probe = [] } = await plugin.stopPlan?.(context) ??
    { stop: await plugin.guard?.(context), kill: await plugin.kill?.(context) };
  return { stop, kill, probe };
}
