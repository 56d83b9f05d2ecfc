/**
 * Rolling changes of a running cluster. A new configuration has one server more or less, and each server applies it
 * when it restarts. The next change has to wait until all servers have applied the previous one: majorities of two
 * consecutive configurations always share a server, but with two changes between them they need not.
 *
 * @module
 */
import { isReloadable } from "../../core/cluster/reconfiguration/reload.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { withServers } from "../../core/simulation/with_servers.ts";
import type { World } from "../../core/simulation/world.ts";

/** Returns whether all servers run, and with the latest configuration. */
export function settled(world: World): boolean {
  return world.machines.every(({ running, spec }) => running && spec === world.spec);
}

/** Adds a server with the new configuration. The others apply it when they restart. */
export function grow(world: World, server: string): void {
  if (!settled(world) || world.spec.servers.includes(server)) return;
  world.spec = withServers(world.spec, [...world.spec.servers, server]);
  world.addMachine(server).start();
}

/** Removes a server permanently. The others apply the configuration without it when they restart. */
export function shrink(world: World, server: string): void {
  if (!settled(world) || !world.spec.servers.includes(server) || world.spec.servers.length <= 2) return;
  world.retire(server);
  world.spec = withServers(world.spec, world.spec.servers.filter((name) => name !== server));
}

/** Writes a configuration with one more group, like the first one. A running agent applies it without a restart. */
export function addGroup(world: World, group: string): void {
  const { groups, monitors } = world.spec;
  const [first] = groups;
  if (!first || !settled(world) || groups.some(({ name }) => name === group)) return;
  const renamed = (name: string) => `${name}-${group}`;
  world.spec = {
    ...world.spec,
    groups: [...groups, {
      ...first,
      name: group,
      resources: first.resources.map((resource) => ({ ...resource, name: renamed(resource.name) })),
    }],
    monitors: [
      ...monitors,
      ...monitors.flatMap((monitor) => {
        const { target } = monitor.recovery;
        if (!("group" in target) || target.group !== first.name) return [];
        const mine = "resource" in target ? { resource: renamed(target.resource) } : {};
        const recovery = { ...monitor.recovery, target: { ...target, ...mine, group } };
        const checks = monitor.checks && { checks: { group, resource: renamed(monitor.checks.resource) } };
        return [{ ...monitor, name: renamed(monitor.name), recovery, ...checks }];
      }),
    ],
  };
}

/** Applies the latest configuration to the running agent if possible, and otherwise restarts the agent with it. */
export function applyLatestConfig(world: World, machine: Machine): void {
  machine.file = world.spec;
  if (machine.spec === world.spec && machine.running) return;
  // Only `baton apply` gives a running agent other servers or times.
  const isAlike = machine.spec.servers === world.spec.servers && machine.spec.timing === world.spec.timing;
  if (machine.running && !machine.stalled && isAlike && isReloadable(machine.spec, world.spec)) {
    return machine.applyConfig();
  }
  world.note(machine, `The agent is restarted with the file that names ${world.spec.servers.join(", ")}.`);
  machine.kill();
  machine.start();
}
