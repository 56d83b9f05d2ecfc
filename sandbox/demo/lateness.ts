/**
 * Measures how much the machine delays the demo: how long its processes were ready to run but waited for a processor
 * (the kernel's `schedstat`, Linux only; elsewhere always 0). If a step exceeds its limit by no more than that, the
 * machine was the cause.
 *
 * @module
 */

/** Nanoseconds in a millisecond. */
const NS = 1_000_000;

/** The current thread. */
const SELF = "thread-self";

/** Adds up the times for which processes waited for a processor. */
export class Lateness {
  /** The waiting time of each process at the last reading, in nanoseconds. */
  readonly #waitedNs = new Map<number | typeof SELF, number>();
  #totalNs = 0;

  /** `proc` is the mount point of procfs. */
  constructor(private readonly proc = "/proc") {
    this.look();
    this.#totalNs = 0;
  }

  /** Reads the times of this thread and of the given processes. For a new process, all of its waiting time counts. */
  look(pids: readonly number[] = []): void {
    for (const pid of [SELF, ...pids] as const) {
      const waitedNs = this.#waited(pid);
      if (waitedNs === undefined) continue;
      this.#totalNs += Math.max(0, waitedNs - (this.#waitedNs.get(pid) ?? 0));
      this.#waitedNs.set(pid, waitedNs);
    }
  }

  /** The total so far, in milliseconds. */
  get totalMs(): number {
    return this.#totalNs / NS;
  }

  #waited(pid: number | typeof SELF): number | undefined {
    try {
      // The fields: time on a processor, time waiting for one, number of time slices.
      const waitedNs = Number(Deno.readTextFileSync(`${this.proc}/${pid}/schedstat`).split(" ")[1]);
      return Number.isFinite(waitedNs) ? waitedNs : undefined;
    } catch {
      // The process has exited, or the kernel has no such file.
      return undefined;
    }
  }
}
