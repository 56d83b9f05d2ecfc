/**
 * Measures how late the agent runs its scheduled work, and attributes each delay to a cause.
 *
 * @module
 */
import process from "node:process";
import { longCallbacks } from "../base/callbacks.ts";

/** The upper bounds of the histogram's buckets. */
const BOUNDS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000] as const;

/** The counts since the agent started. */
export interface HistogramView {
  /** The number of samples since the agent started. */
  count: number;
  /** The sum of all samples, in milliseconds. */
  sumMs: number;
  /** The cumulative buckets of the histogram. */
  within: {
    /** The upper bound of the histogram bucket, in milliseconds. */
    ms: number;
    /** The number of samples at or below the bound. */
    count: number;
  }[];
}

/** A histogram of durations, for the metrics. */
export class Histogram {
  readonly #counts = BOUNDS_MS.map(() => 0);
  #count = 0;
  #sumMs = 0;

  /** Counts a time of `ms` milliseconds. */
  add(ms: number): void {
    this.#count += 1;
    this.#sumMs += ms;
    const index = BOUNDS_MS.findIndex((boundMs) => ms <= boundMs);
    if (index >= 0) this.#counts[index]! += 1;
  }

  get view(): HistogramView {
    let count = 0;
    const within = BOUNDS_MS.map((ms, index) => ({ ms, count: count += this.#counts[index]! }));
    return { count: this.#count, sumMs: Math.round(this.#sumMs), within };
  }
}

/**
 * A histogram of timer delays of more than 5 ms.
 *
 * @api Delay
 */
export interface LateBy extends HistogramView {
  /** The cause of the delays. */
  source: string;
  /** The longest delay, in milliseconds. */
  worstMs: number;
}

/**
 * A cause of delay: the process hardly ran, because other programs had the processors, the machine was stalled, or a
 * system call blocked.
 */
export const NOT_RUNNING = "the wait for a processor";
/** A cause of delay: the process ran, but in none of the callbacks that are timed by name. */
export const OTHER_WORK = "garbage collection and other work";

/** Timers are this late without any cause, in milliseconds. */
const NOISE_MS = 5;

/** The sources of the measurements, in milliseconds. */
export interface Gauges {
  nowMs(): number;
  /** The processor time of this process. */
  cpuMs(): number;
  longCallbacks: typeof longCallbacks;
}

const PROCESS_GAUGES: Gauges = {
  nowMs: () => performance.now(),
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
  longCallbacks,
};

/** Records by how much one agent's timed steps run late, in total and by cause. */
export class TimerDelays {
  readonly all: Histogram = new Histogram();
  readonly #sources = new Map<string, { histogram: Histogram; worstMs: number }>();
  #cpuMs: number;

  constructor(private readonly gauges: Gauges = PROCESS_GAUGES) {
    this.#cpuMs = gauges.cpuMs();
  }

  /** Counts a step that begins `lateMs` after it was due. */
  add(lateMs: number): void {
    this.all.add(lateMs);
    const before = this.#cpuMs;
    this.#cpuMs = this.gauges.cpuMs();
    if (lateMs <= NOISE_MS) return;
    const source = this.#callbackOf(lateMs) ?? (this.#cpuMs - before < lateMs / 2 ? NOT_RUNNING : OTHER_WORK);
    const { histogram = new Histogram(), worstMs = 0 } = this.#sources.get(source) ?? {};
    histogram.add(lateMs);
    this.#sources.set(source, { histogram, worstMs: Math.max(worstMs, Math.round(lateMs)) });
  }

  /** The sources, the worst first. */
  get bySource(): LateBy[] {
    return [...this.#sources].map(([source, { histogram, worstMs }]) => ({ source, worstMs, ...histogram.view }))
      .sort((a, b) => b.worstMs - a.worstMs);
  }

  /** Returns a callback that ran for at least half of the delay. It may have waited for a CPU meanwhile. */
  #callbackOf(lateMs: number): string | undefined {
    const dueMs = this.gauges.nowMs() - lateMs;
    return this.gauges.longCallbacks()
      .find(({ startedMs, endedMs }) => endedMs - Math.max(startedMs, dueMs) >= lateMs / 2)?.place;
  }
}
