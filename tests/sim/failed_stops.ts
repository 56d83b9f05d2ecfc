/**
 * Short histories in which a resource does not stop, while one hindrance makes a power action useless. Beside the
 * invariants of ownership, each one checks that:
 *
 * - the machine stays on and its other group online, and every server reports the block;
 * - once the hindrance is gone, the machine goes down, and other servers then serve all of its groups;
 * - the block also ends with a successful stop, an operator's confirmation or the loss of the server.
 */
import type { OperatorRequest } from "../../core/cluster/events.ts";
import type { ClusterSpec, GroupSpec } from "../../core/cluster/spec.ts";
import { problemsOf } from "../../core/problems/problems.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { Random } from "../../core/simulation/random.ts";
import { failService } from "../../core/simulation/services.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { DRAWN_KINDS, type Kind } from "./kinds.ts";
import type { Plan } from "./plan.ts";
import { isolate, runUntil } from "./trials.ts";

const [GROUP, OTHER, APP, CHECK, ACTIVE] = ["failover1", "failover2", "app1", "service1", "server1"];
/** The time in which every server learns of a change, and the limit for what has to happen. */
const [SETTLE_MS, EVENTUALLY_MS] = [8_000, 60_000];
const by = "operator";

interface Hindrance {
  name: string;
  group?: Partial<GroupSpec>;
  other?: Partial<GroupSpec>;
  isMirrored?: true;
  /** True if the service has a check, and passes it after the failed stop. */
  serves?: true;
  /** True if the hindrance itself stops the group. */
  stops?: true;
  /** Begins or ends it. */
  set(world: World, isOn: boolean): void;
}

const HINDRANCES: readonly Hindrance[] = [
  {
    name: "an operator has stopped the group",
    stops: true,
    set: (world, isOn) => ask(world, { op: isOn ? "stop" : "start", group: GROUP, by }),
  },
  {
    name: "the standbys are drained",
    set: (world, isOn) =>
      standbys(world).forEach(({ name: server }) =>
        ask(world, isOn ? { op: "drain", server, force: false, by } : { op: "undrain", server, by })
      ),
  },
  { name: "the others need the server's vote", set: removeVotes },
  {
    name: "the standby's replica has failed",
    isMirrored: true,
    set: (world, isOn) => world.mirrors.get(GROUP)!.fail("server2", isOn),
  },
  {
    name: "a dependency is down",
    group: { startAfter: [{ group: OTHER, sameServer: false, timeoutMs: 600_000, onTimeout: "abort" }] },
    set: (world, isOn) => ask(world, { op: isOn ? "stop" : "start", group: OTHER, by }),
  },
  {
    name: "failover is manual",
    group: { failover: "manual" },
    set: (world, isOn) => isOn || ask(world, { op: "move", group: GROUP, to: "server2", by }),
  },
  { name: "the standbys fail their preflight", set: (world, isOn) => obstruct(world, isOn ? [GROUP] : []) },
  {
    name: "another group runs only here",
    other: { servers: [ACTIVE] },
    set: (world, isOn) => isOn || ask(world, { op: "stop", group: OTHER, by }),
  },
  { name: "the standbys can't run another group", set: (world, isOn) => obstruct(world, isOn ? [OTHER] : []) },
  {
    name: "the group still serves",
    serves: true,
    set: (world, isOn) =>
      isOn || failService(world, world.machine(ACTIVE), { monitor: CHECK, status: "error", times: 20 }),
  },
  { name: "no kill is permitted", set: (world, isOn) => world.machine(ACTIVE).conditions.sparesResources = isOn },
];

/** Their number is coprime to that of the hindrances, so that consecutive seeds cover all pairs. */
const ENDINGS = ["power", "repair", "power", "unblock", "loss"] as const;

const hindranceOf = (seed: number): Hindrance => HINDRANCES[seed % HINDRANCES.length]!;

/** Returns the plan of a seed. Two servers on their own can't fail over, so that kind is never used. */
export function failedStopPlanOf(seed: number, only?: Kind): Plan {
  const { set, isMirrored } = hindranceOf(seed);
  const failsOver = (kind: Kind): boolean => kind !== "two" && !(set === removeVotes && kind === "two-and-fence");
  const kind = only && failsOver(only) ? only : new Random(seed ^ 0x1f83d9ab).pick(DRAWN_KINDS.filter(failsOver));
  return {
    seed,
    kind,
    groups: 2,
    cloud: false,
    stops: true,
    ...isMirrored && { mirrored: true },
    quietMs: 0,
    actions: [],
  };
}

