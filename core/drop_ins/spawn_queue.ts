/**
 * Throttles the requests of drop-ins that make the agent start a program. Each start blocks the agent's thread for a
 * millisecond or more, so a burst of them would delay heartbeats.
 *
 * @module
 */
import { later } from "../base/callbacks.ts";

/** The delay after a start, as a multiple of the time that the start took. */
const DELAY_FACTOR = 3;
const MAX_DELAY_MS = 100;

/** Admits requests one at a time, with a delay after each. Lanes (one per host) are served round-robin. */
export class SpawnQueue {
  /** The waiting requests; the next lane is first. */
  readonly #lanes = new Map<object, (() => void)[]>();
  #isBusy = false;
  #idle: (() => void)[] = [];

  /**
   * Resolves when a request of `lane` may begin; it has to begin at once. Rejects with the reason of `signal` when that
   * aborts first. The caller limits the number of waiting requests.
   */
  async next(lane: object, signal: AbortSignal): Promise<void> {
    if (this.#isBusy) {
      await new Promise<void>((resolve) => {
        const waiting = this.#lanes.get(lane);
        if (waiting) waiting.push(resolve);
        else this.#lanes.set(lane, [resolve]);
      });
    }
    this.#isBusy = true;
    // An aborted request takes no time.
    if (signal.aborted) {
      this.#admitNext();
      throw signal.reason;
    }
    const startedMs = performance.now();
    // The start has ended, and its duration is known, only when the event loop continues.
    later("the start of a drop-in request", 0, () => {
      const delayMs = Math.min(MAX_DELAY_MS, DELAY_FACTOR * (performance.now() - startedMs));
      later("the pause between drop-in requests", delayMs, () => this.#admitNext());
    });
  }

  /** Resolves when no request is waiting or starting. */
  async idle(): Promise<void> {
    if (this.#isBusy) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #admitNext(): void {
    const [first] = this.#lanes;
    if (first === undefined) {
      this.#isBusy = false;
      for (const resolve of this.#idle.splice(0)) resolve();
      return;
    }
    const [lane, waiting] = first;
    this.#lanes.delete(lane);
    const next = waiting.shift();
    if (waiting.length > 0) this.#lanes.set(lane, waiting);
    next?.();
  }
}
