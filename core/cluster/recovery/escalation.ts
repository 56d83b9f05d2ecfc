/**
 * The guide's recovery action for a monitor in error. Each further failure takes one step: the recovery script up to
 * its count, the reactivation of the target up to its count, the failover up to its count, and at last the final
 * action, once. A step may first wait for a script of its own; the result of that script does not stop the step. A step
 * that fails counts as taken. But a failover that had nowhere to go is made up for at the first failure after another
 * server has become fit.
 *
 * @module
 */
import type { Failure } from "../events.ts";
import type { Local } from "../local.ts";
import { info, warning } from "../reasons.ts";
import type { Happening } from "../reasons/happening.ts";
import type { Step, Why } from "../reasons/why.ts";
import type { FinalAction, MonitorSpec, RecoveryStep, RecoveryTarget } from "../spec.ts";

/** The error for which there is something to recover. */
export type MonitorError = Extract<Why, { kind: "monitor-error" }>;

/** The actions of recovery on groups. */
export interface RecoveryHands {
  /** Returns whether the target is online here, so that it can be recovered. */
  targetActive(target: RecoveryTarget): boolean;
  /** Returns whether the start command of the resource has succeeded here, and its group is not on its way down. */
  hasStarted(resource: { group: string; resource: string }): boolean;
  /** Returns whether the target is paused here. Then its checks would fail, and mean nothing. */
  targetPaused(target: RecoveryTarget): boolean;
  /** Returns a group of the target that is frozen here. Then nothing is recovered. */
  frozen(target: RecoveryTarget): string | undefined;
  /** Returns whether the target is on its way up or down. Then recovery waits. */
  targetMoving(target: RecoveryTarget): boolean;
  /** Returns another monitor whose step for the same target is in progress. */
  sharedWith(monitor: string, target: RecoveryTarget): string | undefined;
  /** Returns whether an operator has suspended the monitor. Then it recovers nothing. */
  suspended(monitor: string): boolean;
  /** Returns whether the server leaves. Then there is nothing to recover any more. */
  leaving(): boolean;
  reactivate(target: RecoveryTarget, why: Why): void;
  /** Returns whether a standby is ready for a group of the target that is online or starts here. */
  canFailOver(target: RecoveryTarget, monitor: string): boolean;
  /** Returns whether another monitor shows that the group is stopped, or has the wrong role or storage here. */
  isUnfit(monitor: MonitorSpec): boolean;
  /** Returns whether a resource after this one has failed at its latest start here, or has a final action for that. */
  hasFragileDependent(resource: { group: string; resource: string }): boolean;
  /** Returns where each group goes. */
  failOver(target: RecoveryTarget, why: Why, monitor: string): Failover[];
  finalAction(action: FinalAction, target: RecoveryTarget, why: Why, monitor: string): void;
}

/** The destination of a group that fails over. */
export interface Failover {
  group: string;
  /** The new server; undefined if the group goes nowhere, because of `why`. */
  to: string | undefined;
  why: Why;
}

/** This many recoveries within an hour (in milliseconds) are a loop. No more than the largest number is counted. */
const LOOP = 5;
const HOUR_MS = 3_600_000;
const MAX_BEGUN = 99;

/** The steps that may be taken for an error. */
export type Steps = "all" | "no-reactivation" | "script-only";

/** A step that is being taken. */
export interface Taken {
  step: Step;
  /** The error that the step answers. */
  why: MonitorError;
}

/** The steps that were taken. */
export interface EscalationState {
  scripts: number;
  reactivations: number;
  failovers: number;
  /** True if the latest failover had nowhere to go. */
  stranded: boolean;
  /** True if the final action was taken. */
  finished: boolean;
  /** The step that waits for a script, or the script that is a step. */
  waiting: (Taken & { request: number; cancelled: boolean }) | null;
  /** The number of scripts that were run so far. */
  requests: number;
  /** The number of recoveries that began. */
  recoveries: number;
  /** When the recoveries of the last hour began. */
  begunMs: number[];
  loopToldMs: number;
  /** Why nothing is recovered, as the journal knows it. A monitor that goes on failing does not repeat it. */
  toldSkipped: Happening["kind"] | null;
}

/** Returns the state before the first step. */
export function newEscalation(): EscalationState {
  return {
    scripts: 0,
    reactivations: 0,
    failovers: 0,
    stranded: false,
    finished: false,
    waiting: null,
    requests: 0,
    recoveries: 0,
    begunMs: [],
    loopToldMs: -Infinity,
    toldSkipped: null,
  };
}