/** Returns the cluster with both groups on one server, as the seed's hindrance needs it. */
export function withFailedStop(spec: ClusterSpec, seed: number): ClusterSpec {
  const { group, other, serves } = hindranceOf(seed), first = spec.groups[0]!;
  return {
    ...spec,
    emergencyStop: seed % 2 === 0 ? "shutdown" : "reboot",
    groups: [{ ...first, ...group }, { ...spec.groups[1]!, servers: first.servers, ...other }],
    monitors: serves ? [{ ...spec.monitors[0]!, service: { group: GROUP } }] : [],
  };
}

/** Throws a `Violation` if a promise is broken. */
export function playFailedStop(world: World, seed: number): void {
  const hindrance = hindranceOf(seed), ending = ENDINGS[seed % ENDINGS.length], active = world.machine(ACTIVE);
  const expect = (isMet: boolean, otherwise: string): void => {
    if (!isMet) throw new Violation(`${otherwise}: ${hindrance.name}, then ${ending}`);
  };
  const eventually = (isMet: () => boolean, otherwise: string): void =>
    expect(runUntil(world, EVENTUALLY_MS, isMet), otherwise);
  const isServed = (group: string): boolean =>
    world.online(group).length > 0 || world.machine("server2").engine?.queries.intent(group)?.run === false;
  world.keepTrace = true;
  world.markAllMet();
  world.startAll();
  for (const group of [OTHER, GROUP]) {
    eventually(() => isServed(group), "a group does not start");
    world.run(SETTLE_MS / 2);
    ask(world, { op: "move", group, to: ACTIVE, by });
    eventually(() => world.online(group).includes(ACTIVE), "a group does not move");
  }

  active.injectedFailures.deactivate.set(APP, Infinity);
  hindrance.set(world, true);
  world.run(SETTLE_MS);
  if (!hindrance.stops) ask(world, { op: "restart", target: GROUP, by });
  world.run(world.streams("failed stops").between(SETTLE_MS, 2 * SETTLE_MS));
  expect(active.running && isServed(OTHER), "a useless power action");
  for (const { engine } of world.machines.filter(({ running }) => running)) {
    expect(problemsOf({ view: engine!.view() }).some(({ kind }) => kind === "group-blocked"), "a block has no alarm");
  }

  if (ending === "repair" || ending === "unblock") {
    if (ending === "repair") active.injectedFailures.deactivate.clear();
    else ask(world, { op: "unblock", group: GROUP, by });
    eventually(
      () => active.engine?.queries.status(GROUP) === (hindrance.stops ? "offline" : "online"),
      "a block stays",
    );
    return;
  }
  hindrance.set(world, false);
  if (ending === "loss") {
    world.run(1_000);
    isolate(world, active);
    // The replica may not have caught up, and a fence may hit either server.
    if (hindrance.isMirrored || world.spec.fence) return world.run(2 * SETTLE_MS);
  } else {
    eventually(() => !active.powered, "no power action, although it would help");
    const actions = world.trace.flatMap(({ reason }) => reason.kind === "final-action" ? [reason.action] : []);
    expect(actions.join() === world.spec.emergencyStop, "the wrong power action");
  }
  eventually(() => isServed(GROUP) && isServed(OTHER), "no other server takes over");
}

function ask(world: World, request: OperatorRequest): void {
  world.machine(ACTIVE).deliver({ type: "operator", request });
}

function standbys({ machines }: World): Machine[] {
  return machines.filter(({ name }) => name !== ACTIVE);
}

/** Leaves a bare majority of servers, and no external vote for the standbys. */
function removeVotes(world: World, isOn: boolean): void {
  for (const { name } of standbys(world)) {
    world.setTieBreakerReachable(name, !isOn);
    world.witness.setReachable(name, !isOn);
  }
  for (const machine of world.machines.slice(Math.floor(world.machines.length / 2) + 1)) {
    if (isOn) machine.crash();
    else machine.start();
  }
}

function obstruct(world: World, groups: readonly string[]): void {
  const obstacles = groups.map((group) => ({ kind: "preflight", group, name: "unit", blocks: true } as const));
  for (const machine of standbys(world)) machine.deliver({ type: "obstacles", obstacles });
}
