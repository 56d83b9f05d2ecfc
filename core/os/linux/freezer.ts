/**
 * Pauses, resumes and kills a cgroup (version 2) and its descendants, through the kernel's cgroup freezer. A cgroup
 * that does not exist counts as empty.
 *
 * **When a freeze takes effect.** Before the write to `cgroup.freeze` returns, the kernel has set a trap on every
 * thread, and interrupted those that run (`cgroup_freeze_task` in kernel/cgroup/freezer.c). Later children inherit the
 * trap. A SIGKILL is delivered by the same means (`signal_wake_up`), and handled at the same place: on the way back to
 * user mode. A kill cuts some long system calls short and a freeze does not, but neither lets the thread report the
 * result, and neither recalls what it has already written to a cache.
 *
 * So nothing waits for the threads to reach the trap. One that waits for I/O, for memory or for a processor can take any
 * time, and until then `cgroup.events` does not show `frozen 1`.
 *
 * **Why a freeze lasts.** Systemd may thaw a unit's cgroup before it stops, restarts or reloads the unit. A process is
 * frozen while its cgroup or any ancestor is, and stays frozen when it moves between two frozen cgroups. So
 * `moveToFrozenChild` moves the processes into a frozen child that systemd does not know. They still belong to the
 * unit.
 *
 * **Why a kill needs no thaw.** SIGKILL terminates a frozen process without letting it return to user mode.
 *
 * **Why a kill avoids a unit's own `cgroup.kill`.** On kernels with commit b69bb476dee9 but not 8e3599202166, a write
 * to that file also kills every process that is later cloned into the cgroup, which is how systemd 256 starts
 * `ExecStopPost=`. Signals to the listed processes do the same job once the kernel reports `frozen 1`: every thread is
 * in the trap then, so no fork is in progress that the list could miss.
 *
 * @module
 */
import { basename, dirname, join } from "node:path";

/** The name of the child that holds paused processes. */
const PAUSED_CHILD = "baton-paused";
const KILL_POLL_MS = 0.5;
const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));
/** The number of processes moved per turn of the event loop. One turn for each would be slow under load. */
const BATCH = 32;
/** The maximum number of passes over the process list, to which a fork in progress can still add a process. */
const ROUNDS = 4;

/** Requests the freeze. */
export function freeze(cgroup: string): void {
  write(cgroup, "cgroup.freeze", 1);
}

/** Lets later processes of a cgroup run. Those that `moveToFrozenChild` has moved stay frozen. */
export function unfreeze(cgroup: string): void {
  write(cgroup, "cgroup.freeze", 0);
}

/** Returns whether the freeze of this cgroup itself is requested. */
export function isFrozen(cgroup: string): boolean {
  return read(cgroup, "cgroup.freeze").startsWith("1");
}

/** Returns whether `moveToFrozenChild` has left a frozen child in a cgroup. */
export function hasFrozenChild(cgroup: string): boolean {
  return pausedChildren(cgroup).some(isFrozen);
}

/** Returns whether a cgroup or a descendant has a process. */
export function isPopulated(cgroup: string): boolean {
  return read(cgroup, "cgroup.events").includes("populated 1");
}

/** Returns the processes of a cgroup and its descendants. */
export function processesOf(cgroup: string): number[] {
  return tree(cgroup).flatMap((one) => ids(one, "cgroup.procs"));
}

/** Throws if a cgroup whose freeze was requested has been thawed since. */
export function assertFrozen(cgroup: string): void {
  if (!isFrozen(cgroup) && isPopulated(cgroup)) {
    throw new Error(`another program unfroze the cgroup of ${basename(cgroup)}`);
  }
}

/** Moves the processes of a frozen cgroup into frozen children. */
export async function moveToFrozenChild(cgroup: string, signal: AbortSignal): Promise<void> {
  for (const parent of tree(cgroup).filter((one) => basename(one) !== PAUSED_CHILD)) {
    const child = join(parent, PAUSED_CHILD);
    for (let round = 0, pids; round < ROUNDS && (pids = ids(parent, "cgroup.procs")).length > 0; round++) {
      signal.throwIfAborted();
      Deno.mkdirSync(child, { recursive: true });
      freeze(child);
      while (pids.length > 0) {
        // The first move waits for all processors, so it is asynchronous. Those that immediately follow it do not wait.
        const [first, ...rest] = pids.splice(0, BATCH);
        await Deno.writeTextFile(join(child, "cgroup.procs"), String(first), { create: false }).catch(ignoreGone);
        signal.throwIfAborted();
        for (const pid of rest) write(child, "cgroup.procs", pid);
      }
    }
  }
}

