/**
 * Finds the processes of a group, or of one of its resources, by their *mark*: a string that identifies the group or
 * resource. The mark names a cgroup (`linux/cgroups.ts`), and is also in the environment of every program that the
 * agent starts for it. The environment identifies processes outside the cgroup: those of an agent without root or
 * cgroups, those of earlier releases, and those that were moved out.
 *
 * A process belongs to a mark in four cases: it is in the cgroup; its environment has the mark; it shares a session
 * with such a process (and the session leader is marked too, or gone); or it descends from a process that belongs. Two
 * kinds escape: processes outside the cgroup that have cleared their environment and also left their session and their
 * parents, and processes that others start (a service manager, a container engine, cron). An agent that may not read a
 * process's environment does not see that process either.
 *
 * The login sessions that the programs open count as part of the cgroup (`linux/logins.ts`).
 *
 * On Windows the mark names a job object instead (`windows/jobs.ts`).
 *
 * @module
 */
import { join } from "node:path";
import { delay } from "../base/deadline.ts";
import { sharedRead } from "../base/shared_read.ts";
import {
  cgroupOf,
  type Cgroups,
  daemonsInCgroup,
  inCgroup,
  killCgroup,
  killIfPaused,
  logins,
  removeEmptyCgroups,
} from "./linux/cgroups.ts";
import { LOGIN_PREFIX, LOGIN_VARIABLE } from "./linux/logins.ts";
import { tagOf } from "./linux/process_tags.ts";
import { SWITCH_NAME } from "./switch_lines.ts";
import { inJob, killJob } from "./windows/jobs.ts";

/** The environment variable with the mark. */
export const MARK_VARIABLE = "BATON_MARK";
/** The environment variable with the name of the resource. */
export const RESOURCE_VARIABLE = "BATON_RESOURCE";

/**
 * Stands for the resource of a program that names none, on Windows. That sets it apart from the processes that Baton
 * 0.4.0 has started, which are only in their group's job object and may belong to any resource.
 */
export const NO_RESOURCE = "-";

/** Returns the mark of one resource of the group with `mark`. */
export function resourceMark(mark: string, resource: string): string {
  return `${mark}${resource}`;
}

/** Returns the mark of the group from a {@linkcode resourceMark}. */
export function groupMarkOf(mark: string): string {
  return mark.slice(0, mark.lastIndexOf(":") + 1);
}

/** Returns the cgroup in which a program with these variables starts; undefined if it has none. */
export function cgroupFor(env: Readonly<Record<string, string>> = {}): string | undefined {
  const { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: resource } = env;
  return mark && resource ? cgroupOf(resourceMark(mark, resource)) : undefined;
}

/** Returns the marks of the job objects in which a program with these variables starts, the outer one first. */
export function jobMarksFor(env: Readonly<Record<string, string>>): string[] {
  const { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: resource } = env;
  return mark ? [mark, resourceMark(mark, resource || NO_RESOURCE)] : [];
}

/** Returns the variable that labels the login sessions of a program with these variables, if it has a cgroup. */
export function loginLabel(env: Readonly<Record<string, string>> = {}): Record<string, string> {
  if (cgroupFor(env) === undefined) return {};
  return { [LOGIN_VARIABLE]: LOGIN_PREFIX + resourceMark(env[MARK_VARIABLE]!, env[RESOURCE_VARIABLE]!) };
}

/** Returns the tag (`linux/process_tags.ts`) of a program with these variables, if it has a cgroup. */
export function tagFor(env: Readonly<Record<string, string>> = {}): number | undefined {
  const label = loginLabel(env)[LOGIN_VARIABLE];
  return label === undefined ? undefined : tagOf(label.slice(LOGIN_PREFIX.length));
}

/** The number of concurrent reads. Each occupies a thread that has the agent's priority. */
const READ_CONCURRENCY = 8;
/** Rounds of killing; a process may have started a child meanwhile. */
const MAX_ROUNDS = 100;
/** The delay between two rounds. */
const ROUND_DELAY_MS = 5;
/** How often an environment is read while its process is in `execve`. */
const MAX_ENVIRON_READS = 20;
/** PF_KTHREAD among the flags of a process. */
const KERNEL_THREAD = 0x20_0000;

/** A process as /proc shows it. */
export interface ProcessRow {
  pid: number;
  name: string;
  parent: number;
  session: number;
  marked: boolean;
}

