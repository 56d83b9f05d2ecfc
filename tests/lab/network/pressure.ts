/**
 * For how long programs on this machine have waited for a processor (the kernel's pressure stall information). Unlike
 * `schedstat` this includes programs that live for a few milliseconds, such as `ip`.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";

/** The time between two readings, in milliseconds. */
const EVERY_MS = 25;

/** The readings. A kernel without this information has none, and then no wait is reported. */
export class Pressure {
  #readings: { atMs: number; totalMs: number }[] = [];

  /** Takes a reading, unless the last one is recent. */
  read(): void {
    const atMs = nowMs();
    if (atMs - (this.#readings.at(-1)?.atMs ?? -Infinity) < EVERY_MS) return;
    try {
      const totalUs = /^some .* total=(\d+)/.exec(Deno.readTextFileSync("/proc/pressure/cpu"))?.[1];
      if (totalUs !== undefined) this.#readings.push({ atMs, totalMs: Number(totalUs) / 1_000 });
    } catch {
      // The kernel does not count it.
    }
  }

  /** Returns for how much of this time some program has waited, in milliseconds. */
  waitedMs(fromMs: number, toMs: number): number {
    const within = this.#readings.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
    return (within.at(-1)?.totalMs ?? 0) - (within[0]?.totalMs ?? 0);
  }

  forget(): void {
    this.#readings = [];
  }
}
