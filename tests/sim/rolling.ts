/**
 * Changes a cluster while it runs. A new file has one server more or less, and each server takes the file when it
 * restarts. The next change has to wait until all servers have taken the one before: a majority of the new file and one
 * of the file before it always share a server, but with two changes between them they need not.
 *
 * @module
 */
import { adoptable } from "../../core/cluster/files/adopt.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { withServers } from "../../core/simulation/with_servers.ts";
import type { World } from "../../core/simulation/world.ts";

/** Returns whether all servers run, and with the latest file. */
export function settled(world: World): boolean {
  return world.machines.every(({ running, spec }) => running && spec === world.spec);
}

/** Adds a server, which has the new file. The others take the file when they restart. */
export function grow(world: World, server: string): void {
  if (!settled(world) || world.spec.servers.includes(server)) return;
  world.spec = withServers(world.spec, [...world.spec.servers, server]);
  world.addMachine(server).start();
}

/** Removes a server. It is off for good, and then the others take the file without it when they restart. */
export function shrink(world: World, server: string): void {
  if (!settled(world) || !world.spec.servers.includes(server) || world.spec.servers.length <= 2) return;
  world.retire(server);
  world.spec = withServers(world.spec, world.spec.servers.filter((name) => name !== server));
}

/** Writes a new file with one more group, like the first one. A running agent takes this file without a restart. */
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

/** Lets the agent go on with the latest file if it can, and otherwise restarts it with this file. */
export function takeFile(world: World, machine: Machine): void {
  machine.file = world.spec;
  if (machine.spec === world.spec && machine.running) return;
  // Only `baton apply` gives a running agent other servers or times.
  const isAlike = machine.spec.servers === world.spec.servers && machine.spec.timing === world.spec.timing;
  if (machine.running && !machine.paused && isAlike && adoptable(machine.spec, world.spec)) return machine.adopt();
  world.note(machine, `The agent is restarted with the file that names ${world.spec.servers.join(", ")}.`);
  machine.kill();
  machine.start();
}
