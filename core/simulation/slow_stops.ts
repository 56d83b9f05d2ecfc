/**
 * The services of one machine that take their time to stop. It knows when their processes really end, and how long
 * Baton waits for that: for as long as the stop command runs, or for the members that it sees.
 *
 * Processes that outlive a stop count as a carrier, with two exceptions that `docs/safety.md` names. Of a service that
 * Baton can't see, a living agent has only the word of the stop command. After a switch, such a service has to end by
 * itself within the time that the other servers wait.
 *
 * @module
 */
import { blindnessAfter, type Members } from "../cluster/stopping/sight.ts";
import { deadlineMs, powerMs, switchBudget } from "../cluster/stopping/stop_budget.ts";
import type { GroupTiming } from "../cluster/timing.ts";
import type { Sight } from "./conditions.ts";
import type { Scene, Server } from "./scene.ts";

/** The processes that an agent finds after the start of a service. */
const SEEN: Members = { all: ["app (100)"], clients: [], outside: [], logins: [] };
const MEMBERS: Readonly<Record<Sight, Members>> = {
  seen: SEEN,
  "no-member": { ...SEEN, all: [] },
  "no-cgroup": { ...SEEN, outside: undefined },
  client: { ...SEEN, clients: SEEN.all },
  escaped: { ...SEEN, outside: SEEN.all },
  login: { ...SEEN, logins: ["session-c1.scope"] },
};

/** The slow services of a machine. */
export class SlowStops {
  /** Group -> when its service will be down, since somebody has asked it to stop; in true time. */
  readonly #downMs = new Map<string, number>();
  /** Group -> until when its processes outlive a stop, in true time. */
  readonly #lingersMs = new Map<string, number>();

  constructor(private readonly machine: Server, private readonly world: Scene) {}

  isSlow(group: string): boolean {
    const { stopsMs, slowGroup = group } = this.machine.manners;
    return stopsMs !== undefined && slowGroup === group;
  }

  /** True if the processes of the slow services are members, so that Baton can wait for them and kill them. */
  get areSeen(): boolean {
    return this.machine.manners.sight === "seen";
  }

  /** Returns whether the agent believes that it sees all processes of a group. */
  isVouchedFor(group: string): boolean {
    const members = MEMBERS[this.isSlow(group) ? this.machine.manners.sight ?? "no-member" : "seen"];
    return blindnessAfter(members) === undefined;
  }

  /** Asks a service to stop. Returns the time until Baton finds it down without a kill; 0 if it is not slow. */
  ask(group: string): number {
    const { stopsMs = 0, returnsEarly } = this.machine.manners;
    if (!this.isSlow(group) || !this.machine.active(group)) {
      this.#downMs.delete(group);
      return 0;
    }
    const { nowMs } = this.world;
    const downMs = Math.min(this.#downMs.get(group) ?? Infinity, nowMs + stopsMs);
    this.#downMs.set(group, downMs);
    return returnsEarly && !this.areSeen ? 0 : Math.max(0, downMs - nowMs);
  }

  /** Kills the members of a group. */
  kill(group: string): void {
    if (this.areSeen) this.#downMs.delete(group);
  }

  /** Notes that an agent takes the service for down. */
  stoppedByAgent(group: string): void {
    this.#linger(group, this.areSeen ? Infinity : -Infinity);
  }

  /** Notes that a switch takes the service for down. Other servers may begin at `othersMs`, in true time. */
  stoppedBySwitch(group: string, othersMs: number): void {
    this.#linger(group, this.areSeen ? Infinity : othersMs);
  }

  /** Returns whether processes of the group have outlived its stop. */
  lingers(group: string): boolean {
    return this.world.nowMs < (this.#lingersMs.get(group) ?? -Infinity);
  }

  /** Notes that the service starts, so that an earlier request to stop does not count for it. */
  started(group: string): void {
    this.#downMs.delete(group);
  }

  /** Notes that the machine is off. */
  clear(): void {
    this.#downMs.clear();
    this.#lingersMs.clear();
  }

  #linger(group: string, mostMs: number): void {
    this.#lingersMs.set(group, Math.min(mostMs, this.#downMs.get(group) ?? -Infinity));
  }
}

// The dead man's switches of one machine at work on services that stop slowly. They have the times of the real one
// (`core/os/guard_script.ts`), from the same budget: the stop command gets all that the deadline leaves, which
// includes the rest of the lease; then come the kill and, at the deadline, the last resort. Only votes move the deadline.

/** The machine is off after this share of the time for the last resort. */
const POWER_SHARE = 0.95;
/** A smaller pool is not worth asking a service first, in milliseconds. */
const LEAST_POOL_MS = 100;
/** The shortest time between two looks at the deadline, in milliseconds. */
const LOOK_MS = 1;

/** A switch that fires. */
interface Firing {
  group: string;
  timing: GroupTiming;
  /** True if the agent was in an emergency stop. */
  hurries: boolean;
  /** The part of their shares that its commands take if the service does not hold them up. */
  share: number;
  /** Runs when it finds the group down. */
  down(): void;
}

/** The switches of the groups whose services are slow. */
export class SlowSwitches {
  /** Group -> when its last resort begins, in true time. */
  readonly #deadlinesMs = new Map<string, number>();
  /** Group -> its switch that has fired, with those who wait for its end. */
  readonly #working = new Map<string, { waiting: (() => void)[] }>();
  #boots = 0;

