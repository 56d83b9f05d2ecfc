/**
 * The dead man's switches of one machine at work on services that stop slowly. They have the times of the real one
 * (`core/os/guard_script.ts`), from the same budget: the stop command gets all that the deadline leaves, which
 * includes the rest of the lease; then come the kill and, at the deadline, the last resort. Only votes move the deadline.
 *
 * @module
 */
import { deadlineMs, powerMs, switchBudget } from "../cluster/stopping/stop_budget.ts";
import type { GroupTiming } from "../cluster/timing.ts";
import type { Scene, Server } from "./scene.ts";
import type { SlowStops } from "./slow_stops.ts";

/** The machine is off after this share of the time for the last resort. */
const POWER_SHARE = 0.95;
/** A smaller pool is not worth asking a service first, in milliseconds. */
const LEAST_POOL_MS = 100;
/** The shortest time between two looks at the deadline, in milliseconds. */
const LOOK_MS = 1;

/** A switch that fires. */
export interface Firing {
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
