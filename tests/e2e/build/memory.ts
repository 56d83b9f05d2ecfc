/** Memory of a process, in megabytes (10^6 bytes). */
export interface Memory {
  /** Resident. */
  rssMb: number;
  /** Proportional set size: resident, with shared pages divided among the processes that share them. */
  pssMb: number;
  /** Not backed by a file: heap and stacks. */
  anonymousMb: number;
}

/** Reads the current memory use of a process from the kernel. */
export async function memoryOf(pid: number): Promise<Memory> {
  const text = await Deno.readTextFile(`/proc/${pid}/smaps_rollup`);
  const mb = (name: string) => Number(new RegExp(`^${name}: +(\\d+) kB`, "m").exec(text)?.[1]) * 1_024 / 1e6;
  return { rssMb: mb("Rss"), pssMb: mb("Pss"), anonymousMb: mb("Anonymous") };
}

/** Formats the figures as one line. */
export function describeMemory({ rssMb, pssMb, anonymousMb }: Memory): string {
  return `RSS ${rssMb.toFixed(0)} MB, PSS ${pssMb.toFixed(0)} MB, anonymous ${anonymousMb.toFixed(0)} MB`;
}
