import { uptimeMs } from "../os/machine_facts.ts";

/** The clock of one agent. It is monotonic, and knows whether the machine was suspended while it stood still. */
export interface Clock {
  /** Returns the time in milliseconds. It never goes back. */
  nowMs(): number;
  /**
   * Returns the milliseconds since the last call that the clock has not shown, because the machine was suspended or the
   * clock of the system went back; 0 if there were none.
   */
  suspendedMs(): number;
  /** True if the clock went back in what the latest call has returned. Then more time may have passed. */
  readonly wentBack?: boolean;
}

/** The uptime of the system, in milliseconds, with its resolution. */
export interface Uptime {
  nowMs(): number;
  /** A difference of less than this may be rounding. */
  noiseMs: number;
}

/** Two readings that are further apart than this were not made together. */
const MAX_APART_MS = 20;
const MAX_READINGS = 3;

/**
 * The clock of this process. While a machine is suspended, the monotonic clock stands still and the uptime of the
 * system goes on. A step of the wall clock moves neither of them.
 */
export class SystemClock implements Clock {
  wentBack = false;
  #latestMs: number;
  /**
   * The sum of all steps back of the monotonic clock. It is added to each reading, so that this clock goes on where it
   * was.
   */
  #addedMs = 0;
  /** The steps back since the last call of {@linkcode SystemClock.suspendedMs}. */
  #lostMs = 0;
  /** The lead of the uptime over the monotonic clock at the latest reading. */
  #aheadMs: number;

  constructor(
    private readonly monotonicMs: () => number = () => performance.now(),
    private readonly uptime: Uptime = systemUptime(),
  ) {
    this.#latestMs = monotonicMs();
    this.#aheadMs = this.#ahead() ?? uptime.nowMs() - monotonicMs();
  }

  nowMs(): number {
    const readMs = this.monotonicMs();
    // Some hypervisors let the clock go back when they move a machine. Nobody knows how much real time that hides.
    const backMs = this.#latestMs - (readMs + this.#addedMs);
    if (backMs > 0) {
      this.#addedMs += backMs;
      this.#lostMs += backMs;
    }
    return this.#latestMs = readMs + this.#addedMs;
  }

  suspendedMs(): number {
    this.nowMs();
    const lostMs = this.#lostMs;
    this.#lostMs = 0;
    this.wentBack = lostMs > 0;
    return Math.max(this.#behindMs(), lostMs);
  }

  /** Returns what the uptime has gained on the monotonic clock since the latest reading, unless that is rounding. */
  #behindMs(): number {
    const aheadMs = this.#ahead();
    if (aheadMs === undefined) return 0;
    // The comparison is with the latest reading, so that a slow drift between the two clocks never adds up to a
    // suspension.
    const gainedMs = aheadMs - this.#aheadMs;
    this.#aheadMs = aheadMs;
    return gainedMs < this.uptime.noiseMs ? 0 : gainedMs;
  }

  /**
   * Returns the lead of the uptime over the monotonic clock. Undefined if this process was held up between the readings
   * each time, or if there is no uptime to read.
   */
  #ahead(): number | undefined {
    for (let readings = 0; readings < MAX_READINGS; readings++) {
      const beforeMs = this.monotonicMs();
      const upMs = this.uptime.nowMs();
      if (Number.isFinite(upMs) && this.monotonicMs() - beforeMs <= MAX_APART_MS) return upMs - beforeMs;
    }
    return undefined;
  }
}

/**
 * Returns the uptime of this machine. Linux and Windows have hundredths of a second: a suspension longer than the
 * pause that the timing covers must not pass for rounding. Other systems only give whole seconds.
 */
function systemUptime(): Uptime {
  if (Number.isFinite(uptimeMs())) return { nowMs: uptimeMs, noiseMs: 100 };
  return { nowMs: () => Deno.osUptime() * 1_000, noiseMs: 2_500 };
}
