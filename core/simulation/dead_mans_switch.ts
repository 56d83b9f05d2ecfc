/**
 * Simulates the dead man's switch of one group: the process that stops the group if the agent dies or hangs. It runs
 * the rules of the real one (`core/cluster/stopping/switch_rules.ts`) on a simulated machine. Only votes, by renewing
 * the lease, extend its deadline.
 *
 * @module
 */
import { deadlineMs, inheritedDeadlineMs, powerMs, switchBudget } from "../cluster/stopping/stop_budget.ts";
import { fireSwitch, firingDeadlineMs, type SwitchFiring, type SwitchPort } from "../cluster/stopping/switch_rules.ts";
import type { GroupTiming } from "../cluster/timing.ts";
import type { GroupHost } from "./group_host.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The machine is off after this share of the time allowed for the last resort (a reboot or shutdown). */
const POWER_SHARE = 0.95;
/** Unless the service is slow, the stop commands finish within this share of the time until the deadline. */
const WORK_SHARE = 0.95;
/** The shortest time between two checks of the deadline, and between two runs, in milliseconds. */
const STEP_MS = 1;

/** A switch that has fired, and the callbacks that wait for it to finish. */
interface Firing {
  rules?: SwitchFiring;
  cancelRun(): void;
  waiting: (() => void)[];
}

/** The switch of a group on a machine. */
export class DeadMansSwitch {
  /** The state of the group, as the agent has last reported it. */
  state: "normal" | "self-fencing" | "fenced" = "normal";
  /** True from a confirmed pause until the group resumes. The agent may then stall for one more lease time. */
  toleratesLongerStall = false;
  /** When the last resort begins, in true time (the simulation's global time, not the machine's clock). */
  #deadlineMs = -Infinity;
  #firing: Firing | null = null;

  constructor(
    private readonly group: string,
    /** The timing with which the switch was armed. */
    public timing: GroupTiming,
    private readonly host: GroupHost,
    private readonly machine: Server,
    private readonly world: WorldView,
  ) {}

  /** Extends the deadline according to the agent's lease. `isOwn`: the running agent armed this switch itself. */
  extendDeadline(isOwn: boolean): void {
    const { engine, clockMs, rate, spec } = this.machine;
    const leftMs = (engine?.leaseUntilMs(this.group) ?? -Infinity) - clockMs;
    if (leftMs <= 0) return;
    const inMs = isOwn
      ? deadlineMs(leftMs, this.timing)
      : inheritedDeadlineMs(leftMs, engine!.timing(this.group), spec.timing.stopMs);
    this.#deadlineMs = Math.max(this.#deadlineMs, this.world.nowMs + inMs / rate);
    this.#firing?.rules?.postpone(this.#deadlineMs);
  }

  /**
   * Fires, unless it is already firing. Its commands take `share` of the stop time. `onDown` runs when the group is
   * down.
   */
  fire(share: number, onDown: () => void): void {
    if (this.#firing) return;
    const { machine, world, timing, state } = this;
    this.host.interruptPause("the dead man's switch has fired");
    const times = {
      ...switchBudget(timing, machine.spec.emergencyStop),
      killsFirst: timing.killsFirst,
      commands: this.host.started.size,
    };
    const report = { hurried: state !== "normal", fenced: state === "fenced", deadlineMs: this.#deadlineMs };
    const mayPowerOff = this.#mayPowerOff();
    this.#deadlineMs = firingDeadlineMs(times, report, mayPowerOff, world.nowMs);
    const powerOffMs = POWER_SHARE * powerMs(timing.stopMs, timing.stopTimeMs);
    let workMs = Math.min(share * timing.stopMs, WORK_SHARE * Math.max(0, this.#deadlineMs - world.nowMs));
    const firing: Firing = this.#firing = { cancelRun() {}, waiting: [] };
    const run: SwitchPort["run"] = (job, onFenced, done) => {
      firing.cancelRun = this.host.run({
        ...job,
        workMs,
        fitsLastAttempt: true,
        bySwitch: { takeoverMs: () => this.#deadlineMs + powerOffMs },
        report: onFenced,
        done: (failures) => failures.length === 0 ? done(true) : machine.after(STEP_MS, () => done(false)),
      });
      // Only the first run has work to do. A retry merely finds out whether it is done.
      workMs = 0;
    };
    const port: SwitchPort = {
      nowMs: () => world.nowMs,
      after: (ms, then) => this.#after(ms, then),
      run,
      // There is nothing to clean up here: a simulated stop fails only while the service that depends on the resource
      // still runs.
      cleanUp: (_budgetMs, done) => machine.after(STEP_MS, done),
      lastResort: mayPowerOff ? () => this.#powerOff(powerOffMs) : undefined,
    };
    firing.rules = fireSwitch(times, { ...report, deadlineMs: this.#deadlineMs }, port, (isDown) => {
      if (isDown) onDown();
      this.disarm();
    });
  }

  /** Runs `then` as soon as the switch is not firing. */
  whenIdle(then: () => void): void {
    if (this.#firing) this.#firing.waiting.push(then);
    else then();
  }

  /** Disarms the switch, because the group is down or gets a new switch. */
  disarm(): void {
    const firing = this.#firing;
    this.#firing = null;
    this.#deadlineMs = -Infinity;
    this.state = "normal";
    firing?.rules?.cancel();
    firing?.cancelRun();
    for (const then of firing?.waiting ?? []) then();
  }

  #mayPowerOff(): boolean {
    const { noPower, spec: { emergencyStop: powerAction, groups } } = this.machine;
    return !noPower && powerAction !== "stop-service" &&
      groups.some(({ name, servers }) => name === this.group && servers.length > 1);
  }

  /** Sets a timer whose clock keeps running while the machine sleeps. */
  #after(ms: number, then: () => void): () => void {
    const { machine, world } = this;
    let isSet = true;
    const due = (): void => {
      if (isSet && machine.asleep) world.after(Math.max(STEP_MS, machine.stalledForMs), due);
      else if (isSet) then();
    };
    world.after(Math.max(STEP_MS, ms), due);
    return () => isSet = false;
  }

  /** Runs the last resort, which can't be cancelled once it has begun. */
  #powerOff(powerOffMs: number): void {
    const { machine, world } = this;
    const { boots } = machine;
    machine.after(powerOffMs, () => {
      if (boots !== machine.boots || !machine.powered) return;
      world.note(machine, `The dead man's switch of ${this.group} ends the machine.`);
      machine.crash();
      world.restartLater(machine);
    });
  }
}
