/**
 * The single code path for stopping a group: runs a stop plan in one of the {@linkcode MODES}. It is pure and uses no
 * promises, so the agent, the dead man's switch and the simulator run the same code, each through its own {@linkcode
 * StopPort}. In this file, "freeze" means halting processes with the cgroup freezer, and the "members" in the names of
 * steps are the tracked processes of a resource or group.
 *
 * ## Why a group that is reported as fenced can't act
 *
 * `fenced` is reported only when one of these holds for each resource:
 *
 * 1. Its stop has succeeded, or it was down before.
 * 2. It is an address, and the kernel has acknowledged its removal.
 * 3. It consists of processes that are paused or have been sent SIGKILL, and its restart is prevented. In both cases
 *    the processes don't return from the kernel to their program. A pause that is not confirmed within the deadline, or
 *    can't be maintained, becomes a kill, and no mode resumes any process.
 * 4. The cloud or the storage keeps it from acting alongside the next active server (`stop_plan.ts`).
 *
 * If the group runs programs, all of their processes must have been sent SIGKILL too. Only this much has a deadline
 * (`stop_budget.ts`). The cleanup has the normal timeouts, and a run ends without failures only when every stop has
 * succeeded and every process has exited. So a release still means that nothing is left.
 *
 * Stopping storage may use force, so self-fencing stops it only after everything above it has stopped or been killed.
 *
 * @module
 */
import { selfFencingBudget, type StopTiming } from "./stop_budget.ts";
import { isFencedByOthers, isLocalAddress, isPausable, type PlannedResource } from "./stop_plan.ts";

/**
 * The phases of each mode. Each is a method of `StopRun`: `ask` runs the stop commands, `kill` kills what is left,
 * `confirm` runs the stops that fencing still needs, and `cleanUp` stops the rest once the group is fenced.
 */
const MODES = {
  /** A stop, move or restart under a lease. */
  planned: ["stop"],
  /** The startup cleanup: removes what an earlier agent may have left. */
  sweep: ["startupCleanup"],
  /** Self-fencing with time for the stop commands. */
  graceful: ["removeAddresses", "ask", "kill", "confirm", "cleanUp"],
  /** Self-fencing without that time, and the end of a pause. */
  kill: ["removeAddresses", "kill", "confirm", "cleanUp"],
  /** Self-fencing that can be undone. The run stays in its first phase until it is cancelled or the pause fails. */
  pause: ["pause", "removeAddresses", "kill", "confirm", "cleanUp"],
} as const;

export type StopMode = keyof typeof MODES;

/** Work that takes time. */
export type StopStep =
  /** Runs the resource's own stop. */
  | { do: "stop"; resource: string }
  /** Runs its kill commands. For a resource that is fenced by its processes, success means that all were killed. */
  | { do: "kill"; resource: string }
  /** Waits for its processes to exit by themselves. Fails if one is left; with a timeout of 0 it only checks. */
  | { do: "await-members"; resource: string }
  /** Waits for its processes, then sends SIGTERM, then SIGKILL. Fails if one is left. */
  | { do: "end-members"; resource: string }
  /** Sends SIGKILL to all processes of the group. Succeeds even if they have not exited yet. */
  | { do: "kill-members" }
  /** The same, but fails unless all have exited. */
  | { do: "reap-members" }
  /** Checks that the pause is in force. */
  | { do: "confirm-freeze" }
  /** Watches the pause, without a timeout. Fails with the reason when the pause has to end. */
  | { do: "hold" };

export interface StepFailure {
  /** Absent if there was no time to begin the step. */
  message?: string;
  /** The port's own error. */
  cause?: unknown;
}

export type StopProgress = { kind: "fenced" } | { kind: "paused" } | { kind: "pause-failed"; message: string };

/** The machine on which a plan runs. Callbacks are never called synchronously. */
export interface StopPort {
  nowMs(): number;
  /** Sets a timer. Returns a function that cancels it. */
  after(ms: number, then: () => void): () => void;
  /**
   * Removes a resource's address, or pauses or kills its processes: synchronously, and without starting a program.
   * Returns why that has not fenced the resource; undefined if it has.
   */
  fence(resource: string, how: "remove" | "freeze" | "kill"): string | undefined;
  /** Begins a step. It is aborted after `timeoutMs`, and `done` follows at most `graceMs` later. */
  run(step: StopStep, limit: { timeoutMs: number; graceMs?: number }, done: (failure?: StepFailure) => void): void;
  report(progress: StopProgress): void;
}

