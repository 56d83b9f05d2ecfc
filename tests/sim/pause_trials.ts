/** Checks the availability guarantees of pausing: a cluster that has settled gets one more outage. */
import type { GroupSpec } from "../../core/cluster/spec.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import type { Random } from "../../core/simulation/random.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { isolate, runUntil } from "./trials.ts";

type Trial = (world: World, holder: Machine, group: GroupSpec, random: Random) => void;

/** Checks one randomly chosen guarantee. */
export function tryPause(world: World): void {
  const random = world.streams("pause trial");
  const group = world.spec.groups.find(({ maxPauseMs, failback }) => maxPauseMs && failback === "manual");
  // A fence powers off a server that is cut off, as it is meant to.
  if (!group || world.spec.fence || world.machines.length < 2) return;
  // A server whose leave has outlasted the settling is needed for quorum.
  if (world.machines.some(({ running }) => !running)) {
    for (const machine of world.machines) machine.start();
    world.run(2 * longestWaitMs(world));
  }
  // A late write from the earlier faults would restart the wait of the standby, with or without a pause.
  world.run(Math.max(0, world.witness.pendingUntilMs - world.nowMs));
  const holder = world.machine(world.online(group.name)[0]!);
  const { killsFirst } = holder.engine!.timing(group.name);
  if (holder.isPrevious || !killsFirst) return;
  world.witness.conditions.limitMs = world.spec.timing.leaseMs / 4;
  const { witness, tieBreaker, servers } = world.spec;
  const isReady = ({ name, ready }: { name: string; ready: boolean }) => name !== holder.name && ready;
  const hasStandby = holder.engine!.view().groups.find(({ name }) => name === group.name)!.servers.some(isReady);
  const takeovers = witness || servers.length > 2 ? [deafHolder, lateReturn] : tieBreaker ? [lateReturn] : [];
  random.pick([
    blackout,
    ...hasStandby ? takeovers : [],
    ...tieBreaker && servers.length === 2 && !group.mirrored ? [weakVote] : [],
  ])(world, holder, group, random);
}

/** No server has quorum for a while, and the links of the holder heal last. The same processes resume at once. */
const blackout: Trial = (world, holder, { name }, random) => {
  const { detectionMs, intervalMs } = world.spec.timing;
  world.log(`trial: nobody has quorum while ${holder.name} has ${name}`);
  const before = epochOn(holder, name);
  for (const machine of world.machines) isolate(world, machine);
  world.run(random.between(detectionMs, 2 * detectionMs));
  world.heal();
  // A standby of 0.2.0 gives no head start.
  if (isMixed(world)) return;
  isolate(world, holder);
  world.run(intervalMs);
  world.heal();
  if (!runUntil(world, intervalMs / 2, () => holder.canAct(name)) || epochOn(holder, name) !== before) {
    throw new Violation(`${name} does not resume on ${holder.name} as soon as quorum is back`);
  }
};

/** The holder receives nothing, but its heartbeats arrive. Another server takes over as fast as from a silent one. */
const deafHolder: Trial = (world, holder, group) => {
  world.log(`trial: ${holder.name} hears nothing, and is still heard`);
  isolate(world, holder);
  for (const { name } of world.machines) world.restore(holder.name, name);
  expectTakeover(world, holder, group, isMixed(world) ? 2 : 1);
  world.heal();
};

/** The holder returns after a takeover. Its pause ends at once, and its successor is not disturbed. */
const lateReturn: Trial = (world, holder, group) => {
  const { intervalMs, leaseMs } = world.spec.timing;
  world.log(`trial: ${holder.name} is cut off until another server has ${group.name}`);
  isolate(world, holder);
  const successor = expectTakeover(world, holder, group, 1);
  world.heal();
  const isPaused = () => holder.engine?.view().groups.find(({ name }) => name === group.name)?.paused !== undefined;
  world.run(2 * intervalMs);
  if (isPaused()) throw new Violation(`${holder.name} keeps ${group.name} paused beside ${successor.name}`);
  if (runUntil(world, leaseMs, () => !successor.canAct(group.name))) {
    throw new Violation(`${successor.name} stops ${group.name} when ${holder.name} returns`);
  }
};

/** Only the tie-breaker comes back. The group restarts as soon as it would have without a pause. */
const weakVote: Trial = (world, holder, { name }) => {
  world.log(`trial: ${holder.name} gets only the tie-breaker back`);
  const [before, waitMs] = [epochOn(holder, name), longestWaitMs(world)];
  for (const machine of world.machines) isolate(world, machine);
  world.run(waitMs);
  world.setTieBreakerReachable(holder.name, true);
  if (!runUntil(world, 1.5 * waitMs, () => holder.canAct(name)) || epochOn(holder, name) === before) {
    throw new Violation(`${name} does not start anew on ${holder.name} with the tie-breaker`);
  }
  world.heal();
};

/** Returns the detection time, or the longer wait that a server has promised after late answers. */
function longestWaitMs({ machines }: World): number {
  return Math.max(...machines.map(({ disk }) => disk?.detectionMs ?? 0));
}

function expectTakeover(world: World, holder: Machine, { name }: GroupSpec, detectionTimes: number): Machine {
  const { intervalMs } = world.spec.timing;
  const detectionMs = longestWaitMs(world);
  const successor = () => world.machines.find((machine) => machine !== holder && machine.canAct(name));
  // Two standbys may claim at once, and try again.
  const slackMs = world.machines.length > 2 ? detectionMs : 2 * intervalMs;
  if (runUntil(world, detectionTimes * detectionMs + slackMs, () => successor() !== undefined)) return successor()!;
  throw new Violation(`the pause on ${holder.name} delays the takeover of ${name}`);
}

function isMixed({ machines }: World): boolean {
  return machines.some(({ isPrevious }) => isPrevious);
}

function epochOn({ disk }: Machine, group: string): number | undefined {
  return disk?.voteRecords[group]?.epoch;
}