/** Returns those of `rows` that belong to the mark, without `spared`. */
export function belonging(rows: readonly ProcessRow[], spared: number): ProcessRow[] {
  const byPid = new Map(rows.map((row) => [row.pid, row]));
  const found = new Set(rows.filter(({ marked, pid }) => marked && pid !== spared).map(({ pid }) => pid));
  // The dead man's switch of an earlier release runs its stop commands in its own session, and must outlive them.
  const switches = new Set(rows.filter(({ name }) => name === SWITCH_NAME).map(({ session }) => session));
  const sessions = new Set(
    rows.filter(({ pid }) => found.has(pid)).map(({ session }) => session)
      .filter((leader) => leader > 0 && !switches.has(leader) && (byPid.get(leader)?.marked ?? true)),
  );
  for (let size = -1; size !== found.size;) {
    size = found.size;
    for (const { pid, parent, session } of rows) {
      if (pid > 1 && pid !== spared && (found.has(parent) || sessions.has(session))) found.add(pid);
    }
  }
  return rows.filter(({ pid }) => found.has(pid));
}

/**
 * Kills all processes that belong to `mark` and waits until they are gone. When `signal` aborts first, returns the rest
 * as `NAME (process PID)`: each has been sent SIGKILL, but has not exited yet.
 */
export async function killMarked(mark: string, signal: AbortSignal, proc = "/proc"): Promise<string[]> {
  if (Deno.build.os === "windows") return await killJob(mark, signal);
  let left: ProcessRow[] = [];
  for (let round = 0; round < MAX_ROUNDS; round++) {
    left = belonging(await processes(mark, proc), Deno.pid);
    for (const { pid } of left) kill(pid);
    if (left.length === 0 || signal.aborted) break;
    try {
      await delay(ROUND_DELAY_MS, signal);
    } catch {
      // Scan once more, to report what is left.
    }
  }
  return left.map(describeProcess);
}

/**
 * Sends SIGKILL to all processes that belong to `mark` on Linux, without waiting for their exit. Returns whether it has
 * reached all of them. It kills nothing once `signal` has aborted.
 */
export async function signalMarked(mark: string, signal: AbortSignal): Promise<boolean> {
  for (let round = 0, signalled = new Set<number>(); round < MAX_ROUNDS; round++) {
    const found = belonging(await processes(mark, "/proc"), Deno.pid).filter(({ pid }) => !signalled.has(pid));
    signal.throwIfAborted();
    if (found.length === 0) return true;
    for (const { pid } of found) if (kill(pid)) signalled.add(pid);
  }
  return false;
}

/** Kills all processes of a session on Linux, whatever their process groups are. Never throws. */
export async function killSession(leader: number): Promise<void> {
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const left = (await processes("", "/proc").catch(() => [])).filter(({ session }) => session === leader);
    if (left.length === 0) return;
    for (const { pid } of left) kill(pid);
    await delay(ROUND_DELAY_MS, new AbortController().signal);
  }
}

/** Returns the processes that belong to `mark`, each as `NAME (process PID)`. */
export async function marked(mark: string, signal: AbortSignal, proc = "/proc"): Promise<string[]> {
  signal.throwIfAborted();
  if (Deno.build.os === "windows") return inJob(mark);
  return belonging(await processes(mark, proc), Deno.pid).map(describeProcess);
}

/** Returns the id of a process that {@linkcode marked} has listed. */
export function pidOf(listed: string): number {
  return Number(/(\d+)\)?$/.exec(listed)?.[1]);
}

/** Process tracking for single resources on Linux. */
export const CGROUPS: Cgroups = {
  async members(mark) {
    const rows = belonging(await processes(mark, "/proc"), Deno.pid);
    const all = rows.map(describeProcess);
    if (cgroupOf(mark) === undefined) return { all, outside: undefined };
    const inside = inCgroup(mark);
    const missing = rows.filter(({ pid }) => !inside.includes(pid));
    // A process that has exited in the meantime is missing from the cgroup too, so check that it still exists.
    const outside = await Promise.all(missing.map(({ pid }) => row(pid, "/proc")));
    return { all, outside: missing.filter((_, at) => outside[at]).map(describeProcess) };
  },
  daemons: daemonsInCgroup,
  kill: killCgroup,
  async terminate(mark) {
    for (const { pid } of belonging(await processes(mark, "/proc"), Deno.pid)) {
      kill(pid, "SIGTERM");
      kill(pid, "SIGCONT");
    }
  },
  wake(mark) {
    killIfPaused(mark);
    for (const pid of inCgroup(mark)) kill(pid, "SIGCONT");
  },
  logins: () => Promise.resolve(logins()),
  removeEmpty: removeEmptyCgroups,
};

