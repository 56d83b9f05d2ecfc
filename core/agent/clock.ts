/**
 * The clock on which the agent measures leases. It also detects that the machine has slept, because a lease may have
 * expired meanwhile although the monotonic clock stood still.
 *
 * @module
 */
import { uptimeMs } from "../os/machine_facts.ts";

/** The agent's monotonic clock. It also detects time that it has missed, for example while the machine slept. */
export interface Clock {
  /** Returns the time in milliseconds. It never goes back. */
  nowMs(): number;
  /**
   * Returns the milliseconds that the clock has missed since the last call, because the machine slept or the system's
   * monotonic clock jumped back; 0 if there were none.
   */
  suspendedMs(): number;
  /** True if the latest result of `suspendedMs` includes a backward jump. Then even more time may have passed. */
  readonly wentBack?: boolean;
}

/** The uptime of the system, in milliseconds, with its resolution. */
export interface Uptime {
  nowMs(): number;
  /** A difference of less than this may be rounding. */
  noiseMs: number;
}

/** If more than this passes between reading the monotonic clock and the uptime, the pair is discarded. */
const MAX_APART_MS = 20;
const MAX_READINGS = 3;

/**
 * The clock of this process. While a machine sleeps, the monotonic clock stands still but the system's uptime advances.
 * A step of the wall clock affects neither.
 */
export class SystemClock implements Clock {
  wentBack = false;
  #latestMs: number;
  /**
   * The sum of all backward jumps of the monotonic clock. It is added to each reading, so that this clock never goes
   * back.
   */
  #addedMs = 0;
  /** The backward jumps since the last call of {@linkcode SystemClock.suspendedMs}. */
  #lostMs = 0;
  /** The lead of the uptime over the monotonic clock at the latest reading. */
  #uptimeLeadMs: number;

  constructor(
    private readonly monotonicMs: () => number = () => performance.now(),
    private readonly uptime: Uptime = systemUptime(),
  ) {
    this.#latestMs = monotonicMs();
    this.#uptimeLeadMs = this.#readUptimeLeadMs() ?? uptime.nowMs() - monotonicMs();
  }

  nowMs(): number {
    const readMs = this.monotonicMs();
    // Some hypervisors set the clock back when they migrate a machine. How much real time that hides is unknown.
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
    return Math.max(this.#sleptMs(), lostMs);
  }

  /** Returns what the uptime has gained on the monotonic clock since the latest reading, unless that is rounding. */
  #sleptMs(): number {
    const aheadMs = this.#readUptimeLeadMs();
    if (aheadMs === undefined) return 0;
    // Compare with the latest reading, so that a slow drift between the two clocks never adds up to a false sleep.
    const gainedMs = aheadMs - this.#uptimeLeadMs;
    this.#uptimeLeadMs = aheadMs;
    return gainedMs < this.uptime.noiseMs ? 0 : gainedMs;
  }

  /**
   * Returns the lead of the uptime over the monotonic clock. Undefined if this process stalled between the readings on
   * every attempt, or if there is no uptime to read.
   */
  #readUptimeLeadMs(): number | undefined {
    for (let readings = 0; readings < MAX_READINGS; readings++) {
      const beforeMs = this.monotonicMs();
      const upMs = this.uptime.nowMs();
      if (Number.isFinite(upMs) && this.monotonicMs() - beforeMs <= MAX_APART_MS) return upMs - beforeMs;
    }
    return undefined;
  }
}

/**
 * Returns the uptime of this machine. Linux and Windows report hundredths of a second, which matters because a sleep
 * longer than the tolerated stall (`timing.pause`) must not pass for rounding. Other systems report only whole seconds.
 */
function systemUptime(): Uptime {
  if (Number.isFinite(uptimeMs())) return { nowMs: uptimeMs, noiseMs: 100 };
  return { nowMs: () => Deno.osUptime() * 1_000, noiseMs: 2_500 };
}
