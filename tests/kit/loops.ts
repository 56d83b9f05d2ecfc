import { sleep } from "./wait.ts";

/** The background work of a client or an observer. Disposal waits for its end. An error in it fails the process. */
export class Loops implements AsyncDisposable {
  readonly #ended = new AbortController();
  readonly #running: Promise<unknown>[] = [];

  /** Aborts when the disposal begins. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Starts work that follows {@linkcode signal} by itself. */
  start(work: () => Promise<unknown>): void {
    this.#running.push(work());
  }

  /** Calls `work` now, and again `pauseMs` after each call has ended. */
  repeat(pauseMs: number, work: () => unknown): void {
    this.start(async () => {
      for (; !this.signal.aborted; await sleep(pauseMs)) await work();
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    await Promise.all(this.#running);
  }
}
