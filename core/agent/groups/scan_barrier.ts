/**
 * A barrier for startup cleanups, in which a new agent stops what the previous one left running. It makes the cleanups
 * of many groups search for their processes at the same moment, so that they share one scan of the machine
 * (`core/base/shared_read.ts`).
 *
 * Without it, scans would run back to back until the last stop command has ended. They run at the agent's raised
 * priority, so on a busy machine they would take the CPU from those very commands.
 *
 * @module
 */
import { later } from "../../base/callbacks.ts";

/** The longest wait for each other cleanup. A slow stop command delays other groups only this long. */
const WAIT_PER_CLEANUP_MS = 30;

/** The barrier that all startup cleanups of one agent share. */
export class ScanBarrier {
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Runs a cleanup as a participant of the barrier. */
  async during<T>(startupCleanup: () => Promise<T>): Promise<T> {
    this.#running += 1;
    try {
      return await startupCleanup();
    } finally {
      this.#running -= 1;
      if (this.#waiting.length >= this.#running) this.#release();
    }
  }

  /** Resolves when all running cleanups have arrived, or the first one has waited long enough. */
  arrive(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (this.#waiting.push(resolve) >= this.#running) this.#release();
    else {this.#timer ??= later("queued startup cleanups", (this.#running - 1) * WAIT_PER_CLEANUP_MS, () =>
        this.#release());}
    return promise;
  }

  #release(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
