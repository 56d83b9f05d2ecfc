/**
 * The rules for a dead man's switch that has fired, that is, for the process that stops a group after its agent has
 * died or hung. They are pure, so the supervisor on Linux, the switch on Windows and the simulator run the same code.
 *
 * 1. The first run of the executor (`executor.ts`) kills first if time is short, or if the group's processes may be
 *    paused. Otherwise it is graceful.
 * 2. If the group is not down, the run is repeated with more time: once or, if there is a last resort (a shutdown or
 *    reboot), until the deadline.
 * 3. The last resort begins if the group is not fenced at the deadline.
 * 4. A switch that gives up on a resource still cleans up the others, since no agent may come to do that.
 *
 * ## Why the group can't act when another server starts it
 *
 * The deadline precedes that moment by the time of a power action (`stop_budget.ts`), and only a renewed lease moves
 * it. The last resort is cancelled only by the executor's report that the group is fenced, which `executor.ts` proves,
 * or by the same report from the agent. It has its own timer, so no stop can delay it.
 *
 * @module
 */
import type { StopRequest } from "./executor.ts";

/** The delay before the second and every later retry. */
const RETRY_DELAY_MS = 200;
/** Less time than this is not worth a graceful stop. */
const MIN_POOL_MS = 100;
/** The time budget of a retry doubles up to this. */
const MAX_RETRY_BUDGET_MS = 3_600_000;

/** The times of a switch, in milliseconds. */
export interface SwitchTimes {
  /** The time for fencing, which `selfFencingBudget` divides. */
  sharesMs: number;
  /** Further time for a graceful stop, as far as the deadline allows. */
  poolMs?: number;
  /** The part of `poolMs` that is not the rest of a lease. */
  stopTimeMs?: number;
  /** True if, without such time, the switch kills before it runs a stop command. */
  killsFirst?: boolean;
  /** The time for each stop command in the first retry. */
  overtimeMs: number;
}

/** The agent's last report on the group. */
export interface AgentReport {
  /** True if the agent had begun to self-fence. */
  hurried: boolean;
  /** True if the agent had fenced the group. */
  fenced: boolean;
  /** When the last resort has to begin, on the clock of the port; 0 if there is no deadline. */
  deadlineMs: number;
}

/** The machine on which a switch runs. No `done` is called synchronously. */
export interface SwitchPort {
  /** A clock that keeps running while the machine sleeps. */
  nowMs(): number;
  /** Sets a timer. Returns a function that cancels it. */
  after(ms: number, then: () => void): () => void;
  /** Runs the executor on all that is not down. `fenced` passes on its report, and may be called at once. */
  run(request: Omit<StopRequest, "resources">, fenced: () => void, done: (isDown: boolean) => void): void;
  /** Stops the fenced resources that were not tried yet, whether or not each stop succeeds. */
  cleanUp(budgetMs: number, done: () => void): void;
  /**
   * Absent if the switch may not shut down or reboot the machine. `done` is called if the machine still runs
   * afterwards.
   */
  lastResort?: ((done: () => void) => void) | undefined;
}

/** Returns the deadline of a switch that fires now. On Linux, `dead_mans_switch.sh` computes it. */
export function firingDeadlineMs(
  { sharesMs, poolMs = 0, stopTimeMs = 0 }: SwitchTimes,
  { hurried, fenced, deadlineMs }: AgentReport,
  hasLastResort: boolean,
  nowMs: number,
): number {
  if (deadlineMs === 0) return nowMs + sharesMs + poolMs;
  // A switch that is this late has slept with its machine. Like an agent that wakes up, it counts from now.
  const hasSlept = hasLastResort && !fenced && !hurried && deadlineMs - nowMs < sharesMs / 2;
  return hasSlept ? nowMs + sharesMs + stopTimeMs : deadlineMs;
}

/** A switch that has fired. */
export interface SwitchFiring {
  /**
   * Moves the deadline, if that makes it later. It also rereads the clock, which may have jumped while the machine
   * slept.
   */
  postpone(deadlineMs: number): void;
  /** Starts nothing more. The caller must cancel the run in flight. */
  cancel(): void;
}

