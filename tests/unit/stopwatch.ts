/**
 * Measures elapsed time, with or without the time spent waiting for a CPU, because tests also run on busy machines.
 *
 * @module
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

/** Nanoseconds in a millisecond. */
const NS = 1_000_000;
/** The directory with one entry for each thread of this process. */
const THREADS = "/proc/self/task";

/** A stopwatch that starts when it is created. */
export class Stopwatch {
  readonly #startedMs = performance.now();
  readonly #waitedBefore = waits();

  /** The total elapsed time, in milliseconds. */
  get passedMs(): number {
    return performance.now() - this.#startedMs;
  }

  /**
   * The elapsed time in milliseconds, minus this thread's wait for a CPU, and minus the longest such wait of any other
   * thread. Other threads do file I/O and garbage collection, for which this one waits. On an idle machine the work
   * would have taken no longer than this. Nothing is deducted if the kernel does not report wait times (Linux does).
   */
  get ownMs(): number {
    const { passedMs } = this;
    const own = ownThread();
    let [ownLateMs, othersLateMs] = [0, 0];
    for (const [thread, ms] of waits()) {
      const lateMs = ms - (this.#waitedBefore.get(thread) ?? 0);
      if (thread === own) ownLateMs = lateMs;
      // Take the maximum, not the sum, because some threads run the tests of other files.
      else othersLateMs = Math.max(othersLateMs, lateMs);
    }
    return Math.max(0, passedMs - ownLateMs - othersLateMs);
  }
}

/** Returns the id of the calling thread, which is the name of its directory. */
function ownThread(): string | undefined {
  try {
    return readlinkSync("/proc/thread-self").split("/").at(-1);
  } catch {
    // Not Linux.
    return undefined;
  }
}

/** How long each thread has waited for a processor so far, in milliseconds. */
function waits(): Map<string, number> {
  const waited = new Map<string, number>();
  let threads: string[];
  try {
    threads = readdirSync(THREADS);
  } catch {
    // Not Linux.
    return waited;
  }
  for (const thread of threads) {
    try {
      // The fields are the time on a CPU, the time waiting for one, and the number of time slices.
      const ns = Number(readFileSync(`${THREADS}/${thread}/schedstat`, "latin1").split(" ")[1]);
      if (Number.isFinite(ns)) waited.set(thread, ns / NS);
    } catch {
      // The thread has exited.
    }
  }
  return waited;
}
