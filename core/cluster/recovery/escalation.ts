/**
 * Escalates the recovery of a monitor that is in error, in the order that NEC EXPRESSCLUSTER uses. Each further failure
 * takes one step: the recovery script, then a restart of the target ("reactivation"), then a failover, each up to its
 * configured count, and then the final action, once.
 *
 * A step may first wait for a script of its own, whose result does not affect the step. A step that fails counts as
 * taken. However, a failover that found no standby is repeated at the first failure after one has become eligible.
 *
 * @module
 */
import type { Failure } from "../events.ts";
import type { LocalContext } from "../local_context.ts";
import { info, warning } from "../reasons.ts";
import type { JournalEvent } from "../reasons/journal_events.ts";
import type { Step, Why } from "../reasons/why.ts";
import type { FinalAction, MonitorSpec, RecoveryStep, RecoveryTarget } from "../spec.ts";

/** The monitor error that triggers a recovery. */
export type MonitorError = Extract<Why, { kind: "monitor-error" }>;

/** The queries and actions through which a recovery reaches the groups. `monitors.ts` implements them. */
export interface RecoveryActions {
  /** Returns whether the target is online here, so that it can be recovered. */
  targetActive(target: RecoveryTarget): boolean;
  /** Returns whether the resource's start command has succeeded here, and its group is not stopping. */
  hasStarted(resource: { group: string; resource: string }): boolean;
  /** Returns whether the target is paused here. Its checks would then fail without meaning anything. */
  targetPaused(target: RecoveryTarget): boolean;
  /** Returns a group of the target that is frozen (in maintenance mode) here. Then nothing is recovered. */
  frozen(target: RecoveryTarget): string | undefined;
  /** Returns whether the target is starting or stopping. Then recovery waits. */
  targetInTransition(target: RecoveryTarget): boolean;
  /** Returns another monitor whose step for the same target is in progress. */
  otherRecoveringMonitor(monitor: string, target: RecoveryTarget): string | undefined;
  /** Returns whether an operator has suspended the monitor. Then it recovers nothing. */
  suspended(monitor: string): boolean;
  /** Returns whether the agent is shutting down. Then nothing is recovered. */
  leaving(): boolean;
  reactivate(target: RecoveryTarget, why: Why): void;
  /** Returns whether a standby is ready for a group of the target that is online or starts here. */
  canFailOver(target: RecoveryTarget, monitor: string): boolean;
  /** Returns whether another monitor shows that the group is stopped, or has the wrong role or storage here. */
  isUnfit(monitor: MonitorSpec): boolean;
  /**
   * Returns whether a later resource of the group failed its latest start here, or has an action for a failed start.
   */
  hasFragileDependent(resource: { group: string; resource: string }): boolean;
  /** Returns where each group goes. */
  failOver(target: RecoveryTarget, why: Why, monitor: string): Failover[];
  finalAction(action: FinalAction, target: RecoveryTarget, why: Why, monitor: string): void;
}

/** The destination of a group that fails over. */
export interface Failover {
  group: string;
  /** The new server; undefined if the group stays, because of `why`. */
  to: string | undefined;
  why: Why;
}

/** This many recoveries within an hour are reported as a loop. At most `MAX_TRACKED_RECOVERIES` are counted. */
const LOOP_THRESHOLD = 5;
const HOUR_MS = 3_600_000;
const MAX_TRACKED_RECOVERIES = 99;

/** The steps that may be taken for an error. */
export type AllowedSteps = "all" | "no-reactivation" | "script-only";

/** A step in progress. */
export interface StepInProgress {
  step: Step;
  /** The error that triggered the step. */
  why: MonitorError;
}