/** The escalation of one monitor on this server. */
export class Escalation {
  constructor(
    private readonly spec: MonitorSpec,
    readonly state: EscalationState,
    private readonly local: Local,
    private readonly hands: RecoveryHands,
  ) {}

  /** True if a script runs. A step may follow it. */
  get inFlight(): boolean {
    return this.state.waiting !== null;
  }

  /** True if the failover is still to come, and has somewhere to go. */
  get mayFailOver(): boolean {
    const { name, recovery: { target, maxFailovers } } = this.spec;
    return (this.state.failovers < maxFailovers || this.state.stranded) && this.hands.canFailOver(target, name);
  }

  /** Allows one more step of a kind, even if all were taken. */
  allowAgain(step: "reactivations" | "failovers"): void {
    const { maxReactivations, maxFailovers } = this.spec.recovery;
    const most = step === "failovers" ? maxFailovers : maxReactivations;
    this.state[step] = Math.max(0, Math.min(this.state[step], most - 1));
  }

  /** Notes that the monitor is normal again. The next error begins with the first step. */
  clear(): void {
    this.#startOver();
    if (this.state.waiting) this.state.waiting.cancelled = true;
  }

  /** Notes that the service answers but refuses the check. That runs the script, which must not repeat without end. */
  clearExceptScripts(): void {
    const { scripts, toldSkipped } = this.state;
    this.clear();
    Object.assign(this.state, { scripts, toldSkipped });
  }

  /** Forgets all steps and recoveries so far. A step that is in flight goes on. */
  reset(): void {
    this.#startOver();
    this.state.begunMs = [];
    this.state.loopToldMs = -Infinity;
  }

