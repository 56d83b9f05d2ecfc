import { usageOfProcess } from "../os/windows/processes.ts";

/** The resources that a process uses. */
export interface Usage {
  memoryMb: number;
  /** The processor time since its start, in milliseconds. */
  cpuMs: number;
}

/** Clock ticks per second in `/proc`: a constant for Linux user space. */
const TICKS_PER_SECOND = 100;

/** Returns the current usage of a process, or undefined when it has ended or can't be measured. */
export async function usageOf(pid: number, proc = "/proc"): Promise<Usage | undefined> {
  if (Deno.build.os === "windows") return usageOfProcess(pid);
  try {
    // Sequential, so that no second read is left pending when the first fails.
    const status = await Deno.readTextFile(`${proc}/${pid}/status`);
    const stat = await Deno.readTextFile(`${proc}/${pid}/stat`);
    const kb = Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? NaN);
    // The process name is in parentheses and may contain spaces.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const ticks = Number(fields[11]) + Number(fields[12]);
    if (!Number.isFinite(kb) || !Number.isFinite(ticks)) return undefined;
    return { memoryMb: Math.round(kb / 1024), cpuMs: Math.round(ticks * 1_000 / TICKS_PER_SECOND) };
  } catch {
    return undefined;
  }
}