/** The progress of a monitor's recovery. */
export interface EscalationState {
  scripts: number;
  reactivations: number;
  failovers: number;
  /** True if the latest failover found no standby. */
  stranded: boolean;
  /** True if the final action was taken. */
  finished: boolean;
  /** The step whose script is running: the recovery script itself, or a step that waits for its own script. */
  waiting: (StepInProgress & { request: number; cancelled: boolean }) | null;
  /** The number of scripts that were run so far. */
  requests: number;
  /** The number of recoveries that began. */
  recoveries: number;
  /** When the recoveries of the last hour began. */
  begunMs: number[];
  loopToldMs: number;
  /** The last logged reason for skipping the recovery, so that a monitor that keeps failing does not repeat it. */
  toldSkipped: JournalEvent["kind"] | null;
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
    private readonly local: LocalContext,
    private readonly actions: RecoveryActions,
  ) {}

  /** True if a script runs. A step may follow it. */
  get inFlight(): boolean {
    return this.state.waiting !== null;
  }

  /** True if a failover step is left, and a standby is available for it. */
  get mayFailOver(): boolean {
    const { name, recovery: { target, maxFailovers } } = this.spec;
    return (this.state.failovers < maxFailovers || this.state.stranded) && this.actions.canFailOver(target, name);
  }

  /** Allows one more step of a kind, even if all were taken. */
  allowAgain(step: "reactivations" | "failovers"): void {
    const { maxReactivations, maxFailovers } = this.spec.recovery;
    const maxCount = step === "failovers" ? maxFailovers : maxReactivations;
    this.state[step] = Math.max(0, Math.min(this.state[step], maxCount - 1));
  }

  /** Notes that the monitor is normal again. The next error begins with the first step. */
  clear(): void {
    this.#startOver();
    if (this.state.waiting) this.state.waiting.cancelled = true;
  }

  /**
   * Like `clear`, but keeps the count of script runs. This is for a service that answers but refuses the check. Each
   * refusal would run the recovery script, which must not repeat forever.
   */
  clearExceptScripts(): void {
    const { scripts, toldSkipped } = this.state;
    this.clear();
    Object.assign(this.state, { scripts, toldSkipped });
  }

  /** Forgets all steps and recoveries so far. A step that is in flight continues. */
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

  /** Takes one step, unless the previous step, or another monitor's step for the same target, is still in flight. */
  escalate(why: MonitorError, steps: AllowedSteps = "all"): void {
    const { target, before } = this.spec.recovery;
    if (this.state.waiting || this.actions.leaving() || this.#skipIfFrozen()) return;
    if (target.kind !== "local-server" && this.actions.targetInTransition(target)) return;
    const other = this.actions.otherRecoveringMonitor(this.spec.name, target);
    if (other !== undefined) return this.#skipOnce({ kind: "recovery-shared", monitor: this.spec.name, other });
    if (!this.#isTargetActive()) {
      return this.#skipOnce({ kind: "recovery-unreachable", monitor: this.spec.name, skipped: null });
    }
    this.state.toldSkipped = null;
    const isFirstStep = this.state.scripts + this.state.reactivations + this.state.failovers === 0 &&
      !this.state.finished;
    const step = this.#countNextStep(steps);
    if (step === undefined) return;
    if (isFirstStep) this.#countRecovery();
    const taken: StepInProgress = { step: this.#describeStep(step), why };
    if (step === "script") {
      this.#logStep(taken);
      this.#runScript(taken, this.state.scripts);
    } else if (before?.includes(step)) {
      this.#logStep(taken, true);
      this.#runScript(
        taken,
        step === "reactivation" ? this.state.reactivations : step === "failover" ? this.state.failovers : 1,
      );
    } else this.#takeStep(taken);
  }

  /** The number of recoveries that began within the last hour. */
  get recoveriesLastHour(): number {
    return this.state.begunMs.filter((ms) => this.local.nowMs - ms < HOUR_MS).length;
  }

  /**
   * Counts a recovery, and reports a loop. Each successful recovery resets the steps, so a fault that keeps returning
   * would otherwise be recovered forever without a report.
   */
  #countRecovery(): void {
    const { nowMs } = this.local;
    this.state.recoveries += 1;
    this.state.begunMs = [...this.state.begunMs.filter((ms) => nowMs - ms < HOUR_MS), nowMs].slice(
      -MAX_TRACKED_RECOVERIES,
    );
    if (this.state.begunMs.length < LOOP_THRESHOLD || nowMs - this.state.loopToldMs < HOUR_MS) return;
    this.state.loopToldMs = nowMs;
    const { name: monitor } = this.spec;
    this.local.log(warning({ kind: "recovery-loops", monitor, times: this.state.begunMs.length }));
  }

  /** Notes that a script has ended. */
  scriptEnded(request: number, failure?: Failure): void {
    const taken = this.state.waiting;
    if (taken?.request !== request) return;
    this.state.waiting = null;
    const { name, recovery: { target } } = this.spec;
    const { step } = taken.step;
    const facts = { monitor: name, before: step === "script" ? null : step };
    this.local.log(
      failure
        ? warning({ kind: "recovery-script-failed", ...facts, failure })
        : info({ kind: "recovery-script-ended", ...facts }),
    );
    if (step === "script" || this.actions.leaving() || this.#skipIfFrozen()) return;
    if (this.actions.suspended(name)) return this.#skip({ kind: "recovery-suspended", monitor: name, skipped: step });
    if (taken.cancelled) return this.#skip({ kind: "recovery-not-needed", monitor: name, skipped: step });
    if (!this.#isTargetActive() || (target.kind !== "local-server" && this.actions.targetInTransition(target))) {
      return this.#skip({ kind: "recovery-unreachable", monitor: name, skipped: step });
    }
    this.#takeStep(taken);
  }

  /** `first`: the step's script runs first, and the step itself follows. */
  #logStep({ step }: StepInProgress, first = false): void {
    this.local.log(warning({ kind: "recovery", monitor: this.spec.name, taken: step, first }));
  }

  #skipIfFrozen(): boolean {
    const group = this.actions.frozen(this.spec.recovery.target);
    if (group !== undefined) this.#skipOnce({ kind: "recovery-frozen", monitor: this.spec.name, group });
    return group !== undefined;
  }

  #isTargetActive(): boolean {
    const { target } = this.spec.recovery;
    return target.kind === "local-server" || this.actions.targetActive(target);
  }

  /** Returns the next step and counts it as taken; undefined if none is left. */
  #countNextStep(steps: AllowedSteps): RecoveryStep | undefined {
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
      if (this.state.stranded && this.actions.canFailOver(target, this.spec.name)) return "failover";
    }
    if (this.state.finished) return undefined;
    this.state.finished = true;
    return "finalAction";
  }

  #describeStep(step: RecoveryStep): Step {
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

  #runScript(taken: StepInProgress, count: number): void {
    const request = ++this.state.requests;
    this.state.waiting = { ...taken, request, cancelled: false };
    this.local.issueCommand({ do: "script", monitor: this.spec.name, request, step: taken.step.step, count });
  }

  #takeStep(taken: StepInProgress): void {
    const { step, why } = taken;
    const { name, recovery: { target, finalAction } } = this.spec;
    switch (step.step) {
      case "reactivation":
        this.#logStep(taken);
        return this.actions.reactivate(target, { ...why, step });
      case "failover":
        return this.#failOver(taken);
      case "finalAction":
        return this.actions.finalAction(finalAction, target, why, name);
      case "script":
        return;
    }
  }

  #failOver({ step, why }: StepInProgress): void {
    const { name: monitor, recovery: { target } } = this.spec;
    const groups = this.actions.failOver(target, { ...why, step }, monitor);
    const moved = groups.flatMap(({ group, to }) => to === undefined ? [] : [{ group, to }]);
    if (moved.length > 0) this.local.log(warning({ kind: "recovery-moves", monitor, taken: step, groups: moved }));
    const notMoved = groups.filter(({ to }) => to === undefined);
    this.state.stranded = notMoved.length > 0;
    for (const { group, why } of notMoved) {
      this.local.log(warning({ kind: "failover-skipped", monitor, group, why, taken: step }));
    }
  }

  #skipOnce(why: JournalEvent): void {
    if (this.state.toldSkipped !== why.kind) this.#skip(why);
    this.state.toldSkipped = why.kind;
  }

  #skip(why: JournalEvent): void {
    this.local.log(info(why));
  }
}