/** Fires a switch. `report.deadlineMs` is the result of {@linkcode firingDeadlineMs}. */
export function fireSwitch(
  times: SwitchTimes & { commands: number },
  report: AgentReport,
  port: SwitchPort,
  done: (isDown: boolean) => void,
): SwitchFiring {
  const firing = new Firing(times, report, port, done);
  firing.begin();
  return firing;
}

class Firing implements SwitchFiring {
  #deadlineMs: number;
  readonly #hasLastResort: boolean;
  /** The state of the last resort. */
  #lastResortState: "pending" | "begun" | "over";
  #cancelDeadlineTimer = (): void => {};
  #cancelRetry = (): void => {};
  /** Whether the group is down, once the last run has ended. */
  #result: boolean | undefined;
  #isOver = false;

  constructor(
    private readonly times: SwitchTimes & { commands: number },
    private readonly report: AgentReport,
    private readonly port: SwitchPort,
    private readonly done: (isDown: boolean) => void,
  ) {
    this.#deadlineMs = report.deadlineMs;
    this.#hasLastResort = port.lastResort !== undefined && !report.fenced;
    this.#lastResortState = this.#hasLastResort ? "pending" : "over";
  }

  begin(): void {
    const { overtimeMs, commands } = this.times;
    this.#run(this.#firstRequest(), 0, overtimeMs * (commands + 1));
    this.#checkDeadline();
  }

  postpone(deadlineMs: number): void {
    this.#deadlineMs = Math.max(this.#deadlineMs, deadlineMs);
    this.#checkDeadline();
  }

  cancel(): void {
    this.#isOver = true;
    this.#cancelDeadlineTimer();
    this.#cancelRetry();
  }

  #firstRequest(): Omit<StopRequest, "resources"> {
    const { sharesMs, poolMs: wholePoolMs = 0, stopTimeMs = 0, killsFirst = false } = this.times;
    const { hurried, fenced } = this.report;
    const leftMs = this.#deadlineMs - this.port.nowMs();
    const poolMs = Math.max(0, Math.min(wholePoolMs, leftMs - sharesMs));
    // A stop command would resume a paused service.
    const mayBePaused = fenced || (hurried && stopTimeMs === 0);
    return {
      mode: !mayBePaused && (poolMs >= MIN_POOL_MS || !(hurried || killsFirst)) ? "graceful" : "kill",
      budgetMs: poolMs + (this.#hasLastResort ? Math.max(0, Math.min(sharesMs, leftMs)) : sharesMs),
      timing: { stopTimeMs: poolMs, killsFirst },
    };
  }

  #run(request: Omit<StopRequest, "resources">, retries: number, nextBudgetMs: number): void {
    this.port.run(request, () => this.#onFenced(), (isDown) => this.#onRunEnded(isDown, retries, nextBudgetMs));
  }

  #onFenced(): void {
    if (this.#lastResortState !== "pending") return;
    this.#lastResortState = "over";
    this.#cancelDeadlineTimer();
  }

  #onRunEnded(isDown: boolean, retries: number, budgetMs: number): void {
    if (this.#isOver) return;
    if (isDown) return this.#end(true);
    const hasTime = this.#lastResortState !== "over" || (this.#hasLastResort && this.port.nowMs() < this.#deadlineMs);
    if (retries > 0 && !hasTime) return this.port.cleanUp(budgetMs, () => this.#end(false));
    const nextMs = Math.min(2 * budgetMs, MAX_RETRY_BUDGET_MS);
    const retry = (): void => this.#run({ mode: "kill", budgetMs }, retries + 1, nextMs);
    if (retries === 0) retry();
    else this.#cancelRetry = this.port.after(RETRY_DELAY_MS, retry);
  }

  #checkDeadline(): void {
    this.#cancelDeadlineTimer();
    if (this.#lastResortState !== "pending" || this.#isOver) return;
    const leftMs = this.#deadlineMs - this.port.nowMs();
    if (leftMs > 0) return void (this.#cancelDeadlineTimer = this.port.after(leftMs, () => this.#checkDeadline()));
    this.#lastResortState = "begun";
    this.port.lastResort!(() => {
      this.#lastResortState = "over";
      if (this.#result !== undefined) this.#end(this.#result);
    });
  }

  #end(isDown: boolean): void {
    this.#result = isDown;
    if (this.#isOver || this.#lastResortState === "begun") return;
    this.cancel();
    this.done(isDown);
  }
}
