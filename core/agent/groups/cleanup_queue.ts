/**
 * Limits how many startup cleanups (which stop what an earlier agent left of a group) run at once. On an overloaded
 * machine, a hundred at once would all exceed their timeouts and be repeated. A cleanup's timeouts begin only when it
 * leaves the queue.
 *
 * @module
 */
import { later } from "../../base/callbacks.ts";

/** The number of cleanups that begin together, and so can share a scan of the machine (`scan_barrier.ts`). */
const ROUND_SIZE = 8;
/**
 * The next round begins after this time even if slow stop commands are still running, unless the agent is overloaded.
 */
const ROUND_INTERVAL_MS = 500;

/** The startup cleanups of one agent that wait for their turn. */
export class CleanupQueue {
  #running = 0;
  readonly #queued: (() => void)[] = [];
  #nextRound: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly isOverloaded = (): boolean => false) {}

  /** Runs a cleanup in its turn. An urgent one is not queued. */
  async run<T>(startupCleanup: () => Promise<T>, isUrgent: boolean): Promise<T> {
    if (isUrgent || (this.#running < ROUND_SIZE && this.#queued.length === 0)) this.#running += 1;
    else await this.#turn();
    try {
      return await startupCleanup();
    } finally {
      this.#running -= 1;
      // One slow stop command must not hold up the queue.
      if (this.#running <= ROUND_SIZE / 4) this.#beginRound();
    }
  }

  #turn(): Promise<void> {
    if (this.#nextRound === undefined) this.#planRound();
    return new Promise((resolve) => this.#queued.push(resolve));
  }

  #planRound(): void {
    const next = () => this.isOverloaded() ? this.#planRound() : this.#beginRound();
    this.#nextRound = later("the next startup cleanups", ROUND_INTERVAL_MS, next);
  }

  #beginRound(): void {
    clearTimeout(this.#nextRound);
    this.#nextRound = undefined;
    const round = this.#queued.splice(0, ROUND_SIZE);
    this.#running += round.length;
    for (const begin of round) begin();
    if (this.#queued.length > 0) this.#planRound();
  }
}
