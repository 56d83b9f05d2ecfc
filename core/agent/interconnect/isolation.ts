/**
 * Isolates this server for a failover drill: for a limited time, its agent neither sends nor receives anything, as if
 * its network were gone. The isolation always expires by itself, because it could not be ended from another server.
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
