/**
 * Tracks the processes of a Windows service: its main process and all descendants. Windows stops only the main process,
 * which may be just a wrapper such as `pg_ctl`, not the one that writes data.
 *
 * A process records only its parent's id, which may be reused. So a handle to each tracked process is kept open, which
 * reserves the id until its children have been found. The dead man's switch and the next agent read the tracked
 * processes, with their creation times, from the registry.
 *
 * @module
 */
import { kernel32 } from "../../win32/kernel32.ts";
import { fromWide, type Handle } from "../../win32/library.ts";
import { readValue, writeValue } from "../../win32/registry.ts";
import { creationTimeOf, hasEnded, PROCESS_ACCESS, processParents } from "./processes.ts";

/** The key in the registry that has a value for each service. */
export const PROCESSES_KEY = "SOFTWARE\\Baton\\Services";
/**
 * The maximum number of processes stored in the registry. The oldest are stored, because the others descend from them.
 */
const MAX_STORED = 64;

interface HeldProcess {
  handle: Handle;
  createdAt: bigint;
}

/** The processes that were alive at the last scan, by service and process id. */
const held = new Map<string, Map<number, HeldProcess>>();

/** Returns the live processes of a service. `own` is its main process, if that is known for certain. */
export async function serviceProcesses(service: string, own?: number): Promise<number[]> {
  const name = service.toLowerCase();
  const stored = fromWide(await readValue(PROCESSES_KEY, name) ?? new Uint8Array());
  const processes = held.get(name) ?? new Map<number, HeldProcess>();
  held.set(name, processes);
  const add = (pid: number, isExpected: (createdAt: bigint) => boolean) => {
    const handle = processes.has(pid) || pid === Deno.pid ? 0n : kernel32().OpenProcess(PROCESS_ACCESS.query, 0, pid);
    if (handle === 0n) return;
    const createdAt = creationTimeOf(handle);
    if (isExpected(createdAt)) processes.set(pid, { handle, createdAt });
    else kernel32().CloseHandle(handle);
  };
  if (own !== undefined) add(own, () => true);
  for (const [, pid, createdAt] of stored.matchAll(/(\d+):(\d+)/g)) {
    add(Number(pid), (real) => real === BigInt(createdAt!));
  }
  // A process that exits after this line may have a child that the snapshot lacks, so it is kept until the next scan.
  const ended = [...processes].filter(([, { handle }]) => hasEnded(handle));
  const parents = processes.size === 0 ? [] : await processParents();
  for (const [parent, { createdAt }] of processes) {
    for (const [pid, of] of parents) if (of === parent) add(pid, (real) => real >= createdAt);
  }
  for (const [pid, member] of ended) {
    if (processes.get(pid) !== member) continue;
    processes.delete(pid);
    kernel32().CloseHandle(member.handle);
  }
  const pids = [...processes.keys()];
  const serialized = [...processes].sort(([, a], [, b]) => Number(a.createdAt - b.createdAt)).slice(0, MAX_STORED)
    .map(([pid, { createdAt }]) => `${pid}:${createdAt}`).join(" ");
  // An account that may not write this may not control services either.
  if (serialized !== stored) await writeValue(PROCESSES_KEY, name, serialized);
  return pids;
}