export interface StopRequest {
  mode: StopMode;
  /** In their stop order. */
  resources: readonly PlannedResource[];
  /** For self-fencing: the time from now in which the group has to be fenced, and how that is divided. */
  budgetMs?: number;
  timing?: Pick<StopTiming, "stopTimeMs" | "killsFirst">;
}

/** Something that is not down: a resource or, without `resource`, processes of the group. */
export interface StopFailure extends StepFailure {
  resource?: string;
}

/** Returns the mode of self-fencing that does not pause. */
export function selfFencingMode({ killsFirst, stopTimeMs }: NonNullable<StopRequest["timing"]>): "graceful" | "kill" {
  return killsFirst && !stopTimeMs ? "kill" : "graceful";
}

/**
 * Runs a plan, and calls `done` with what is left. Returns a function that cancels the run: no further step begins,
 * nothing is reported, and the caller must abort the steps in flight.
 */
export function runStop(request: StopRequest, port: StopPort, done: (left: StopFailure[]) => void): () => void {
  const run = new StopRun(request, port, done);
  run.advance();
  return () => run.cancel();
}

/** The cleanup waits this long before it forces storage to fail the I/O that keeps killed processes from exiting. */
const FIRST_UNBLOCK_DELAY_MS = 500;
/** That wait doubles up to this. */
const MAX_UNBLOCK_DELAY_MS = 4_000;
/** The timeout of those kill commands. */
const UNBLOCK_TIMEOUT_MS = 15_000;
const NO_TIME: StepFailure = {};

interface Task {
  isDone: boolean;
  failure?: StepFailure | undefined;
}

/** A phase is a generator. It yields whenever it waits, and continues after the next step or timer has ended. */
type Phase<Result = void> = Generator<void, Result, void>;

class StopRun {
  readonly #phases: Phase;
  readonly #down = new Set<PlannedResource>();
  readonly #fenced: Set<PlannedResource>;
  /** The latest failure of each resource; under `undefined`, that of the group's processes. */
  readonly #failures = new Map<PlannedResource | undefined, StepFailure>();
  /** The stops of addresses, which run in parallel with the other phases. */
  readonly #removals = new Map<PlannedResource, Task>();
  #kills: Task[] = [];
  #processesCanAct: boolean;
  #isFenced = false;
  #isOver = false;
  #cancelTimer = (): void => {};
  #times: ReturnType<typeof phaseDeadlines>;

  constructor(
    private readonly request: StopRequest,
    private readonly port: StopPort,
    private readonly done: (left: StopFailure[]) => void,
  ) {
    this.#fenced = new Set(request.resources.filter((resource) => resource.excused || isFencedByOthers(resource)));
    this.#processesCanAct = request.resources.some(({ programs }) => programs);
    this.#times = phaseDeadlines(request, port.nowMs());
    this.#phases = this.#runPhases();
  }