/** Undoes `moveToFrozenChild` and `freeze`. All processes resume together, each in its original cgroup. */
export function thaw(cgroup: string): void {
  for (const child of pausedChildren(cgroup)) {
    // First, so that nothing stays frozen: an exiting process can't be moved, and a move by `moveToFrozenChild` may be
    // in flight.
    write(child, "cgroup.freeze", 0);
    for (let round = 0; round < ROUNDS && !tryRemove(child); round++) {
      for (const pid of ids(child, "cgroup.procs")) write(dirname(child), "cgroup.procs", pid);
    }
  }
  unfreeze(cgroup);
}

/**
 * Sends SIGKILL to all processes. The cgroup stays frozen, so that nothing that is started in it later can run.
 *
 * If a command is to run in the cgroup afterwards, `freezeByMs` says until when (`performance.now()`) this may block to
 * wait for the freeze.
 */
export function kill(cgroup: string, freezeByMs?: number): void {
  freeze(cgroup);
  if (killPaused(cgroup) || (freezeByMs !== undefined && killOnceFrozen(cgroup, freezeByMs))) return;
  if (!write(cgroup, "cgroup.kill", 1)) killEach(cgroup);
}

/** Kills a paused cgroup through its child, and returns whether that has reached every process. */
function killPaused(cgroup: string): boolean {
  const child = join(cgroup, PAUSED_CHILD);
  const paused = new Set(ids(child, "cgroup.procs"));
  const others = (): number[] => tree(cgroup).filter((one) => one !== child).flatMap((one) => ids(one, "cgroup.procs"));
  if (paused.size === 0 || others().length > 0 || !write(child, "cgroup.kill", 1)) return false;
  // A thaw by another process may have moved one out meanwhile.
  return !others().some((pid) => paused.has(pid));
}

/** Signals the processes of a cgroup once they are frozen, and returns whether that has reached all of them. */
function killOnceFrozen(cgroup: string, byMs: number): boolean {
  if (tree(cgroup).length !== 1) return false;
  try {
    while (!isReportedFrozen(cgroup)) {
      if (performance.now() >= byMs) return false;
      Atomics.wait(NEVER_NOTIFIED, 0, 0, KILL_POLL_MS);
    }
    const pids = read(cgroup, "cgroup.procs").split("\n").filter(Boolean).map(Number);
    // A process of another PID namespace is listed as 0.
    if (pids.includes(0)) return false;
    // One pass, because a second one could hit the command that systemd starts when the main process has ended.
    for (const pid of pids) unlessGone(() => Deno.kill(pid, "SIGKILL"));
  } catch {
    return false;
  }
  // A thaw by another program would have let a process fork before its signal.
  return isFrozen(cgroup) || !isPopulated(cgroup);
}

/** Reliable only without children: a parent shows this when either its own threads or its children are frozen. */
function isReportedFrozen(cgroup: string): boolean {
  return read(cgroup, "cgroup.events").includes("frozen 1");
}

/** Kills the processes of a frozen cgroup one by one, for kernels without `cgroup.kill` (before 5.14). */
export function killEach(cgroup: string): void {
  for (let round = 0; round < ROUNDS; round++) {
    for (const pid of processesOf(cgroup)) unlessGone(() => Deno.kill(pid, "SIGKILL"));
  }
}

function pausedChildren(cgroup: string): string[] {
  return tree(cgroup).filter((one) => basename(one) === PAUSED_CHILD);
}

function tree(cgroup: string): string[] {
  const children = unlessGone(() => [...Deno.readDirSync(cgroup)])?.filter(({ isDirectory }) => isDirectory);
  return children === undefined ? [] : [cgroup, ...children.flatMap(({ name }) => tree(join(cgroup, name)))];
}

function ids(cgroup: string, file: string): number[] {
  // The processes of a threaded cgroup are listed by its domain.
  if (file === "cgroup.procs" && read(cgroup, "cgroup.type").startsWith("threaded")) return [];
  return read(cgroup, file).split("\n").map(Number).filter((id) => id > 0);
}

function tryRemove(cgroup: string): boolean {
  try {
    unlessGone(() => Deno.removeSync(cgroup));
    return true;
  } catch {
    return false;
  }
}

function read(cgroup: string, file: string): string {
  return unlessGone(() => Deno.readTextFileSync(join(cgroup, file))) ?? "";
}

/** Returns false if the file does not exist. */
function write(cgroup: string, file: string, value: number): boolean {
  return unlessGone(() => (Deno.writeTextFileSync(join(cgroup, file), String(value), { create: false }), true)) ??
    false;
}

/** Returns the result of `work`, or undefined if its file, process or cgroup no longer exists. */
export function unlessGone<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    return ignoreGone(error);
  }
}

/** Rethrows all errors but ENOENT, ESRCH and ENODEV. */
export function ignoreGone(error: unknown): undefined {
  if (error instanceof Deno.errors.NotFound || /os error (?:3|19)\b/.test(String(error))) return undefined;
  throw error;
}
