/**
 * Describes what processes are waiting for, from proc_pid_stat(5) and proc_pid_wchan(5).
 *
 * @module
 */

const STATES: Readonly<Record<string, string>> = {
  R: "running",
  S: "sleeping",
  D: "in uninterruptible sleep",
  T: "stopped",
  t: "stopped by a debugger",
  Z: "exited",
};
/** Limits on the threads read for each process, the kinds of processes shown, and the IDs shown for each kind. */
const [MAX_THREADS, MAX_KINDS, MAX_IDS] = [256, 12, 3];

/**
 * Returns the name, state and wait channel of each process, with equal ones combined. When `signal` aborts, it returns
 * what it has read so far.
 */
export async function describeWaits(pids: readonly number[], signal: AbortSignal): Promise<string> {
  const found: { pid: number; name: string; waits: string }[] = [];
  for (const pid of pids) {
    if (signal.aborted) break;
    const [name, waits] = [await read(`/proc/${pid}/comm`), await waitsOf(pid, signal)];
    // A process chooses its own name, which ends up on a terminal.
    if (waits) found.push({ pid, name: name.replace(/\p{Cc}/gu, "?"), waits });
  }
  const kinds = [...Map.groupBy(found, ({ name, waits }) => `${name} ${waits}`).values()].map((same) =>
    `${same[0]!.name} (${firstOf(same.map(({ pid }) => pid), MAX_IDS, ", ")}) ${same[0]!.waits}`
  );
  return firstOf(kinds, MAX_KINDS, "; ");
}

async function waitsOf(pid: number, signal: AbortSignal): Promise<string> {
  const threads = await Array.fromAsync(Deno.readDir(`/proc/${pid}/task`)).catch(() => []);
  const counts = new Map<string, number>();
  for (const { name } of threads.slice(0, MAX_THREADS)) {
    if (signal.aborted) break;
    const stat = await read(`/proc/${pid}/task/${name}/stat`), channel = await read(`/proc/${pid}/task/${name}/wchan`);
    const state = stat[stat.lastIndexOf(")") + 2];
    if (state === undefined) continue;
    const wait = `${STATES[state] ?? `in state ${state}`}${channel === "" || channel === "0" ? "" : ` at ${channel}`}`;
    counts.set(wait, (counts.get(wait) ?? 0) + 1);
  }
  return [...counts].map(([wait, count]) => count > 1 ? `${wait} (${count} threads)` : wait).join(", ");
}

function read(path: string): Promise<string> {
  return Deno.readTextFile(path).then((text) => text.trim(), () => "");
}

function firstOf(items: readonly (string | number)[], count: number, separator: string): string {
  return `${items.slice(0, count).join(separator)}${items.length > count ? ` and ${items.length - count} more` : ""}`;
}
