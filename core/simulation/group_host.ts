/**
 * Simulates one group on one machine for the real executor of stop plans (`core/cluster/stopping/executor.ts`): which
 * resources are up, which can still act, and how long each step takes. It makes no decisions.
 *
 * Here "freeze" and "thaw" refer to the cgroup freezer, and "members" are a resource's processes. *True time* is the
 * simulation's global time. Processes that outlive a stop count as able to act, except in the three cases that
 * `docs/safety.md` names as limits. First, if Baton can't track a service's processes, a running agent has to trust the
 * stop command. Second, after a stop by the dead man's switch, such a service has to exit by itself within the time
 * that the other servers wait. Third, a paused service that an outsider unfreezes runs until that is noticed.
 *
 * @module
 */
import type { Failure } from "../cluster/events.ts";
import type { GroupSpec } from "../cluster/spec.ts";
import {
  runStop,
  type StepFailure,
  type StopFailure,
  type StopProgress,
  type StopRequest,
  type StopStep,
} from "../cluster/stopping/executor.ts";
import { type Processes, trackingGapAfter } from "../cluster/stopping/process_tracking.ts";
import { inStopOrder, type PlannedResource, type StopTraits } from "../cluster/stopping/stop_plan.ts";
import type { TrackingState } from "./conditions.ts";
import type { Invariants } from "./invariants.ts";
import type { Server, WorldView } from "./world_view.ts";

/** The processes that an agent finds after the start of a service. */
const ALL_TRACKED: Processes = { all: ["app (100)"], clients: [], outside: [] };
const PROCESSES_BY_TRACKING: Readonly<Record<TrackingState, Processes>> = {
  seen: ALL_TRACKED,
  "no-member": { ...ALL_TRACKED, all: [] },
  "no-cgroup": { ...ALL_TRACKED, outside: undefined },
  client: { ...ALL_TRACKED, clients: ALL_TRACKED.all },
  escaped: { ...ALL_TRACKED, outside: ALL_TRACKED.all },
  // A process of a login session, which has lost the tag by which Baton recognizes the group's processes.
  login: { ...ALL_TRACKED, outside: ALL_TRACKED.all },
};

/** The timeout of a stop without a deadline. */
const STOP_TIMEOUT_MS = 1_800_000;
/** The time until the agent confirms a pause, and until it notices that a pause has to end. */
const [FREEZE_MS, NOTICE_MS] = [3, 10];
/** A stop with `fitsLastAttempt` uses at most this share of the timeout of its last attempt. */
const LAST_ATTEMPT_SHARE = 0.9;
const UNTRACKED_MESSAGE = "Baton can't see all of its processes";

/** One run of the executor, with its randomly chosen duration and failures. */
export interface StopJob extends Omit<StopRequest, "resources"> {
  /** The only resource to stop. Default: all resources. */
  only?: string;
  /** The time that its stop commands take together, unless the service is slow. */
  workMs: number;
  /** True if that work fits into the last attempt, however short that is. */
  fitsLastAttempt?: boolean;
  /** Returns the failure of a stop command that ends now. */
  failure?(): Failure | undefined;
  /**
   * Present if a dead man's switch runs the job, which then does not hang with the agent. `takeoverMs` returns when
   * other servers may start the group, in true time.
   */
  bySwitch?: { takeoverMs(): number };
  report?(progress: StopProgress): void;
  done(left: StopFailure[]): void;
}

interface Run {
  job: StopJob;
  /** When the stop commands are done, as uptime of the machine. */
  readyMs: number;
  hasKilled: boolean;
}

/** A step: its duration, and what happens at its end. */
type StepEffect = [ms: number, end?: () => StepFailure | undefined | void];

/** A group on a machine, from its start until it is down. */
export class GroupHost {
  /** The resources that are up, and those that have been. */
  readonly up = new Set<string>();
  readonly started = new Set<string>();
  readonly #plan: PlannedResource[];
  /** The resources that are up but can't act, and why. */
  readonly #unableToAct = new Map<string, "removed" | "frozen" | "thawed" | "killed" | "excluded">();
  /** The resources for which a pause was requested, whether or not it has taken effect. */
  readonly #freezing = new Set<string>();
  /**
   * In true time: when a slow service that was asked to stop will be down, and until when its processes keep running
   * after its stop command has returned.
   */
  #downMs: number | undefined;
  #lingersUntilMs = -Infinity;
  #areLingeringTracked = false;
  /** When killed processes have exited, in true time; undefined if none was killed. */
  #exitsMs: number | undefined;
  /** Why the pause can't be maintained, and the callback that ends the executor's `hold` step. */
  #pauseEndReason: string | undefined;
  #endHold: (() => void) | undefined;

