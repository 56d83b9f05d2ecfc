/**
 * Keeps track of the stops that an emergency stop has begun. When a majority confirms this server, an ordinary stop
 * takes its place. That neither cuts off a stop that runs nor repeats one that has succeeded: many fail if nothing
 * runs.
 *
 * @module
 */
import { onAbort } from "../../base/callbacks.ts";

interface Stop {
  ended: Promise<void>;
  end: AbortController;
  /** True once the signal of the emergency stop ends it no more. */
  spared: boolean;
}

/** The stops of one group that run or have succeeded. */
export class RunningStops {
  readonly #stops = new Map<string, Stop>();

  /** Runs the stop of a resource. It ends with `signal`, unless it is spared by then. */
  async run(resource: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    signal.throwIfAborted();
    const end = new AbortController();
    const stop = { ended: work(end.signal), end, spared: false };
    this.#stops.set(resource, stop);
    const left = Promise.withResolvers<never>();
    const off = onAbort("the end of a stop", signal, () => {
      if (stop.spared) return left.reject(signal.reason);
      this.#stops.delete(resource);
      end.abort(signal.reason);
    });
    try {
      await Promise.race([stop.ended, left.promise]);
    } catch (error) {
      if (!stop.spared && this.#stops.get(resource) === stop) this.#stops.delete(resource);
      throw error;
    } finally {
      off();
    }
  }

  /** Lets the stops that run outlive their emergency stop. */
  spare(): void {
    for (const stop of this.#stops.values()) stop.spared = true;
  }

  /** Waits for the spared stop of a resource, which ends with `signal` now. Returns whether it has succeeded. */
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

  /** Ends and forgets all stops. */
  clear(reason: unknown): void {
    for (const { end } of this.#stops.values()) end.abort(reason);
    this.#stops.clear();
  }
}
