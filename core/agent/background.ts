/**
 * Tracks background tasks: promises that no caller awaits, but whose errors must still be handled.
 *
 * @module
 */

/** Prevents floating promises: it reports their errors, and lets the shutdown wait for all of them. */
export class Background {
  readonly #work = new Set<Promise<unknown>>();

  /** @param failed Receives the error of a task; must not throw. */
  constructor(private readonly failed: (thrown: unknown) => void) {}

  /** Tracks a task. The returned promise never rejects. */
  spawn(work: Promise<unknown>): Promise<unknown> {
    const kept: Promise<unknown> = work.catch(this.failed).finally(() => this.#work.delete(kept));
    this.#work.add(kept);
    return kept;
  }

  /** Resolves when all work that is in flight now has ended. It has no deadline: the caller sets one. */
  async settled(): Promise<void> {
    await Promise.all(this.#work);
  }
}
