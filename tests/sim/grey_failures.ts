/**
 * Checks that grey failures are bounded: however slow the disks, processors and links of a minority are, a healthy
 * majority runs the groups within the bound. When a history has settled, as many servers become slow as the others can
 * do without, and groups are forced to move: by a monitor, by an operator, and by a stall or the loss of the active
 * server where that leaves a majority. After each move, every group has to be online again within the bound, and must
 * not be lost repeatedly.
 *
 * With a tie-breaker, responses that take longer than a lease are only covered for one server with a fast disk
 * (`core/cluster/protocol/promised_detection_time.ts`). It has to persist that it waits longer before the active server may
 * rely on that. And of four servers, two healthy ones have no majority without the tie-breaker, which waits for both
 * slow ones. So in those cases the links are less slow.
 */
import { MAX_RELAXATIONS } from "../../core/cluster/stopping/last_resort.ts";
import { failService } from "../../core/simulation/services.ts";
import type { Requester } from "../../core/cluster/reasons/why.ts";
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { describeView } from "../../core/messages/view.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import type { Random } from "../../core/simulation/random.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { HANGING_MS, LATEST_MS, LONGEST_SYNC_MS } from "./slow_faults.ts";

/** Moves of each history. */
const MOVES = 4;
/** Verdicts in a row that make a monitor ask for a failover: two for a reactivation, two more for the failover. */
const VERDICTS = 6;
/** How often a move itself takes a group down: a monitor has it reactivated, and then moved. */
const LOSSES = 2;
/**
 * The longest step on a server that groups are moved to, as a share of the tolerated stall. A slower server can't keep
 * a group, which only shows after it has lost some. The healthy servers have to run the groups all the same.
 */
const MAX_STEP_SHARE = 0.25;
/** How late links are at most if a round trip has to stay below a lease, in milliseconds. */
const LATEST_IN_LEASE_MS = 300;
const POLL_INTERVAL_MS = 50;

/** Returns how many servers may be slow while the others, with any additional vote, are a majority. */
export function slowAtMost({ servers, tieBreaker, witness }: ClusterSpec): number {
  const total = servers.length + (tieBreaker || witness ? 1 : 0);
  return total - (Math.floor(total / 2) + 1);
}

/**
 * Returns the bound for a move, in milliseconds: its trigger (a monitor needs some verdicts), the detection time if a
 * server was lost, the time in which a slow server notices that it is slow, and a claim by the next server. With a
 * tie-breaker, a server that gets late responses waits longer for silence, here by at most one more detection time. A
 * fence also has to stop a server that was too slow to stop its group.
 */
export function greyBoundMs({ timing, tieBreaker, fence }: ClusterSpec): number {
  return 400 * VERDICTS + (3 + (tieBreaker ? 1 : 0) + (fence ? 1 : 0)) * timing.detectionMs;
}

/** Makes a minority slow and groups move. */
export function runGreyFailures(world: World): void {
  const most = slowAtMost(world.spec);
  if (most === 0) return;
  const random = world.streams("grey");
  const slow = chosen(world.machines, 1 + Math.floor(random.next() * most), random);
  for (const machine of slow) slowDown(world, machine, slow.length === 1, random);
  const spare = most - slow.length;
  for (let move = 0; move < MOVES; move++) {
    world.run(random.between(0, world.spec.timing.detectionMs));
    const what = forceMove(world, slow, spare, random);
    expectGroupsRun(
      world,
      slow,
      `${what} while ${slow.map(({ name }) => name).join(" and ")} ${slow.length > 1 ? "are" : "is"} slow`,
    );
  }
  for (const machine of world.machines) {
    machine.healDisk();
    machine.stepMs = 0;
    machine.start();
  }
  world.network.clearDelays();
}

function chosen(machines: readonly Machine[], count: number, random: Random): Machine[] {
  const rest = [...machines];
  return Array.from({ length: count }, () => rest.splice(Math.floor(random.next() * rest.length), 1)[0]!);
}