  advance(): void {
    if (this.#isOver || !this.#phases.next().done) return;
    this.#isOver = true;
    this.done(
      [...this.#failures].map(([resource, failure]) => ({ ...failure, ...resource && { resource: resource.name } })),
    );
  }

  cancel(): void {
    this.#isOver = true;
    this.#cancelTimer();
  }

  *#runPhases(): Phase {
    for (const phase of MODES[this.request.mode]) yield* this[phase]();
  }

  *stop(): Phase {
    for (const resource of this.request.resources) if (!(yield* this.#stopWithProcesses(resource))) return;
  }

  /**
   * Continues after a failure. If a stop fails while its resource has processes, they are killed and the stop is
   * retried.
   */
  *startupCleanup(): Phase {
    for (const resource of this.request.resources) {
      if ((yield* this.#stopWithProcesses(resource)) || !resource.programs) continue;
      const { name, timeoutMs } = resource;
      if (!(yield* this.#failureOf(this.#begin({ do: "await-members", resource: name }, 0)))) continue;
      const failure = yield* this.#failureOf(this.#begin({ do: "end-members", resource: name }, timeoutMs));
      if (failure) this.#failures.set(resource, failure);
      else yield* this.#stopWithProcesses(resource);
    }
  }

  *#stopWithProcesses(resource: PlannedResource): Phase<boolean> {
    const { name, timeoutMs, programs } = resource;
    const untilMs = this.port.nowMs() + timeoutMs;
    let failure = yield* this.#failureOf(this.#begin({ do: "stop", resource: name }, timeoutMs));
    if (!failure && programs) {
      failure = yield* this.#failureOf(this.#begin({ do: "end-members", resource: name }, untilMs - this.port.nowMs()));
    }
    if (failure) this.#failures.set(resource, failure);
    else this.#failures.delete(resource);
    return !failure;
  }

  *pause(): Phase {
    const message = this.#pauseProcesses() ?? (yield* this.#hold());
    // From now on only the kill counts.
    this.#isFenced = false;
    this.port.report({ kind: "pause-failed", message });
  }

  /**
   * Pauses the processes before it removes the addresses, so that the service never sees them missing. Returns why it
   * can't.
   */
  #pauseProcesses(): string | undefined {
    const { resources } = this.request;
    const unpausable = resources.find((resource) => !isPausable(resource));
    if (unpausable) return `the resource "${unpausable.name}" can't be paused`;
    for (const resource of [...resources.filter(hasProcesses), ...resources.filter(isLocalAddress)]) {
      const refusal = this.port.fence(resource.name, hasProcesses(resource) ? "freeze" : "remove");
      if (refusal !== undefined) return `resource "${resource.name}": ${refusal}`;
    }
    this.#isFenced = true;
    this.port.report({ kind: "fenced" });
    return undefined;
  }

  /** Returns why the pause has to end. */
  *#hold(): Phase<string> {
    const unconfirmed = yield* this.#failureOf(this.#beginBy({ do: "confirm-freeze" }, this.#times.confirmUntilMs));
    if (unconfirmed) return `Baton could not verify that the processes were paused: ${unconfirmed.message}`;
    this.port.report({ kind: "paused" });
    const failure = yield* this.#failureOf(this.#begin({ do: "hold" }, Infinity));
    this.#times = phaseDeadlines(this.request, this.port.nowMs());
    return failure?.message ?? "the pause ended unexpectedly";
  }

  *removeAddresses(): Phase {
    const { mode, timing, resources } = this.request;
    const { addressesUntilMs, askUntilMs, killUntilMs, confirmUntilMs } = this.#times;
    const untilMs = mode !== "graceful" ? confirmUntilMs : timing?.killsFirst ? killUntilMs : askUntilMs;
    for (const resource of resources.filter(({ address }) => address)) {
      if (isLocalAddress(resource) && this.port.fence(resource.name, "remove") === undefined) {
        this.#fenced.add(resource);
      } else this.#removals.set(resource, this.#stopBy(resource, isFencedByOthers(resource) ? Infinity : untilMs));
    }
    // Wait only until `addressesUntilMs`. An address whose removal needs an API call may take longer, and must not
    // delay the stop of a service that clients still reach through it.
    if (mode === "graceful") yield* this.#wait([...this.#removals.values()], addressesUntilMs);
  }

  *ask(): Phase {
    const resources = upToLast(this.#notDown().filter(({ address }) => !address), (one) => !isFencedByOthers(one));
    const hasStopTime = (this.request.timing?.stopTimeMs ?? 0) > 0;
    const { askUntilMs, stopsMs } = this.#times;
    for (const [index, resource] of resources.entries()) {
      if (resource.storage && resources.slice(0, index).some((above) => !this.#down.has(above))) continue;
      const untilMs = this.#turnEndsMs(
        askUntilMs,
        resources.length - index,
        hasStopTime ? stopsMs / resources.length : Infinity,
      );
      yield* this.#wait([this.#stopBy(resource, untilMs)]);
      if (!hasStopTime || !resource.programs || !this.#down.has(resource)) continue;
      yield* this.#wait([this.#beginBy({ do: "await-members", resource: resource.name }, untilMs)]);
    }
  }

  *kill(): Phase {
    const { killUntilMs, confirmUntilMs } = this.#times;
    for (const resource of this.#notDown().filter(hasProcesses)) {
      if (this.port.fence(resource.name, "kill") === undefined) this.#fenced.add(resource);
    }
    this.#reportIfFenced();
    if (this.#unfenced().length === 0 && !this.#processesCanAct) return;
    const kills = !this.#processesCanAct ? [] : [this.#beginBy({ do: "kill-members" }, killUntilMs, (failure) => {
      if (failure) this.#failures.set(undefined, failure);
      else this.#processesCanAct = false;
    })];
    // Also run the kill commands of storage, because the stop of a resource may wait for processes that wait for
    // storage below it.
    const unfenced = this.#unfenced().filter((resource) => this.#removals.get(resource)?.isDone !== false);
    for (const resource of this.#notDown()) {
      if (!unfenced.includes(resource) && !(resource.storage && unfenced.length > 0)) continue;
      const untilMs = hasProcesses(resource) ? confirmUntilMs : killUntilMs;
      kills.push(this.#beginBy({ do: "kill", resource: resource.name }, untilMs, (failure) => {
        if (!failure && hasProcesses(resource)) this.#fenced.add(resource);
      }));
    }
    this.#kills = kills;
    yield* this.#wait(kills, killUntilMs);
  }

  /** Runs the stops that fencing still needs, now that no process is in their way. */
  *confirm(): Phase {
    const { confirmUntilMs } = this.#times;
    // Storage that is fenced has to stop now only if it rests on a resource that is not.
    const unfenced = this.#unfenced();
    const needed = upToLast(this.#notDown(), (one) => unfenced.includes(one))
      .filter((resource) => unfenced.includes(resource) || resource.storage);
    for (const resource of needed) {
      if (this.#removals.get(resource)?.isDone) this.#removals.set(resource, this.#stopBy(resource, confirmUntilMs));
    }
    const others = needed.filter(({ address }) => !address);
    const shareMs = this.request.timing?.killsFirst ? 0 : Infinity;
    for (const [index, resource] of others.entries()) {
      const canRun = (above: PlannedResource) => hasProcesses(above) && this.#unfenced().includes(above);
      if (resource.storage && others.slice(0, index).some(canRun)) continue;
      yield* this.#wait([this.#stopBy(resource, this.#turnEndsMs(confirmUntilMs, others.length - index, shareMs))]);
    }
    for (const resource of needed.filter(({ address }) => address)) {
      const removal = this.#removals.get(resource)!;
      yield* this.#wait([removal]);
      if (this.request.mode === "graceful" || this.#down.has(resource)) continue;
      yield* this.#wait([this.#stopBy(resource, confirmUntilMs)]);
    }
  }

  *cleanUp(): Phase {
    // A kill that has overrun its share may still fence the group.
    if (!this.#isFenced) yield* this.#wait(this.#kills);
    for (const resource of this.#fenced) this.#failures.delete(resource);
    if (!this.#isFenced) {
      if (this.#failures.size === 0) this.#failures.set(undefined, NO_TIME);
      return;
    }
    const longestMs = Math.max(0, ...this.request.resources.map(({ timeoutMs }) => timeoutMs));
    const processes = this.#begin({ do: "reap-members" }, longestMs);
    yield* this.#unblock(processes);
    if (processes.failure) return void this.#failures.set(undefined, processes.failure);
    for (const resource of this.#notDown()) {
      const removal = this.#removals.get(resource);
      if (removal) yield* this.#wait([removal]);
      if (this.#down.has(resource)) continue;
      const stop = this.#stopBy(resource, Infinity);
      yield* resource.address ? this.#wait([stop]) : this.#unblock(stop, resource);
      if (!this.#down.has(resource) && !resource.address) return;
    }
  }

  /**
   * Waits for a task, and periodically forces storage to fail its I/O. Killed processes can't exit while storage holds
   * their writes, and may keep it busy.
   */
  *#unblock(task: Task, stopping?: PlannedResource): Phase {
    for (
      let waitMs = stopping?.storage ? MAX_UNBLOCK_DELAY_MS : FIRST_UNBLOCK_DELAY_MS;;
      waitMs = Math.min(2 * waitMs, MAX_UNBLOCK_DELAY_MS)
    ) {
      yield* this.#wait([task], this.port.nowMs() + waitMs);
      if (task.isDone) return;
      const storage = this.#notDown().filter(({ storage }) => storage);
      yield* this.#wait(storage.map(({ name }) => this.#begin({ do: "kill", resource: name }, UNBLOCK_TIMEOUT_MS)));
    }
  }

  #notDown(): PlannedResource[] {
    return this.request.resources.filter((resource) => !this.#down.has(resource));
  }

  #unfenced(): PlannedResource[] {
    return this.#notDown().filter((resource) => !this.#fenced.has(resource));
  }

  #reportIfFenced(): void {
    if (this.#isFenced || this.#processesCanAct || this.#unfenced().length > 0) return;
    this.#isFenced = true;
    this.port.report({ kind: "fenced" });
  }

  /**
   * Divides the time until `untilMs` among `count` consecutive stops, and returns when the first must end. Each of the
   * others keeps an equal share, but at most `shareMs`.
   */
  #turnEndsMs(untilMs: number, count: number, shareMs: number): number {
    return untilMs - (count - 1) * Math.min((untilMs - this.port.nowMs()) / count, shareMs);
  }

  /** Begins a stop that is part of self-fencing. With `Infinity` it has its normal timeout. */
  #stopBy(resource: PlannedResource, untilMs: number): Task {
    const step = { do: "stop", resource: resource.name } as const;
    const onResult = (failure?: StepFailure) => {
      if (failure && !resource.excused) return void this.#failures.set(resource, failure);
      this.#failures.delete(resource);
      this.#down.add(resource);
    };
    if (untilMs === Infinity) return this.#begin(step, resource.timeoutMs, onResult);
    if (untilMs - this.#times.graceMs > this.port.nowMs()) return this.#beginBy(step, untilMs, onResult);
    onResult(this.#failures.get(resource) ?? NO_TIME);
    return { isDone: true };
  }

  #beginBy(step: StopStep, untilMs: number, onResult?: (failure?: StepFailure) => void): Task {
    const { graceMs } = this.#times;
    return this.#begin(step, Math.max(1, untilMs - graceMs - this.port.nowMs()), onResult, { graceMs });
  }

  #begin(step: StopStep, timeoutMs: number, onResult?: (failure?: StepFailure) => void, grace = {}): Task {
    const task: Task = { isDone: false };
    this.port.run(step, { timeoutMs, ...grace }, (failure) => {
      if (this.#isOver) return;
      Object.assign(task, { isDone: true, failure });
      if (onResult) {
        onResult(failure);
        this.#reportIfFenced();
      }
      this.advance();
    });
    return task;
  }

  *#failureOf(task: Task): Phase<StepFailure | undefined> {
    yield* this.#wait([task]);
    return task.failure;
  }

  /** Waits until all tasks are done, or until `untilMs`. */
  *#wait(tasks: readonly Task[], untilMs = Infinity): Phase {
    let isLate = false;
    const isPending = () => tasks.some(({ isDone }) => !isDone);
    if (untilMs < Infinity && isPending() && !this.#isOver) {
      this.#cancelTimer = this.port.after(Math.max(0, untilMs - this.port.nowMs()), () => {
        isLate = true;
        this.advance();
      });
    }
    while (!isLate && isPending()) yield;
    this.#cancelTimer();
  }
}

/** Returns the deadline of each phase of self-fencing. Time that a phase does not use goes to the next one. */
function phaseDeadlines({ budgetMs = 0, timing = {} }: StopRequest, nowMs: number) {
  const { addressesMs, stopsMs, killMs, againMs, graceMs } = selfFencingBudget(budgetMs, timing);
  const addressesUntilMs = nowMs + addressesMs;
  const askUntilMs = addressesUntilMs + stopsMs + (timing.stopTimeMs ?? 0);
  const killUntilMs = askUntilMs + killMs;
  return { addressesUntilMs, askUntilMs, killUntilMs, confirmUntilMs: killUntilMs + againMs, stopsMs, graceMs };
}

function hasProcesses({ fencedBy }: PlannedResource): boolean {
  return fencedBy === "processes";
}

/** Returns the resources up to and including the last one for which `counts` is true. */
function upToLast(resources: PlannedResource[], counts: (resource: PlannedResource) => boolean): PlannedResource[] {
  return resources.slice(0, resources.findLastIndex(counts) + 1);
}
