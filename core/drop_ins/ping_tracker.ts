/**
 * Measures how long the plugin thread of a drop-in host has left pings unanswered. Time that the host spent waiting for
 * a processor does not count, because no plugin is to blame for it.
 *
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";

const THREADS = "/proc/self/task";

/** Returns how long each thread of this process has waited for a processor, in milliseconds. Linux only. */
function runQueueTimes(): Map<string, number> {
  try {
    return new Map(
      readdirSync(THREADS).map((id) => [
        id,
        Number(readFileSync(`${THREADS}/${id}/schedstat`, "latin1").split(" ")[1]) / 1e6,
      ]),
    );
  } catch {
    return new Map();
  }
}

export class PingTracker {
  #unanswered = 0;
  #waitedBefore = new Map<string, number>();

  constructor(private readonly pingMs: number, private readonly waited = runQueueTimes) {}

  answered(): void {
    this.#unanswered = 0;
  }

  /** Records that a ping is due, and returns how long pings have gone unanswered, in milliseconds. */
  pinged(): number {
    const missed = this.#unanswered++;
    if (missed === 0) return 0;
    const waited = this.waited();
    if (missed === 1) this.#waitedBefore = waited;
    const starvedMs = Math.max(0, ...[...waited].map(([id, ms]) => ms - (this.#waitedBefore.get(id) ?? ms)));
    return missed * this.pingMs - starvedMs;
  }
}