/** Slows down a server's disk, its processor, its links, or several of them. */
function slowDown(world: World, machine: Machine, alone: boolean, random: Random): void {
  const { timing, tieBreaker } = world.spec;
  const of = random.pick(["disk", "disk", "disk", "processor", "link", "disk and link"]);
  if (of.includes("disk")) {
    const most = random.chance(0.2) ? HANGING_MS : random.between(timing.leaseMs / 20, LONGEST_SYNC_MS);
    machine.syncMs = [random.chance(0.5) ? most : 0, most];
    world.log(`grey: the disk of ${machine.name} takes ${machine.syncMs.map(Math.round).join("..")} ms`);
  }
  if (of === "processor") {
    machine.stepMs = random.between(1, timing.pauseMs);
    world.log(`grey: each step of ${machine.name} takes ${Math.round(machine.stepMs)} ms`);
  }
  if (of.includes("link")) {
    const most = random.between(1, tieBreaker && (!alone || of.includes("disk")) ? LATEST_IN_LEASE_MS : LATEST_MS);
    const lateMs = [random.chance(0.5) ? most : 0, most] as const;
    world.log(`grey: the links of ${machine.name} take ${lateMs.map(Math.round).join("..")} ms more`);
    for (const { name } of world.machines) {
      if (name === machine.name) continue;
      world.network.delay(machine.name, name, lateMs);
      world.network.delay(name, machine.name, lateMs);
    }
  }
}

/** Makes a group move. Returns what was done. */
function forceMove(world: World, slow: readonly Machine[], spare: number, random: Random): string {
  const group = random.pick(world.spec.groups).name;
  const [name] = world.online(group);
  const activeServer = world.machines.find((machine) => machine.name === name);
  const moves = slow.every(({ stepMs }) => stepMs <= MAX_STEP_SHARE * world.spec.timing.pauseMs);
  const kinds = [...(moves ? ["monitor", "monitor", "operator"] : []), "pause", ...(spare > 0 ? ["crash"] : [])];
  const what = random.pick(kinds);
  const to = random.pick(world.spec.servers);
  const pauseMs = random.between(1, world.spec.timing.pauseMs);
  if (!activeServer) return "nothing";
  world.log(`grey: ${what} (${group} on ${activeServer.name})`);
  if (what === "monitor") {
    const monitor = world.spec.monitors.find(({ recovery: { target } }) =>
      target.kind === "group" && target.group === group
    );
    // Reset the monitor's count from an earlier move.
    const normal = { status: "normal", message: "the service answers" } as const;
    if (monitor) activeServer.deliver({ type: "verdict", monitor: monitor.name, verdict: normal });
    if (monitor) failService(world, activeServer, { monitor: monitor.name, status: "error", times: VERDICTS });
  } else if (what === "operator") {
    activeServer.deliver({ type: "operator", request: { op: "move", group, to, by: "operator" } });
  } else if (what === "pause") activeServer.stall(pauseMs);
  else if (!slow.includes(activeServer)) {
    activeServer.crash();
    world.after(world.spec.timing.detectionMs * 2, () => activeServer.start());
  }
  return what;
}

/**
 * Lets time pass, and asserts that no group is down for longer than the bound at a time, or is lost repeatedly. Apart
 * from the move, each slow server may lose it twice, and then it must be on a healthy one. The limit can't be lower:
 * randomly late links are prompt at first, and a slow processor only shows by two short leases
 * (`core/cluster/protocol/ack_latency.ts`). The second slow server may get the group from the first, but neither gets it
 * back.
 *
 * A healthy server loses no group without a request, unless it needs a tie-breaker. Then it may lose the group when the
 * responses of its peer become later than a lease, because the peer can't have announced yet that it waits longer; and
 * once more when such a peer has powered off its machine and starts again.
 */
