/**
 * The dead man's switch of one group. It runs the executor with the times of the real one (`core/os/switch_run.ts`):
 * the stop commands get all that the deadline leaves, which includes the rest of the lease. If the group is not fenced
 * at the deadline, the last resort follows. Only votes move the deadline.
 *
 * @module
 */
import { deadlineMs, powerMs, switchBudget } from "../cluster/stopping/stop_budget.ts";
import type { GroupTiming } from "../cluster/timing.ts";
import type { GroupHost, StopJob } from "./group_host.ts";
import type { Scene, Server } from "./scene.ts";

/** The machine is off after this share of the time for the last resort. */
const POWER_SHARE = 0.95;
/** Stop commands that no service holds up are done within this share of the time until the deadline. */
const WORK_SHARE = 0.95;
/** A smaller pool is not worth a graceful stop, in milliseconds. */
const MIN_POOL_MS = 100;
/** The shortest time between two looks at the deadline, and between two runs, in milliseconds. */
const LOOK_MS = 1;

/** A switch that has fired, with those who wait for its end. */
interface Firing {
  cancel(): void;
  isFenced: boolean;
  waiting: (() => void)[];
}

/** The switch of a group on a machine. */
export class DeadMansSwitch {
  /** The agent's word: it is in an emergency stop, or has fenced the group. */
  state: "calm" | "hurried" | "fenced" = "calm";
  /** True from a confirmed pause until it resumes. The agent may then stall for a lease longer. */
  isPatient = false;
  /** When the last resort begins, in true time. */
  #deadlineMs = -Infinity;
  #firing: Firing | null = null;

  constructor(
    private readonly group: string,
    /** The times with which it was armed. */
    public timing: GroupTiming,
    private readonly host: GroupHost,
    private readonly machine: Server,
    private readonly world: Scene,
  ) {}

  /** Lets the agent tell it the deadline that follows from the lease. */
  tell(timing: GroupTiming): void {
    const { engine, clockMs, rate } = this.machine;
    const leftMs = (engine?.leaseUntilMs(this.group) ?? -Infinity) - clockMs;
    if (leftMs > 0) this.#deadlineMs = Math.max(this.#deadlineMs, this.world.nowMs + deadlineMs(leftMs, timing) / rate);
  }

  /** Fires, unless it is at work. Its commands take `share` of the stop time. `down` runs when the group is down. */
  fire(share: number, down: () => void): void {
    if (this.#firing) return;
    const { machine, world, timing, state } = this;
    const { stopTimeMs, killsFirst } = timing;
    const firing: Firing = this.#firing = { cancel() {}, isFenced: state === "fenced", waiting: [] };
    this.host.disturb("the dead man's switch has fired");
    const budget = switchBudget(timing, machine.spec.emergencyStop);
    const { sharesMs } = budget;
    // It takes itself for one that has stood still with its machine.
    if (state === "calm" && this.#leftMs < sharesMs / 2) this.#deadlineMs = world.nowMs + sharesMs + stopTimeMs;
    const leftMs = Math.max(0, this.#leftMs);
    const poolMs = Math.max(0, Math.min(budget.poolMs, leftMs - sharesMs));
    const mayBeFrozen = state === "fenced" || (state === "hurried" && stopTimeMs === 0);
    const offMs = POWER_SHARE * powerMs(timing.stopMs, stopTimeMs);
    const run = (job: Omit<StopJob, "done">): void => {
      if (this.#firing !== firing) return;
      firing.cancel = this.host.run({
        ...job,
        isPunctual: true,
        othersMs: () => this.#deadlineMs + offMs,
        report: () => firing.isFenced = true,
        done: (left) => {
          const again = { mode: "kill", budgetMs: budget.overtimeMs, workMs: 0 } as const;
          if (left.length > 0) return machine.after(LOOK_MS, () => run(again));
          down();
          this.disarm();
        },
      });
    };
    run({
      mode: !mayBeFrozen && (poolMs >= MIN_POOL_MS || (state === "calm" && !killsFirst)) ? "graceful" : "kill",
      budgetMs: poolMs + Math.min(sharesMs, leftMs),
      timing: { stopTimeMs: poolMs, killsFirst },
      workMs: Math.min(share * timing.stopMs, WORK_SHARE * leftMs),
    });
    if (this.#mayEndMachine()) this.#watch(firing, offMs);
  }

  /** Runs `then` when it is not at work. */
  outlive(then: () => void): void {
    if (this.#firing) this.#firing.waiting.push(then);
    else then();
  }

  /** Ends it: the group is down, or gets a new one. */
  disarm(): void {
    const firing = this.#firing;
    this.#firing = null;
    this.#deadlineMs = -Infinity;
    this.state = "calm";
    firing?.cancel();
    for (const then of firing?.waiting ?? []) then();
  }

  get #leftMs(): number {
    return this.#deadlineMs - this.world.nowMs;
  }

  #mayEndMachine(): boolean {
    const { noPower, spec: { emergencyStop, groups } } = this.machine;
    return !noPower && emergencyStop !== "stop-service" &&
      groups.some(({ name, servers }) => name === this.group && servers.length > 1);
  }

  /** Begins the last resort at the deadline, whose clock goes on during a suspension. Nothing calls it off then. */
  #watch(firing: Firing, offMs: number): void {
    const { machine, world } = this;
    if (this.#firing !== firing || firing.isFenced) return;
    const leftMs = machine.asleep ? machine.pausedForMs : this.#leftMs;
    if (leftMs > 0) return world.after(Math.max(LOOK_MS, leftMs), () => this.#watch(firing, offMs));
    const { boots } = machine;
    machine.after(offMs, () => {
      if (boots !== machine.boots || !machine.powered) return;
      world.note(machine, `The dead man's switch of ${this.group} ends the machine.`);
      machine.crash();
      world.restartLater(machine);
    });
  }
}
