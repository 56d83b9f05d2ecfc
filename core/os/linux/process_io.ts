/**
 * The I/O of processes, from proc_pid_io(5) and proc_pid_stat(5).
 *
 * @module
 */

/** The counters of a process, with its threads and the children that it has waited for. */
export interface ProcessIo {
  /** Read from or written to storage. */
  diskBytes: number;
  /** Returned by read calls, also from the page cache. */
  readBytes: number;
}

/** Returns undefined if the process has exited, or the kernel does not report its I/O. */
export async function ioOf(pid: number): Promise<ProcessIo | undefined> {
  const text = await Deno.readTextFile(`/proc/${pid}/io`).catch(() => undefined);
  if (text === undefined) return undefined;
  const field = (name: string): number => Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(text)?.[1] ?? 0);
  return { diskBytes: field("read_bytes") + field("write_bytes"), readBytes: field("rchar") };
}

/** The index of `num_threads` among the fields that follow the name (proc_pid_stat(5)). */
const THREADS_FIELD = 17;

/** Returns the states of the threads of a process. `D` waits for a disk, and `R` runs or waits for a processor. */
export async function threadStates(pid: number, signal: AbortSignal): Promise<string[]> {
  const fieldsIn = async (directory: string): Promise<string[]> => {
    const stat = await Deno.readTextFile(`${directory}/stat`).catch(() => "");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  };
  // A database has hundreds of processes with one thread each, for which one read is enough.
  const own = await fieldsIn(`/proc/${pid}`);
  if (own[THREADS_FIELD] === "1") return own.slice(0, 1);
  const states: string[] = [];
  for (const { name } of await Array.fromAsync(Deno.readDir(`/proc/${pid}/task`)).catch(() => [])) {
    signal.throwIfAborted();
    states.push((await fieldsIn(`/proc/${pid}/task/${name}`))[0]!);
  }
  return states;
}

/**
 * Returns an ID for each uninterruptible sleep among the threads of a process. It includes the thread's number of
 * context switches, so it changes whenever the thread wakes up (proc_pid_status(5)).
 */
export async function diskWaits(pid: number, signal: AbortSignal): Promise<string[]> {
  const waits: string[] = [];
  for (const { name } of await Array.fromAsync(Deno.readDir(`/proc/${pid}/task`)).catch(() => [])) {
    signal.throwIfAborted();
    const status = await Deno.readTextFile(`/proc/${pid}/task/${name}/status`).catch(() => "");
    const [, switches] = /^State:\s+D[^]*^voluntary_ctxt_switches:\s+(\d+)/m.exec(status) ?? [];
    if (switches !== undefined) waits.push(`${name}:${switches}`);
  }
  return waits;
}

/** Returns whether more than twice as many threads want to run as there are processors (proc_loadavg(5)). */
export async function isSaturated(): Promise<boolean> {
  const [, runnable] = / (\d+)\//.exec(await Deno.readTextFile("/proc/loadavg").catch(() => "")) ?? [];
  // The thread that reads the number is among them.
  return Number(runnable) - 1 > 2 * navigator.hardwareConcurrency;
}