function expectGroupsRun(world: World, slow: readonly Machine[], why: string): void {
  const boundMs = greyBoundMs(world.spec);
  const untilMs = world.nowMs + boundMs + world.spec.timing.detectionMs;
  const downSinceMs = new Map<string, number>();
  const relaxedMs = new Map<string, number>();
  const losses = new Losses(slow.map(({ name }) => name), world.spec.tieBreaker);
  while (world.nowMs < untilMs || downSinceMs.size > 0) {
    // Once a service has been moved, it is healthy on both servers.
    if (world.spec.groups.some(({ name }) => recovered(world, name))) world.serviceFaults.clear();
    for (const { name } of world.spec.groups) {
      const [activeServer, ...more] = world.online(name);
      const expectGroupsRun = activeServer !== undefined && more.length === 0;
      if (expectGroupsRun) losses.carries(name, activeServer);
      if (isIntendedStop(world, name) || expectGroupsRun || lacksHealthyMajority(world, slow)) {
        downSinceMs.delete(name);
        continue;
      }
      let problem = downSinceMs.has(name) ? undefined : losses.lost(name);
      if (!downSinceMs.has(name)) downSinceMs.set(name, world.nowMs);
      const downMs = world.nowMs - downSinceMs.get(name)!;
      if (downMs === 0) relaxedMs.delete(name);
      relaxedMs.set(name, Math.max(relaxedMs.get(name) ?? 0, confirmedStopMs(world, name)));
      if (downMs > boundMs + relaxedMs.get(name)!) problem = `${name} is down for ${Math.round(downMs)} ms`;
      if (problem !== undefined) throw new Violation(`grey is not bounded: ${problem}, ${why}; ${excuses(world)}`);
    }
    world.run(POLL_INTERVAL_MS);
  }
}

/** The servers that have lost a group after one move. */
class Losses {
  readonly #activeServers = new Map<string, string>();
  readonly #losses = new Map<string, number>();
  /** Group -> the server that ran it when the move was made, or that ran it first afterwards. */
  readonly #moved = new Map<string, string>();

  constructor(private readonly slow: readonly string[], private readonly tieBreaker: boolean) {}

  carries(group: string, server: string): void {
    this.#activeServers.set(group, server);
    if (!this.#moved.has(group)) this.#moved.set(group, server);
  }

  /** Records that a group is down. Returns the violation, if any. */
  lost(group: string): string | undefined {
    const server = this.#activeServers.get(group);
    // It was down before the move, or still is: a group that has not run since can't be lost again.
    if (server === undefined) return undefined;
    this.#activeServers.delete(group);
    const key = `${group} on ${server}`;
    const times = (this.#losses.get(key) ?? 0) + 1;
    this.#losses.set(key, times);
    const unasked = this.slow.includes(server) || this.tieBreaker ? 2 : 0;
    const most = (this.#moved.get(group) === server ? LOSSES : 0) + unasked;
    return times <= most ? undefined : `${server} loses ${group} for the ${times}. time`;
  }
}

/** Whether a monitor has moved the group away. */
function recovered(world: World, group: string): boolean {
  return world.machines.some(({ engine }) => engine?.queries.intent(group)?.recovery);
}

/** Whether the group was stopped on request, or is failing back. Neither counts as a loss. */
function isIntendedStop(world: World, group: string): boolean {
  return world.machines.some(({ engine }) => {
    const intent = engine?.queries.intent(group);
    return intent !== undefined && (!intent.run || isFailback(intent.by));
  });
}

function isFailback(by: Requester): boolean {
  return typeof by === "object" && by.kind === "failback";
}

/**
 * Whether no healthy majority is left: too many servers are gone (by a final action), or a slow one holds their votes.
 */
function lacksHealthyMajority(world: World, slow: readonly Machine[]): boolean {
  const lost = world.machines.filter((machine) =>
    !slow.includes(machine) && machine.engine?.queries.votes.includes(machine.name) !== true
  );
  return slow.length + lost.length > slowAtMost(world.spec);
}

function excuses(world: World): string {
  return world.machines.map(({ name, engine }) =>
    `${name}: ${
      engine
        ? describeView(engine.view()).groups.map(({ waiting, status }) => waiting?.text ?? status).join(", ")
        : "down"
    }`
  ).join("; ");
}

/** Returns by how much a stop may last longer because it was confirmed: a lease for each time (`last_resort.ts`). */
function confirmedStopMs({ machines }: World, group: string): number {
  return Math.max(...machines.map(({ engine }) => {
    const relaxations = engine?.state().groups.find(({ name }) => name === group)?.emergency.relaxations ?? 0;
    return relaxations && Math.min(relaxations, MAX_RELAXATIONS) * engine!.timing(group).leaseMs;
  }));
}