  constructor(
    private readonly spec: GroupSpec,
    private readonly machine: Server,
    private readonly world: WorldView & { readonly invariants: Invariants },
  ) {
    this.#plan = inStopOrder(
      spec.resources.map(({ name, address }, index) => ({
        ...traitsOf(spec, index),
        name,
        address,
        timeoutMs: STOP_TIMEOUT_MS,
      })),
    );
  }

  get isSlow(): boolean {
    const { stopsMs, slowGroup = this.spec.name } = this.machine.conditions;
    return stopsMs !== undefined && slowGroup === this.spec.name;
  }

  /** True if the agent believes that it tracks all processes. */
  get seemsFullyTracked(): boolean {
    return trackingGapAfter(PROCESSES_BY_TRACKING[this.#tracking]) === undefined;
  }

  get #tracking(): TrackingState {
    return this.isSlow ? this.machine.conditions.sight ?? "no-member" : "seen";
  }

  /** True if a pause has halted some processes, or has tried to. */
  get mayBePaused(): boolean {
    return this.#freezing.size > 0;
  }

  /** True if nothing that Baton could detect is left. */
  get isDown(): boolean {
    return this.up.size === 0 && !this.#hasProcesses;
  }

  /** True if nothing that Baton could detect can act, once the requested pauses have taken effect. */
  get isFenced(): boolean {
    return [...this.up].every((name) => this.#unableToAct.has(name) || this.#freezing.has(name)) && !this.#hasProcesses;
  }

  get #hasProcesses(): boolean {
    return this.#areLingeringTracked && this.world.nowMs < this.#lingersUntilMs;
  }

  /** Returns the resources that can act. */
  acting(): string[] {
    if (this.world.nowMs < this.#lingersUntilMs) return [...this.started];
    return [...this.up].filter((name) => !this.#unableToAct.has(name));
  }

  /** Returns for how much longer one of these resources keeps stopping without Baton tracking it. */
  untrackedForMs(resources: readonly { name: string }[]): number {
    const isStopping = this.#tracking !== "seen" &&
      this.acting().some((name) => resources.some((one) => one.name === name));
    return isStopping ? Math.max(0, (this.#downMs ?? 0) - this.world.nowMs) : 0;
  }

  /**
   * Records that the startup cleanup of another group has stopped these resources. A slow service is then down only if
   * its stop time has passed.
   */
  cleanedUpElsewhere(resources: readonly { name: string }[]): void {
    if (this.world.nowMs < (this.#downMs ?? Infinity)) return;
    for (const { name } of resources) this.up.delete(name);
  }

  start(resource: string): void {
    this.up.add(resource);
    this.started.add(resource);
    this.#downMs = undefined;
  }

  /** Undoes a pause. Returns the reason if that is not possible. */
  resume(): string | undefined {
    if (this.#exitsMs !== undefined) return "its processes have been killed";
    if (this.#pauseEndReason !== undefined) return this.#pauseEndReason;
    this.#unableToAct.clear();
    this.#freezing.clear();
    return undefined;
  }

  /** Gives the agent a reason to end a pause. */
  interruptPause(why: string): void {
    this.#pauseEndReason ??= why;
    this.#endHold?.();
  }

  /**
   * Simulates an outsider unfreezing the paused processes. They count as acting unless they are killed within
   * `withinMs`.
   */
  unfreezeExternally(withinMs: number): void {
    for (const [name, state] of this.#unableToAct) {
      if (state !== "frozen") continue;
      this.#unableToAct.set(name, "thawed");
      this.interruptPause("somebody has thawed it");
      this.machine.after(
        withinMs,
        () => this.up.has(name) && this.#unableToAct.get(name) === "thawed" && this.#wake(name),
      );
    }
  }

  #wake(name: string): void {
    this.#unableToAct.delete(name);
    this.world.invariants.checkResume(this.machine, this.spec.name);
  }

  /** Runs the executor. Returns a function that cancels it and its steps. */
  run(job: StopJob): () => void {
    const { machine } = this;
    const run: Run = { job, readyMs: machine.uptimeMs + job.workMs, hasKilled: false };
    let isCancelled = false;
    const call = (then: () => void): void => {
      if (isCancelled) return;
      if (machine.stalled && !job.bySwitch) this.world.after(machine.stalledForMs, () => call(then));
      else then();
    };
    const resources = this.#plan.filter(({ name }) => name === (job.only ?? name))
      .map((resource) => ({ ...resource, excused: !this.up.has(resource.name) }));
    for (const { name, fencedBy } of job.budgetMs === undefined ? [] : resources) {
      if (fencedBy === "exclusive-storage") this.#unableToAct.set(name, "excluded");
    }
    const cancel = runStop({ ...job, resources }, {
      nowMs: () => machine.uptimeMs,
      after(ms, then) {
        let isSet = true;
        machine.after(ms, () => call(() => isSet && then()));
        return () => isSet = false;
      },
      fence: (resource, how) => this.#fence(resource, how),
      run: (step, { timeoutMs, graceMs = 0 }, done) => {
        if (step.do === "hold") return this.#hold((message) => call(() => done({ message })));
        const [ms, end] = this.#effect(step, run, timeoutMs);
        machine.after(ms > timeoutMs ? timeoutMs + graceMs : Math.max(0, ms), () => {
          if (isCancelled) return;
          const failure = ms > timeoutMs ? { message: "it did not end in time" } : end?.() ?? undefined;
          call(() => done(failure));
        });
      },
      report: (progress) => job.report?.(progress),
    }, job.done);
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  #hold(end: (why: string) => void): void {
    this.#endHold = () => {
      this.#endHold = undefined;
      this.machine.after(NOTICE_MS, () => end(this.#pauseEndReason!));
    };
    if (this.#pauseEndReason !== undefined) this.#endHold();
  }

  #fence(resource: string, how: "remove" | "freeze" | "kill"): string | undefined {
    if (how === "remove") return void this.#unableToAct.set(resource, "removed");
    // Paused or killed processes can no longer leave their cgroup.
    const isInside = this.#unableToAct.has(resource) || this.#freezing.has(resource);
    if (!isInside && !this.seemsFullyTracked) return UNTRACKED_MESSAGE;
    if (!isInside && this.#tracking !== "seen") return undefined;
    if (how === "freeze") return void this.#freezing.add(resource);
    this.#unableToAct.set(resource, "killed");
    this.#recordKill();
    return undefined;
  }

  #recordKill(): void {
    this.#exitsMs ??= this.world.nowMs + (this.machine.conditions.exitMs ?? 0);
    this.#lingersUntilMs = -Infinity;
  }

  #effect(step: Exclude<StopStep, { do: "hold" }>, run: Run, timeoutMs: number): StepEffect {
    const { nowMs } = this.world;
    switch (step.do) {
      case "stop":
        return this.#stop(this.#plan.find(({ name }) => name === step.resource)!, run, timeoutMs);
      case "kill":
        run.hasKilled = true;
        return [0, () => ({ message: UNTRACKED_MESSAGE })];
      case "await-members":
      case "end-members":
        return [this.#hasProcesses ? this.#lingersUntilMs - nowMs : 0];
      case "kill-members":
        run.hasKilled = true;
        if (this.#tracking === "seen" || this.#hasProcesses) this.#recordKill();
        return [0];
      case "reap-members":
        return [(this.#exitsMs ?? nowMs) - nowMs];
      case "confirm-freeze":
        return [this.machine.conditions.freezeMs ?? FREEZE_MS, () => {
          for (const name of this.#freezing) if (!this.#unableToAct.has(name)) this.#unableToAct.set(name, "frozen");
        }];
    }
  }

  #stop({ name, address, storage, programs }: PlannedResource, run: Run, timeoutMs: number): StepEffect {
    const { job } = run;
    const isService = !address && !storage && this.up.has(name);
    // The service manager unfreezes a unit in order to stop it.
    if (isService && this.#unableToAct.get(name) === "frozen") this.#wake(name);
    const isTracked = this.#tracking === "seen";
    const slowMs = isService ? this.#requestStop() : 0;
    const returnsEarly = this.machine.conditions.returnsEarly && (programs || !isTracked);
    const maxMs = job.fitsLastAttempt && run.hasKilled ? LAST_ATTEMPT_SHARE * timeoutMs : Infinity;
    const workMs = Math.min(run.readyMs - this.machine.uptimeMs, maxMs);
    const waitMs = returnsEarly ? 0 : slowMs;
    return [job.mode === "planned" ? workMs + waitMs : Math.max(workMs, waitMs), () => {
      const failure = job.failure?.();
      if (failure) return { message: failure.message, cause: failure };
      // The agent and its switch may both be stopping it.
      const wasUp = this.up.delete(name);
      this.#unableToAct.delete(name);
      if (!job.bySwitch && !this.#areLingeringTracked) this.#lingersUntilMs = -Infinity;
      if (slowMs === 0 || !wasUp || this.#exitsMs !== undefined) return;
      this.#areLingeringTracked = isTracked;
      this.#lingersUntilMs = Math.min(
        this.#downMs ?? -Infinity,
        isTracked ? Infinity : job.bySwitch?.takeoverMs() ?? -Infinity,
      );
    }];
  }

  /** Asks the service to stop. Returns the time until it is down; 0 if it is not slow, or was killed. */
  #requestStop(): number {
    if (!this.isSlow || this.#exitsMs !== undefined) return 0;
    const { nowMs } = this.world;
    this.#downMs = Math.min(this.#downMs ?? Infinity, nowMs + this.machine.conditions.stopsMs!);
    return Math.max(0, this.#downMs - nowMs);
  }
}

/**
 * Derives the stop traits of a resource from its group's spec. In a mirrored group, the first resource holds the data.
 */
function traitsOf({ resources, mirrored, endsAtOnce, maxPauseMs }: GroupSpec, index: number): StopTraits {
  if (resources[index]!.address) return { fencedBy: "address" };
  if (mirrored && index === 0) return { fencedBy: maxPauseMs ? "exclusive-storage" : "stop", storage: true };
  return endsAtOnce ? { fencedBy: "processes" } : { fencedBy: "stop", programs: true };
}
