/**
 * Lets the sweeps of many groups look for their processes at the same moment, so that they share one scan of the
 * machine (`core/base/shared_read.ts`).
 *
 * Without it the scans follow each other until the last stop command has ended. They have the agent's priority, so on a
 * busy machine they take the processor from these very commands.
 *
 * @module
 */
import { later } from "../../base/callbacks.ts";

/** The longest wait for each other sweep, in milliseconds. A slow stop command holds up other groups only this long. */
const PER_SWEEP_MS = 30;

/** The sweeps of one agent. */
export class Gathering {
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Runs a sweep for which the others wait. */
  async during<T>(sweep: () => Promise<T>): Promise<T> {
    this.#running += 1;
    try {
      return await sweep();
    } finally {
      this.#running -= 1;
      if (this.#waiting.length >= this.#running) this.#release();
    }
  }

  /** Resolves when all sweeps that run have come here, or the first has waited long enough. */
  arrive(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (this.#waiting.push(resolve) >= this.#running) this.#release();
    else this.#timer ??= later("queued startup cleanups", (this.#running - 1) * PER_SWEEP_MS, () => this.#release());
    return promise;
  }

  #release(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
