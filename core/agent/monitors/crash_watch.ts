/**
 * Triggers early checks of an `exec` or OCF resource, so that a crash is noticed before the next regular check. Only
 * the resource's own `monitor` action decides whether it has failed, so a program that exits by design is not a
 * failure.
 *
 * While the resource has processes, a check is triggered when one of them exits; otherwise the watch costs nothing.
 * Without processes, a check is triggered every second. Checks that find nothing new are rate-limited, because each
 * starts a user's program.
 *
 * Early checks speed up the counting of failures only after a check has passed, and only until the recovery begins. At
 * other times an early check is reported as `isExtra`, and the engine does not count its failure.
 *
 * @module
 */
import { elapsed } from "../../base/deadline.ts";
import { CRASH_CHECK_MS } from "../../config/recovery_times.ts";
import type { Verdict } from "../../plugin/verdict.ts";

/** The interval at which the processes are polled, and the delay before a failed check is repeated. */
const POLL_INTERVAL_MS = 500;
/** The shortest delay after a check that has found nothing new. */
const MIN_CHECK_DELAY_MS = CRASH_CHECK_MS;
/**
 * That delay is this multiple of the check's duration for each rate-limited watch, so together they use 5 % of a CPU.
 */
const CHECK_DELAY_FACTOR = 20;

/** The watch of one monitor, from its start to its stop. */
export class CrashWatch {
  #processes: readonly number[] = [];
  #hasLostProcess = false;
  /** When all processes were last seen running. */
  #intactMs = 0;
  /** How many more failures may come from early checks. Zero before the first pass, and once the recovery has begun. */
  #earlyFailuresLeft = 0;
  #isFailing = false;
  #checkedMs = 0;
  #tookMs = 0;

  constructor(
    private readonly retries: number,
    private readonly processes: () => readonly number[],
    /** The watches of this server that currently share the rate limit. */
    private readonly rateLimited: Set<CrashWatch>,
  ) {}

  /** Resolves with true when a check should come early; with false at `untilMs` or when `signal` aborts. */
  async due(untilMs: number, signal: AbortSignal): Promise<boolean> {
    while (performance.now() + POLL_INTERVAL_MS < untilMs && await elapsed(POLL_INTERVAL_MS, signal)) {
      const before = this.#processes;
      const processes = this.#processes = this.processes();
      const known = new Set(processes);
      this.#hasLostProcess ||= before.some((pid) => !known.has(pid));
      if (!this.#hasLostProcess) this.#intactMs = performance.now();
      if (this.#earlyFailuresLeft > 0 && (this.#isFailing || (before.length > 0 && processes.length === 0))) {
        return true;
      }
      if (this.#earlyFailuresLeft > 0 && processes.length > 0 && !this.#hasLostProcess) {
        this.rateLimited.delete(this);
        continue;
      }
      this.rateLimited.add(this);
      const delayMs = Math.max(MIN_CHECK_DELAY_MS, CHECK_DELAY_FACTOR * this.rateLimited.size * this.#tookMs);
      if (performance.now() - this.#checkedMs >= delayMs) return true;
    }
    return false;
  }

  /**
   * Notes that a check begins. Its result does not cover a process that exits from now on. If one has exited since the
   * previous check, returns when it was last seen.
   */
  begins(): number | undefined {
    const intactMs = this.#hasLostProcess ? this.#intactMs : undefined;
    this.#processes = this.processes();
    this.#hasLostProcess = false;
    this.#intactMs = performance.now();
    return intactMs;
  }

  /** True if only a passing early check would count, because none has passed yet or the recovery has begun. */
  get awaitsPass(): boolean {
    return this.#earlyFailuresLeft === 0;
  }

  /** Notes the result of a check. */
  checked({ status }: Verdict, tookMs: number): void {
    this.#checkedMs = performance.now();
    this.#tookMs = tookMs;
    this.#isFailing = status === "error";
    if (status === "normal" || status === "warning") this.#earlyFailuresLeft = this.retries + 1;
    else this.#earlyFailuresLeft = this.#isFailing ? Math.max(0, this.#earlyFailuresLeft - 1) : 0;
  }

  /** Stops sharing the rate limit. */
  end(): void {
    this.rateLimited.delete(this);
  }
}
