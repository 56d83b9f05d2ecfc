/**
 * Gives the agent priority over other processes. Renewing a lease takes little time, but can't wait. On a machine with
 * more work than processors, an ordinary process can wait for its turn much longer than a lease lasts.
 *
 * Programs that the agent starts for a group get ordinary priority: a service is not more urgent because Baton has
 * started it. Only the helpers that stop groups without the agent (the dead man's switch and the supervisor) and their
 * stop commands keep the agent's priority.
 *
 * Linux may share the processors between sessions first, and only then between the processes of each (`sched(7)`, "The
 * autogroup feature"). The priority of a process then counts within its session alone, so the session is raised too.
 *
 * The agent is also exempt from the OOM killer: its death stops every group, and frees little memory. It sets that
 * itself, so it holds under any unit. Its programs get the score that the agent was started with (`session.ts`).
 *
 * @module
 */
import os from "node:os";

/** The `oom_score_adj` of a process that the kernel never kills. */
const OOM_EXEMPT = "-1000";
const OWN_OOM_SCORE = "/proc/self/oom_score_adj";

let isRaised = false;
let sharedPriority: number | undefined;
let inheritedOomScore: string | undefined;

/**
 * Exempts this process from the OOM killer, if it may (that takes root on Linux). Its programs get the score `ordinary`,
 * or else the one that it had.
 */
export function protectFromOomKiller(ordinary?: string): void {
  if (Deno.build.os !== "linux") return;
  try {
    const before = Deno.readTextFileSync(OWN_OOM_SCORE).trim();
    Deno.writeTextFileSync(OWN_OOM_SCORE, OOM_EXEMPT, { create: false });
    inheritedOomScore ??= ordinary ?? before;
  } catch {
    // The kernel then chooses by size.
  }
}

/** Returns the `oom_score_adj` that a child has to take; undefined if it inherits the right one. */
export function ordinaryOomScore(): string | undefined {
  return inheritedOomScore;
}

/** Raises the priority of this process. Returns false if it lacks the permission (root). */
export function raisePriority(): boolean {
  isRaised = trySetPriority(0, os.constants.priority.PRIORITY_HIGH);
  // This thread waits for the runtime's helper threads, such as those of the garbage collector.
  for (const thread of isRaised ? threads() : []) trySetPriority(thread, os.constants.priority.PRIORITY_HIGH);
  // A session that the agent does not lead belongs to a user's terminal.
  if (leadsSession()) raiseSessionPriority(Deno.pid);
  return isRaised;
}

/** Gives the session of `pid` the agent's priority, if that has been raised. Never throws. */
export function raiseSessionPriority(pid: number): void {
  if (!isRaised || Deno.build.os !== "linux") return;
  try {
    Deno.writeTextFileSync(`/proc/${pid}/autogroup`, String(os.constants.priority.PRIORITY_HIGH), { create: false });
  } catch {
    // The kernel does not group by sessions, or the process has ended.
  }
}

/** Passes the priority that this process has inherited on to its programs, each of which gets a session of its own. */
export function sharePriority(): void {
  const priority = os.getPriority(0);
  if (priority < os.constants.priority.PRIORITY_NORMAL) sharedPriority = priority;
}

/** Returns the nice value that the session of a child has to take; undefined for the ordinary one. */
export function sessionPriority(): number | undefined {
  return sharedPriority;
}

/** Returns the increment for `nice` that gives a child of this thread ordinary priority. */
export function niceToOrdinary(): number {
  return isRaised ? os.constants.priority.PRIORITY_NORMAL - os.getPriority(0) : 0;
}

function leadsSession(): boolean {
  if (Deno.build.os !== "linux") return false;
  try {
    const stat = Deno.readTextFileSync("/proc/self/stat");
    // After the name: state, parent, process group, session.
    return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3]) === Deno.pid;
  } catch {
    return false;
  }
}

/** Returns the threads of this process where each has its own priority. Later ones inherit it. */
function threads(): number[] {
  try {
    return Deno.build.os === "linux" ? [...Deno.readDirSync("/proc/self/task")].map(({ name }) => Number(name)) : [];
  } catch {
    return [];
  }
}

// Thread 0 is the calling thread, which also spawns the programs.
function trySetPriority(thread: number, priority: number): boolean {
  try {
    os.setPriority(thread, priority);
    return true;
  } catch {
    return false;
  }
}
