/**
 * The isolation of this server for a drill: its agent neither sends nor hears anything for a limited time, as if its
 * network were gone. It lasts no longer than that, whatever happens, because nobody could end it from elsewhere.
 *
 * @module
 */
import type { Clock } from "../clock.ts";

/** The isolation of one agent. Times are on its clock, in milliseconds. */
export class Isolation {
  #untilMs = -Infinity;

  constructor(private readonly clock: Pick<Clock, "nowMs">) {}

  /** Isolates this server for `forMs`. */
  begin(forMs: number): void {
    this.#untilMs = this.clock.nowMs() + forMs;
  }

  /** True while this server is isolated. */
  readonly now = (): boolean => this.since(this.clock.nowMs());

  /** Returns whether this server was isolated at any time since `sinceMs`. */
  since(sinceMs: number): boolean {
    return sinceMs < this.#untilMs;
  }
}
