/**
 * Observes a cluster of the demo from outside all agents, every few milliseconds: where the service runs, where the
 * address is, and where clients are sent.
 */
import type { Kind } from "./kind.ts";
import { Lateness } from "./lateness.ts";
import type { Machine } from "./machine.ts";
import type { Span } from "./reported_outage.ts";

/** The observed parts. */
export interface Observed {
  kind: Kind;
  machines: readonly Machine[];
  machine(name: string): Machine;
  /** Returns the server that clients are sent to; null when there is not exactly one. */
  target(): string | null;
}

/**
 * An outage as clients saw it. It lasted at least from the first failed sample to the last, and at most from the
 * successful sample before it to the one after.
 */
export interface SeenOutage extends Span {
  /** The last successful sample before the outage and the first after it, on the clock of `performance.now()`. */
  fromMs: number;
  toMs: number;
}

/** The time between two observations, in milliseconds. */
const EVERY_MS = 10;
/** The CPU wait is read only once in this many samples, because reading it is expensive. */
const LOOKS_PER_MEASUREMENT = 5;
/** Several routes change one after the other, so clients may be unserved for a moment. In milliseconds. */
const LEAST_MS = 50;
/** CPU waits this close to the start or end of an outage may have distorted its length. In milliseconds. */
const AROUND_MS = 1_000;
/** Waits for a processor are remembered for this time, in milliseconds. */
const REMEMBERED_MS = 120_000;

/** Observes one cluster. */
export class Observer {
  /** The number of samples with two active servers. Must stay 0. */
  overlaps = 0;
  /** The number of such samples while a split brain is expected, because both sides reach the tie-breaker. */
  toleratedOverlaps = 0;
  /** True while a split brain is expected. */
  tolerates = false;
  looks = 0;
  /** The latest outage that has ended, ignoring very short ones. */
  #latest: SeenOutage | null = null;
  #answeredMs: number | null = null;
  #longest: SeenOutage | null = null;
  /** The first and the latest failed sample of the current outage; null if the latest sample succeeded. */
  #silence: { fromMs: number; toMs: number } | null = null;
  #timer: ReturnType<typeof setInterval> | undefined;
  readonly #lateness = new Lateness();
  /** The CPU wait without that of CLI commands, which do not affect the timing of an outage. */
  readonly #ownLateness = new Lateness();
  #waits: { atMs: number; ms: number }[] = [];

  constructor(private readonly cluster: Observed) {}

  start(): void {
    this.#timer ??= setInterval(() => this.#look(), EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Returns the servers that have any part of the group. */
  activeServers(): string[] {
    return this.cluster.machines.filter((machine) => machine.appRuns() || machine.addresses().length > 0)
      .map(({ name }) => name);
  }

  /** Returns the server that serves clients now. */
  answering(): string | null {
    const target = this.cluster.target();
    if (target === null) return null;
    const machine = this.cluster.machine(target);
    if (!machine.appRuns()) return null;
    return this.cluster.kind === "eip" || machine.addresses().includes("10.1.0.20") ? target : null;
  }

  /** The latest outage; null if there was none, if it is not over, or if a split brain is expected. */
  get ended(): SeenOutage | null {
    return this.#silence !== null || this.tolerates ? null : this.#latest;
  }

  /** Returns the longest outage that has ended since the last call; null if none has. */
  takeLongest(): SeenOutage | null {
    const longest = this.#longest;
    this.#longest = null;
    return longest;
  }

  /** How long the processes of the demo have waited for a processor, all together, in milliseconds. */
  get waitedMs(): number {
    return this.#lateness.totalMs;
  }

  /**
   * Returns how long this process and the agents waited for a CPU around the start and end of an outage, in
   * milliseconds. The measurements of the agents and of the clients may differ by that much.
   */
  waitedAround({ fromMs, toMs }: SeenOutage): number {
    return this.#waits.reduce((sum, { atMs, ms }) => {
      const isNear = [fromMs, toMs].some((endMs) => Math.abs(atMs - endMs) <= AROUND_MS);
      return isNear ? sum + ms : sum;
    }, 0);
  }

  #look(): void {
    this.looks += 1;
    if (this.looks % LOOKS_PER_MEASUREMENT === 0) this.#measure();
    if (this.activeServers().length > 1) {
      if (this.tolerates) this.toleratedOverlaps += 1;
      else this.overlaps += 1;
    }
    const beginMs = performance.now();
    const server = this.answering();
    const atMs = performance.now();
    if (server === null) {
      this.#silence = { fromMs: this.#silence?.fromMs ?? atMs, toMs: beginMs };
      return;
    }
    // Without a failed sample there was no outage: the observer itself was delayed.
    if (this.#silence !== null && this.#answeredMs !== null) this.#note(this.#answeredMs, this.#silence, atMs);
    this.#silence = null;
    this.#answeredMs = beginMs;
  }

  #note(answeredMs: number, silence: { fromMs: number; toMs: number }, atMs: number): void {
    const outage = {
      fromMs: answeredMs,
      toMs: atMs,
      leastMs: Math.max(0, silence.toMs - silence.fromMs),
      mostMs: atMs - answeredMs,
    };
    if (outage.mostMs >= LEAST_MS) this.#latest = outage;
    if (outage.mostMs > (this.#longest?.mostMs ?? 0)) this.#longest = outage;
  }

  #measure(): void {
    this.#lateness.look(this.cluster.machines.flatMap(({ pids }) => pids));
    const beforeMs = this.#ownLateness.totalMs;
    this.#ownLateness.look(this.cluster.machines.flatMap(({ pid }) => pid ?? []));
    const ms = this.#ownLateness.totalMs - beforeMs;
    if (ms === 0) return;
    const atMs = performance.now();
    this.#waits.push({ atMs, ms });
    if (atMs - this.#waits[0]!.atMs > 2 * REMEMBERED_MS) {
      this.#waits = this.#waits.filter((wait) => atMs - wait.atMs < REMEMBERED_MS);
    }
  }
}
