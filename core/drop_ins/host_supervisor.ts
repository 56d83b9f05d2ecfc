/**
 * Supervises one host, the child process that runs a set of drop-in plugins. The host starts on first use, and restarts
 * with exponential backoff after it had to be killed.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { HostProcess } from "./host_process.ts";

/** The first and the longest delay before a host is restarted. */
const FIRST_RESTART_DELAY_MS = 250;
const MAX_RESTART_DELAY_MS = 60_000;

/** Starts a host for a supervisor's drop-ins. */
export type StartHost = (supervisor: HostSupervisor) => Promise<HostProcess>;

/** A set of drop-ins that share a host, and the life cycle of that host. */
export class HostSupervisor {
  readonly types = new Set<string>();
  #host: HostProcess | null = null;
  #starting: Promise<HostProcess> | null = null;
  #failures = 0;
  #notBeforeMs = -Infinity;
  #reason = "";

  /**
   * Only drop-ins with the same `key` may share the host. `maxRestartDelayMs` limits the backoff. `alone` keeps other
   * drop-ins from joining.
   */
  constructor(
    readonly key: string,
    private readonly start: StartHost,
    private readonly maxRestartDelayMs = MAX_RESTART_DELAY_MS,
    readonly alone = false,
  ) {}

  /** The running host, if there is one. */
  get running(): HostProcess | null {
    return this.#host;
  }

  /** The milliseconds until a host may be started again. */
  get restartDelayMs(): number {
    return Math.max(0, this.#notBeforeMs - performance.now());
  }

  /** Returns the host, and starts it if necessary. Throws during the backoff after a failure. */
  async host(): Promise<HostProcess> {
    if (this.#host) return this.#host;
    const restartDelayMs = this.restartDelayMs;
    if (restartDelayMs > 0) {
      const message = `the drop-in plugin's process was killed (${this.#reason}) and restarts in ${
        measured(restartDelayMs)
      }`;
      throw new Fault(FAULT_CODES.internal, message, { symptom: "plugin-failed", uncertain: true });
    }
    this.#starting ??= this.#begin();
    return await this.#starting;
  }

  /** Replaces the running host, and returns the old one. */
  replace(host: HostProcess): HostProcess | null {
    const before = this.#host;
    this.#host = host;
    this.#failures = 0;
    this.#notBeforeMs = -Infinity;
    return before;
  }

  /** Removes a host, so that it is no longer used. */
  drop(host: HostProcess): void {
    if (this.#host === host) this.#host = null;
  }

  /** Records that a host had to be killed. The first restart is immediate; later ones back off. */
  failed(reason: string): void {
    const restartDelayMs = this.#failures === 0 ? 0 : FIRST_RESTART_DELAY_MS * 2 ** (this.#failures - 1);
    this.#failures = Math.min(this.#failures + 1, 20);
    this.#notBeforeMs = performance.now() + Math.min(restartDelayMs, this.maxRestartDelayMs);
    this.#reason = reason;
  }

  /** Records that a call succeeded, which resets the backoff. */
  succeeded(): void {
    this.#failures = 0;
  }

  /** Shuts down the host and prevents further starts. */
  async close(): Promise<void> {
    this.#notBeforeMs = Infinity;
    this.#reason = "the agent is stopping";
    const starting = this.#starting;
    if (starting) await starting.catch(() => {});
    const host = this.#host;
    this.#host = null;
    await host?.close();
  }

  async #begin(): Promise<HostProcess> {
    try {
      return this.#host = await this.start(this);
    } finally {
      this.#starting = null;
    }
  }
}