  #startOver(): void {
    this.state.scripts = 0;
    this.state.reactivations = 0;
    this.state.failovers = 0;
    this.state.stranded = false;
    this.state.finished = false;
    this.state.toldSkipped = null;
  }

  /**
   * Takes exactly one step. Takes none while the one before is in flight, or another monitor's step for the same
   * target.
   */
  escalate(why: MonitorError, steps: Steps = "all"): void {
    const { target, before } = this.spec.recovery;
    if (this.state.waiting || this.hands.leaving() || this.#frozen()) return;
    if (target.kind !== "local-server" && this.hands.targetMoving(target)) return;
    const other = this.hands.sharedWith(this.spec.name, target);
    if (other !== undefined) return this.#skipOnce({ kind: "recovery-shared", monitor: this.spec.name, other });
    if (!this.#reachable()) {
      return this.#skipOnce({ kind: "recovery-unreachable", monitor: this.spec.name, skipped: null });
    }
    this.state.toldSkipped = null;
    const fresh = this.state.scripts + this.state.reactivations + this.state.failovers === 0 && !this.state.finished;
    const step = this.#next(steps);
    if (step === undefined) return;
    if (fresh) this.#begin();
    const taken: Taken = { step: this.#count(step), why };
    if (step === "script") {
      this.#say(taken);
      this.#run(taken, this.state.scripts);
    } else if (before?.includes(step)) {
      this.#say(taken, true);
      this.#run(
        taken,
        step === "reactivation" ? this.state.reactivations : step === "failover" ? this.state.failovers : 1,
      );
    } else this.#takeStep(taken);
  }

  /** The number of recoveries that began within the last hour. */
  get begun(): number {
    return this.state.begunMs.filter((ms) => this.local.nowMs - ms < HOUR_MS).length;
  }

  /**
   * Counts the recoveries. Each one that ends well resets the steps, so one that never cures would otherwise go on for
   * ever without a report.
   */
  #begin(): void {
    const { nowMs } = this.local;
    this.state.recoveries += 1;
    this.state.begunMs = [...this.state.begunMs.filter((ms) => nowMs - ms < HOUR_MS), nowMs].slice(-MAX_BEGUN);
    if (this.state.begunMs.length < LOOP || nowMs - this.state.loopToldMs < HOUR_MS) return;
    this.state.loopToldMs = nowMs;
    const { name: monitor } = this.spec;
    this.local.say(warning({ kind: "recovery-loops", monitor, times: this.state.begunMs.length }));
  }

  /** Notes that a script has ended. */
  ran(request: number, failure?: Failure): void {
    const taken = this.state.waiting;
    if (taken?.request !== request) return;
    this.state.waiting = null;
    const { name, recovery: { target } } = this.spec;
    const { step } = taken.step;
    const facts = { monitor: name, before: step === "script" ? null : step };
    this.local.say(
      failure
        ? warning({ kind: "recovery-script-failed", ...facts, failure })
        : info({ kind: "recovery-script-ended", ...facts }),
    );
    if (step === "script" || this.hands.leaving() || this.#frozen()) return;
    if (this.hands.suspended(name)) return this.#skip({ kind: "recovery-suspended", monitor: name, skipped: step });
    if (taken.cancelled) return this.#skip({ kind: "recovery-not-needed", monitor: name, skipped: step });
    if (!this.#reachable() || (target.kind !== "local-server" && this.hands.targetMoving(target))) {
      return this.#skip({ kind: "recovery-unreachable", monitor: name, skipped: step });
    }
    this.#takeStep(taken);
  }

  /** `first`: the script before the step. */
  #say({ step }: Taken, first = false): void {
    this.local.say(warning({ kind: "recovery", monitor: this.spec.name, taken: step, first }));
  }

  #frozen(): boolean {
    const group = this.hands.frozen(this.spec.recovery.target);
    if (group !== undefined) this.#skipOnce({ kind: "recovery-frozen", monitor: this.spec.name, group });
    return group !== undefined;
  }

  #reachable(): boolean {
    const { target } = this.spec.recovery;
    return target.kind === "local-server" || this.hands.targetActive(target);
  }

  /** Returns the next step, which counts from now on; undefined if all have been taken. */
  #next(steps: Steps): RecoveryStep | undefined {
    const { target, maxScripts = 0, maxReactivations, maxFailovers } = this.spec.recovery;
    if (this.state.scripts < maxScripts) {
      this.state.scripts += 1;
      return "script";
    }
    if (steps === "script-only") return undefined;
    if (target.kind !== "local-server") {
      if (steps === "all" && this.state.reactivations < maxReactivations) {
        this.state.reactivations += 1;
        return "reactivation";
      }
      if (this.state.failovers < maxFailovers) {
        this.state.failovers += 1;
        return "failover";
      }
      if (this.state.stranded && this.hands.canFailOver(target, this.spec.name)) return "failover";
    }
    if (this.state.finished) return undefined;
    this.state.finished = true;
    return "finalAction";
  }

  #count(step: RecoveryStep): Step {
    const { maxScripts = 0, maxReactivations, maxFailovers } = this.spec.recovery;
    switch (step) {
      case "script":
        return { step, number: this.state.scripts, of: maxScripts };
      case "reactivation":
        return { step, number: this.state.reactivations, of: maxReactivations };
      case "failover":
        return { step, number: this.state.failovers, of: maxFailovers };
      case "finalAction":
        return { step, action: this.spec.recovery.finalAction };
    }
  }

  #run(taken: Taken, count: number): void {
    const request = ++this.state.requests;
    this.state.waiting = { ...taken, request, cancelled: false };
    this.local.order({ do: "script", monitor: this.spec.name, request, step: taken.step.step, count });
  }

  #takeStep(taken: Taken): void {
    const { step, why } = taken;
    const { name, recovery: { target, finalAction } } = this.spec;
    switch (step.step) {
      case "reactivation":
        this.#say(taken);
        return this.hands.reactivate(target, { ...why, step });
      case "failover":
        return this.#failOver(taken);
      case "finalAction":
        return this.hands.finalAction(finalAction, target, why, name);
      case "script":
        return;
    }
  }

  #failOver({ step, why }: Taken): void {
    const { name: monitor, recovery: { target } } = this.spec;
    const groups = this.hands.failOver(target, { ...why, step }, monitor);
    const moved = groups.flatMap(({ group, to }) => to === undefined ? [] : [{ group, to }]);
    if (moved.length > 0) this.local.say(warning({ kind: "recovery-moves", monitor, taken: step, groups: moved }));
    const stay = groups.filter(({ to }) => to === undefined);
    this.state.stranded = stay.length > 0;
    for (const { group, why } of stay) {
      this.local.say(warning({ kind: "failover-skipped", monitor, group, why, taken: step }));
    }
  }

  #skipOnce(why: Happening): void {
    if (this.state.toldSkipped !== why.kind) this.#skip(why);
    this.state.toldSkipped = why.kind;
  }

  #skip(why: Happening): void {
    this.local.say(info(why));
  }
}
