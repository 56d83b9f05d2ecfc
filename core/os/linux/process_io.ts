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

/** Returns undefined if the process has ended, or the kernel does not tell. */
export async function ioOf(pid: number): Promise<ProcessIo | undefined> {
  const text = await Deno.readTextFile(`/proc/${pid}/io`).catch(() => undefined);
  if (text === undefined) return undefined;
  const field = (name: string): number => Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(text)?.[1] ?? 0);
  return { diskBytes: field("read_bytes") + field("write_bytes"), readBytes: field("rchar") };
}

/** Returns whether a thread of the process is in uninterruptible sleep, as it is while it waits for a disk. */
export async function isBlocked(pid: number, signal: AbortSignal): Promise<boolean> {
  for (const { name } of await Array.fromAsync(Deno.readDir(`/proc/${pid}/task`)).catch(() => [])) {
    signal.throwIfAborted();
    const stat = await Deno.readTextFile(`/proc/${pid}/task/${name}/stat`).catch(() => "");
    if (stat[stat.lastIndexOf(")") + 2] === "D") return true;
  }
  return false;
}
