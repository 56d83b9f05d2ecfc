/**
 * Tracks the starts and stops of resources that outlive the order that began them.
 *
 * @module
 */
import { onAbort } from "../../base/callbacks.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";

interface Stop {
  ended: Promise<void>;
  end: AbortController;
  /** True once this stop is to continue even if the self-fencing that began it is aborted. */
  spared: boolean;
}

/**
 * Tracks the stops that self-fencing has begun for one group, both running and successful ones. When a majority
 * confirms this server again, a graceful stop takes over. It neither interrupts a running stop nor repeats a successful
 * one, because many stop commands fail if nothing is running.
 */
export class RunningStops {
  readonly #stops = new Map<string, Stop>();

  /** Runs the stop of a resource. `signal` aborts it, unless {@linkcode spare} was called before. */
  async run(resource: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    signal.throwIfAborted();
    const end = new AbortController();
    const stop = { ended: work(end.signal), end, spared: false };
    this.#stops.set(resource, stop);
    const callerAborted = Promise.withResolvers<never>();
    const off = onAbort("the end of a stop", signal, () => {
      if (stop.spared) return callerAborted.reject(signal.reason);
      this.#stops.delete(resource);
      end.abort(signal.reason);
    });
    try {
      await Promise.race([stop.ended, callerAborted.promise]);
    } catch (error) {
      if (!stop.spared && this.#stops.get(resource) === stop) this.#stops.delete(resource);
      throw error;
    } finally {
      off();
    }
  }

  /** Lets the running stops outlive the self-fencing that began them. */
  spare(): void {
    for (const stop of this.#stops.values()) stop.spared = true;
  }

  /**
   * Waits for a resource's stop that has outlived self-fencing (see {@linkcode spare}), and lets `signal` abort it.
   * Returns whether there was one and it has succeeded.
   */
  async succeeds(resource: string, signal: AbortSignal): Promise<boolean> {
    const stop = this.#stops.get(resource);
    if (!stop?.spared) return false;
    this.#stops.delete(resource);
    const off = onAbort("the end of a stop", signal, () => stop.end.abort(signal.reason));
    if (signal.aborted) stop.end.abort(signal.reason);
    const succeeded = await stop.ended.then(() => true, () => false).finally(off);
    signal.throwIfAborted();
    return succeeded;
  }

  /** Aborts and forgets all stops. */
  clear(reason: unknown): void {
    for (const { end } of this.#stops.values()) end.abort(reason);
    this.#stops.clear();
  }
}

/**
 * Tracks the running starts of one group's resources, including those that no caller waits for any more.
 *
 * A plugin that ignores its abort signal is abandoned, but its work may still take effect: it could bring up what has
 * just been stopped. So a resource does not count as down before its start has really ended.
 */
export class InFlightStarts {
  readonly #running = new Map<string, Promise<void>>();

  /** Tracks a start for as long as it runs. */
  track(resource: string, work: Promise<unknown>): void {
    const tracked: Promise<void> = work.then(() => {}, () => {}).finally(() => {
      if (this.#running.get(resource) === tracked) this.#running.delete(resource);
    });
    this.#running.set(resource, tracked);
  }

  get isEmpty(): boolean {
    return this.#running.size === 0;
  }

  has(resource: string): boolean {
    return this.#running.has(resource);
  }

  /** Resolves when no start of the resource runs. Throws a {@linkcode Fault} if `signal` aborts before that. */
  async ended(resource: string, signal: AbortSignal): Promise<void> {
    const work = this.#running.get(resource);
    if (!work) return;
    let rejectAsLate = () => {};
    const tooLate = new Promise<never>((_, reject) => {
      rejectAsLate = () =>
        reject(
          new Fault(FAULT_CODES.timeout, `a start of ${resource} was aborted but is still running`, {
            symptom: "too-slow",
            uncertain: true,
            remedy: "the plugin for this resource type must honour its abort signal",
          }),
        );
    });
    const off = onAbort("the wait for an activation", signal, rejectAsLate);
    if (signal.aborted) rejectAsLate();
    try {
      await Promise.race([work, tooLate]);
    } finally {
      off();
    }
  }
}
