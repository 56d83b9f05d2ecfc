/**
 * Reads the CPU and memory usage of processes from `/proc`.
 *
 * @module
 */
import { sleep } from "../../tests/kit/wait.ts";

/** The usage of one process, or of several together. A megabyte is 1,048,576 bytes. */
export interface Usage {
  /** The processor time since the start, in milliseconds. */
  cpuMs: number;
  residentMb: number;
  /** The part of the resident memory that no other process can share. */
  anonymousMb: number;
  files: number;
  threads: number;
}

/** Returns the total usage of some processes. Throws if one has exited. */
export function usageOf(pids: readonly number[]): Usage {
  const sum = { cpuMs: 0, residentMb: 0, anonymousMb: 0, files: 0, threads: 0 };
  for (const pid of pids) {
    const status = Deno.readTextFileSync(`/proc/${pid}/status`);
    const field = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(status)?.[1]);
    // Fields 14 to 17 of proc_pid_stat(5), in hundredths of a second: including children that have exited.
    const ticks = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ").slice(11, 15);
    sum.cpuMs += 10 * ticks.reduce((all, each) => all + Number(each), 0);
    sum.residentMb += field("VmRSS") / 1_024;
    sum.anonymousMb += field("RssAnon") / 1_024;
    sum.threads += field("Threads");
    sum.files += [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
  }
  return sum;
}

/** Watches processes for `ms`. Returns their final usage, and their share of one core in percent. */
export async function usageDuring(pids: readonly number[], ms: number): Promise<Usage & { cpuPercent: number }> {
  const before = usageOf(pids);
  await sleep(ms);
  const after = usageOf(pids);
  return { ...after, cpuPercent: 100 * (after.cpuMs - before.cpuMs) / ms };
}