function describeProcess({ name, pid }: ProcessRow): string {
  return `${name} (process ${pid})`;
}

/** A process with the marks in its environment. */
type Row = Omit<ProcessRow, "marked"> & { marks: string[] };

const readProcShared = sharedRead(() => readAll("/proc"));
const NEVER = new AbortController().signal;

async function processes(mark: string, proc: string): Promise<ProcessRow[]> {
  const rows = await (proc === "/proc" ? readProcShared(NEVER) : readAll(proc));
  // The cgroup is read last, to catch the child of a daemon that forked and exited during the scan of /proc.
  const inside = new Set(inCgroup(mark));
  const known = new Set(rows.map(({ pid }) => pid));
  const newlyFound = [...inside].filter((pid) => !known.has(pid)).map(async (pid) =>
    await row(pid, proc) ?? { pid, name: "a program", parent: 0, session: 0, marks: [] }
  );
  const all: Row[] = [...rows, ...await Promise.all(newlyFound)];
  return all.map(({ marks, ...row }) => ({ ...row, marked: inside.has(row.pid) || marks.includes(mark) }));
}

async function readAll(proc: string): Promise<Row[]> {
  const pids: number[] = [];
  for await (const { name } of Deno.readDir(proc)) if (/^\d+$/.test(name)) pids.push(Number(name));
  const rows: (Row | undefined)[] = [];
  for (let from = 0; from < pids.length; from += READ_CONCURRENCY) {
    rows.push(...await Promise.all(pids.slice(from, from + READ_CONCURRENCY).map((pid) => row(pid, proc))));
  }
  return rows.filter((each) => each !== undefined);
}

async function row(pid: number, proc: string): Promise<Row | undefined> {
  try {
    const stat = await Deno.readTextFile(join(proc, String(pid), "stat"));
    // The name is in brackets and may itself contain brackets and spaces.
    const open = stat.indexOf("(");
    const close = stat.lastIndexOf(")");
    const [state = "", parent, , session, , , flags] = stat.slice(close + 2).split(" ");
    // A zombie does not run any more.
    if (state === "Z" || state === "X" || (Number(flags) & KERNEL_THREAD) !== 0) return undefined;
    const name = stat.slice(open + 1, close);
    return { pid, name, parent: Number(parent), session: Number(session), marks: await marksOf(pid, proc) };
  } catch {
    // It has ended meanwhile.
    return undefined;
  }
}

async function marksOf(pid: number, proc: string): Promise<string[]> {
  try {
    const environment = await environmentOf(join(proc, String(pid)));
    const entries = environment.split("\0");
    const values = (name: string) =>
      entries.filter((entry) => entry.startsWith(`${name}=`)).map((entry) => entry.slice(name.length + 1));
    const resources = values(RESOURCE_VARIABLE);
    return values(MARK_VARIABLE).flatMap((mark) => [mark, ...resources.map((name) => resourceMark(mark, name))]);
  } catch {
    return [];
  }
}

/** Retries, because the environment reads as empty during `execve`, which a daemon calls just after its start. */
async function environmentOf(directory: string): Promise<string> {
  for (let attempt = 1;; attempt++) {
    const environment = await Deno.readTextFile(join(directory, "environ"));
    if (environment !== "" || attempt === MAX_ENVIRON_READS) return environment;
    const stat = await Deno.readTextFile(join(directory, "stat"));
    // Fields 3, 26, 50 and 51 of proc_pid_stat(5). The kernel sets `startcode` last.
    const { 0: state, 23: code, 47: from, 48: to } = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    if (state === "Z" || (code !== "0" && from === to)) return "";
    await delay(1, new AbortController().signal);
  }
}

function kill(pid: number, signal: Deno.Signal = "SIGKILL"): boolean {
  try {
    Deno.kill(pid, signal);
    return true;
  } catch {
    // It has ended meanwhile, or belongs to another user.
    return false;
  }
}