  constructor(private readonly machine: Server, private readonly world: Scene, private readonly stops: SlowStops) {}

  /** Lets the agent tell the switch of a group the deadline that follows from its lease. */
  tell(group: string, timing: GroupTiming): void {
    const { engine, clockMs, rate } = this.machine;
    const leftMs = (engine?.leaseUntilMs(group) ?? -Infinity) - clockMs;
    // Each lease was told while it lasted, also before the service became slow.
    if (!engine || (leftMs <= 0 && this.#deadlinesMs.has(group))) return;
    const atMs = this.world.nowMs + deadlineMs(leftMs, timing) / rate;
    this.#deadlinesMs.set(group, Math.max(atMs, this.#deadlinesMs.get(group) ?? -Infinity));
  }

  /** Fires the switch of a group, unless it is at work. */
  fire({ group, timing, hurries, share, down }: Firing): void {
    if (this.#working.has(group)) return;
    const { machine, world, stops } = this;
    const work = { waiting: [] };
    this.#working.set(group, work);
    const budget = switchBudget(timing, machine.spec.emergencyStop, { stops: 1, kills: 1 });
    // It takes itself for one that has stood still with its machine.
    if (!hurries && this.#leftMs(group) < budget.sharesMs / 2) {
      this.#deadlinesMs.set(group, world.nowMs + budget.sharesMs + budget.stopTimeMs);
    }
    const poolMs = Math.min(budget.poolMs, this.#leftMs(group) - budget.sharesMs);
    const askedMs = poolMs >= LEAST_POOL_MS
      ? budget.offMs + budget.stopMs + poolMs
      : hurries || timing.killsFirst
      ? 0
      : budget.offMs + budget.stopMs;
    const killedMs = stops.areSeen ? askedMs + budget.killMs : Infinity;
    const workMs = share * (askedMs > 0 ? budget.offMs + budget.stopMs : budget.killMs);
    const slowMs = stops.ask(group);
    const offMs = POWER_SHARE * powerMs(timing.stopMs, timing.stopTimeMs);
    machine.after(Math.min(killedMs, Math.max(workMs, slowMs)), () => {
      if (this.#working.get(group) !== work) return;
      if (killedMs < slowMs) stops.kill(group);
      stops.stoppedBySwitch(group, world.nowMs + this.#leftMs(group) + offMs);
      down();
      this.disarm(group);
    });
    if (this.#mayEndMachine(group)) this.#watch(group, work, offMs);
  }

  /** Runs `then` when no switch of the group is at work. */
  outlive(group: string, then: () => void): void {
    const work = this.#working.get(group);
    if (work) work.waiting.push(then);
    else then();
  }

  /** Ends the switch of a group: that is down, or gets a new one. */
  disarm(group: string): void {
    const work = this.#working.get(group);
    this.#working.delete(group);
    this.#deadlinesMs.delete(group);
    for (const then of work?.waiting ?? []) then();
  }

  /** Notes that the machine is off. */
  clear(): void {
    this.#working.clear();
    this.#deadlinesMs.clear();
    this.#boots += 1;
  }

  #leftMs(group: string): number {
    return (this.#deadlinesMs.get(group) ?? -Infinity) - this.world.nowMs;
  }

  #mayEndMachine(group: string): boolean {
    const { noPower, spec: { emergencyStop, groups } } = this.machine;
    return !noPower && emergencyStop !== "stop-service" &&
      groups.some(({ name, servers }) => name === group && servers.length > 1);
  }

  /** Begins the last resort at the deadline, whose clock goes on during a suspension. Nothing calls it off then. */
  #watch(group: string, work: object, offMs: number): void {
    const { machine, world } = this;
    if (this.#working.get(group) !== work) return;
    const leftMs = machine.asleep ? machine.pausedForMs : this.#leftMs(group);
    if (leftMs > 0) return world.after(Math.max(LOOK_MS, leftMs), () => this.#watch(group, work, offMs));
    const boots = this.#boots;
    machine.after(offMs, () => {
      if (boots !== this.#boots) return;
      world.note(machine, `The dead man's switch of ${group} ends the machine.`);
      machine.crash();
      world.restartLater(machine);
    });
  }
}
