/**
 * A cluster that has settled gets one more fault, of a kind for which Baton guarantees more than safety. This checks
 * the guarantee against whatever state the history has left in the engines.
 */
import type { OperatorRequest } from "../../core/cluster/events.ts";
import type { GroupSpec } from "../../core/cluster/spec.ts";
import { selfFenceBudgetMs } from "../../core/cluster/stopping/self_fencing.ts";
import { worstConfirmationMs } from "../../core/cluster/timing.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { HEALTHY_WORK } from "../../core/simulation/conditions.ts";
import { failService } from "../../core/simulation/services.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { LEADER_MONITOR } from "./slow_services.ts";

/** The interval between polls. No self-fencing finishes sooner. */
const POLL_INTERVAL_MS = 10;
/** The share of a long lease that a blip may last: 6 s of 8 s. */
const BLIP_SHARE = 0.75;
/** The time that a slow service needs to stop, in milliseconds. It is more than self-fencing ever allows. */
const STOPS_MS = 7_000;
/** The time for a request to reach all servers, or for the steps of a recovery, in milliseconds. */
const MOMENT_MS = 1_500;
/**
 * The time in which a server becomes fit, and gets the group, in milliseconds. A replica may have to catch up first.
 */
const FAILOVER_MS = 30_000;

type Trial = (world: World, activeServer: Machine, group: GroupSpec) => void;

/** Checks one randomly chosen guarantee. */
export function runTrial(world: World): void {
  const random = world.streams("trial");
  if (world.machines.length < 2) return;
  if (world.spec.groups[0]!.healthy) return failback(world, world.spec.groups[0]!);
  // A group that fails back automatically does not stay where it is.
  const groups = world.spec.groups.filter(({ failback }) => failback === "manual");
  // A fence powers off a server that is cut off, as it is meant to.
  const trial = random.pick([restart, ...world.spec.fence ? [] : [blip, confirmedStop], failoverAtLast]);
  const group = trial === failoverAtLast ? world.spec.groups[0]! : random.pick(groups);
  trial(world, world.machine(world.online(group.name)[0]!), group);
}

/** The active server has no quorum for as long as its lease allows. The group stays untouched. */
const blip: Trial = (world, activeServer, group) => {
  const { leaseMs, killsFirst } = activeServer.engine!.timing(group.name);
  const forMs = killsFirst ? BLIP_SHARE * leaseMs : leaseMs - worstConfirmationMs(world.spec.timing);
  const untouched = () => {
    if (isOnline(activeServer, group)) return false;
    throw new Violation(`${activeServer.name} gives ${group.name} up in a blip of ${forMs} ms`);
  };
  world.log(`trial: a blip of ${forMs} ms at ${activeServer.name}`);
  isolate(world, activeServer);
  runUntil(world, forMs, untouched);
  world.heal();
  runUntil(world, leaseMs, untouched);
};

/** The active server is back right after its lease has ended, and its service is slow to stop. The machine stays on. */
const confirmedStop: Trial = (world, activeServer, group) => {
  const timing = activeServer.engine!.timing(group.name);
  if (selfFenceBudgetMs(timing) < worstConfirmationMs(timing)) return;
  world.log(`trial: ${activeServer.name} is cut off until its lease of ${group.name} has ended`);
  expectMachineStaysOn(world, activeServer, group, () => {
    isolate(world, activeServer);
    runUntil(world, timing.detectionMs, () => !isOnline(activeServer, group));
    world.heal();
  });
};

/** The agent is killed and comes back at once, and its service is slow to stop. The machine stays on. */
const restart: Trial = (world, activeServer, group) => {
  world.log(`trial: the agent of ${activeServer.name} is killed, and restarts`);
  expectMachineStaysOn(world, activeServer, group, () => {
    activeServer.kill();
    activeServer.start();
  });
};

/** The service fails while all other servers are drained. When that is over, the group fails over after all. */
const failoverAtLast: Trial = (world, activeServer, { name: group }) => {
  const others = world.machines.filter((machine) => machine !== activeServer).map(({ name }) => name);
  const ask = (request: OperatorRequest) => activeServer.deliver({ type: "operator", request });
  world.log(`trial: ${group} fails on ${activeServer.name} while it has nowhere to go`);
  // A server that cools down takes no group.
  ask({ op: "reset", group, by: "operator" });
  for (const server of others) ask({ op: "drain", server, force: false, by: "operator" });
  world.run(MOMENT_MS);
  failService(world, activeServer, { monitor: LEADER_MONITOR, status: "error", times: 1_000 });
  world.run(MOMENT_MS);
  for (const server of others) ask({ op: "undrain", server, by: "operator" });
  if (!runUntil(world, FAILOVER_MS, () => world.online(group).some((server) => server !== activeServer.name))) {
    throw new Violation(`${group} fails on ${activeServer.name}, and stays there although another server is fit again`);
  }
  world.serviceFaults.clear();
};

/** The group is moved away, and its first server restarts with slow checks. It gets the group back after those. */
function failback(world: World, { name: group, servers: [first, to] }: GroupSpec): void {
  const preferred = world.machine(first!);
  const lateMs = 3 * world.spec.timing.detectionMs;
  world.log(`trial: ${group} is moved to ${to}, and ${first} restarts`);
  // A server with errors gets no group back.
  preferred.deliver({ type: "operator", request: { op: "reset", group, by: "operator" } });
  preferred.deliver({ type: "operator", request: { op: "move", group, to: to!, by: "operator" } });
  world.run(MOMENT_MS);
  world.enableServices().firstVerdictMs = [lateMs, lateMs];
  preferred.crash();
  preferred.start();
  world.run(lateMs);
  world.enableServices().firstVerdictMs = [0, 0];
  if (!runUntil(world, FAILOVER_MS, () => world.online(group).includes(preferred.name))) {
    throw new Violation(`${group} does not go back to ${first}, whose checks have passed`);
  }
}

function expectMachineStaysOn(world: World, activeServer: Machine, { name }: GroupSpec, fault: () => void): void {
  activeServer.conditions = { ...HEALTHY_WORK, stopsMs: STOPS_MS, slowGroup: name };
  fault();
  const { runId } = activeServer;
  runUntil(world, 2 * STOPS_MS, () => !activeServer.active(name));
  if (activeServer.runId !== runId) {
    throw new Violation(`${activeServer.name} ends although no other server could have ${name}`);
  }
  activeServer.conditions = { ...HEALTHY_WORK };
}

function isOnline({ engine }: Machine, { name }: GroupSpec): boolean {
  return engine?.queries.status(name) === "online";
}

/** Cuts a server off from all votes. */
export function isolate(world: World, { name }: Machine): void {
  for (const other of world.machines) {
    world.cut(name, other.name);
    world.cut(other.name, name);
  }
  world.setTieBreakerReachable(name, false);
  world.witness.setReachable(name, false);
}

/** Lets time pass until a condition is met, for at most `mostMs`. Returns whether it is met. */
export function runUntil(world: World, mostMs: number, met: () => boolean): boolean {
  for (let leftMs = mostMs; leftMs > 0; leftMs -= POLL_INTERVAL_MS) {
    world.run(Math.min(POLL_INTERVAL_MS, leftMs));
    if (met()) return true;
  }
  return false;
}
