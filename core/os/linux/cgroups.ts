/**
 * The cgroups (version 2) in which the programs of resources start. A process stays in its cgroup whatever happens to
 * its environment, its session and its parents. Only PAM moves a process out, into a login session (`logins.ts`).
 *
 *     MOUNT/baton-groups/MARK/NAME.resource
 *
 * These cgroups are outside that of the agent's unit, and outlive the agent. The *mark* (`core/os/marked_processes.ts`)
 * identifies a group and its agent, so several agents can share a machine. A program creates its cgroup as it enters
 * it, so an empty one may be removed at any time.
 *
 * @module
 */
import { accessSync, constants, existsSync } from "node:fs";
import { basename, join } from "node:path";
import { thaw } from "./freezer.ts";
import { marksIn, readLogins } from "./logins.ts";

export const GROUPS_CGROUP = "baton-groups";
/** The suffix of a resource's cgroup, which no kernel file has. */
const RESOURCE_SUFFIX = ".resource";

let mounted: string | null | undefined;

/** Returns the mount point of the cgroups; undefined if there is none, or if this process may not change it. */
function mountPoint(): string | undefined {
  if (mounted === undefined) mounted = findMount();
  return mounted ?? undefined;
}

function findMount(): string | null {
  if (Deno.build.os !== "linux") return null;
  const points = attempt(() => Deno.readTextFileSync("/proc/self/mounts"))?.match(/(?<= )\S+(?= cgroup2 )/g) ?? [];
  // A mount may be hidden under another one.
  return points.find((point) => attempt(() => (accessSync(join(point, "cgroup.procs"), constants.W_OK), true))) ?? null;
}

/** Returns the directory of the cgroup for the mark of a group or of a resource; undefined if there can be none. */
export function cgroupOf(mark: string): string | undefined {
  const [, group, resource] = /^:([\w-]+):([^/\n]*)$/.exec(mark) ?? [];
  const mount = mountPoint();
  if (mount === undefined || group === undefined) return undefined;
  return join(mount, GROUPS_CGROUP, group, resource ? `${resource}${RESOURCE_SUFFIX}` : "");
}

/** Returns the cgroups of the login sessions that processes with this mark have opened. */
export function loginsOf(mark: string): string[] {
  const mount = mountPoint();
  if (mount === undefined) return [];
  return readLogins((scope) => processesIn(join(mount, scope)))
    .filter(({ owner = "" }) => marksIn(owner).includes(mark)).map(({ scope }) => join(mount, scope));
}

/** Returns the processes in the cgroup of a mark, in its login sessions, and below them. */
export function inCgroup(mark: string): number[] {
  const cgroup = cgroupOf(mark);
  if (cgroup === undefined) return [];
  // The sessions come last, so that a process that PAM moves meanwhile is not missed.
  return [...processesIn(cgroup), ...loginsOf(mark).flatMap(processesIn)];
}

/**
 * Returns the processes of {@linkcode inCgroup}, each as `NAME (process PID)`, if all of them are in sessions that they
 * have begun themselves, as daemons do. Otherwise returns none.
 */
export function daemonsInCgroup(mark: string): string[] {
  const found = inCgroup(mark).flatMap((pid) => {
    // Fields 2 and 6 of proc_pid_stat(5).
    const [, name, session] = /\((.*)\) \S+ \d+ \d+ (\d+)/s.exec(read(`/proc/${pid}/stat`)) ?? [];
    return name === undefined ? [] : [{ pid, name, session: Number(session) }];
  });
  const pids = new Set(found.map(({ pid }) => pid));
  return found.every(({ session }) => pids.has(session))
    ? found.map(({ name, pid }) => `${name} (process ${pid})`)
    : [];
}

function processesIn(cgroup: string): number[] {
  const listed = read(join(cgroup, "cgroup.procs"));
  const below = childrenOf(cgroup).map(processesIn);
  return [...listed.split("\n").map(Number).filter((pid) => pid > 0), ...below.flat()];
}

/**
 * Sends SIGKILL to all processes in the cgroup of a mark and in its login sessions. Returns false if it can't: there
 * are no cgroups, or no `cgroup.kill` (before Linux 5.14). A cgroup that does not exist has nothing to kill. One that
 * was paused is unfrozen afterwards, because stop commands start in it.
 */
export function killCgroup(mark: string): boolean {
  const cgroup = cgroupOf(mark);
  return cgroup !== undefined && [killAll(cgroup), ...loginsOf(mark).map(killAll)].every(Boolean);
}

function killAll(cgroup: string): boolean {
  try {
    Deno.writeTextFileSync(join(cgroup, "cgroup.kill"), "1", { create: false });
  } catch {
    return !existsSync(cgroup);
  }
  for (const one of [cgroup, ...childrenOf(cgroup)]) if (isPaused(one)) attempt(() => thaw(one));
  return true;
}

/**
 * Kills a resource that an earlier agent has left paused. It must not resume, but its stop command must be able to run.
 */
export function killIfPaused(mark: string): void {
  const cgroup = cgroupOf(mark);
  if (cgroup !== undefined && isPaused(cgroup)) killCgroup(mark);
}

function isPaused(cgroup: string): boolean {
  return read(join(cgroup, "cgroup.freeze")).startsWith("1");
}

/** Removes the cgroups of a mark that are empty. Without a mark: those of all agents of this machine. Never throws. */
export async function removeEmptyCgroups(mark?: string): Promise<void> {
  const mount = mountPoint();
  if (mount === undefined) return;
  const cgroups = mark === undefined ? childrenOf(join(mount, GROUPS_CGROUP)) : [cgroupOf(mark) ?? []].flat();
  for (const cgroup of cgroups) {
    // A service that runs may keep empty cgroups of its own below that of its resource.
    for (const resource of childrenOf(cgroup)) if (!isPopulated(resource)) await remove(resource);
    await Deno.remove(cgroup).catch(() => {});
  }
}

async function remove(cgroup: string): Promise<void> {
  for (const child of childrenOf(cgroup)) await remove(child);
  await Deno.remove(cgroup).catch(() => {});
}

/**
 * Returns the names of the login sessions that have processes, except those that a resource is known to have opened.
 */
export function logins(mount = mountPoint()): string[] {
  if (mount === undefined) return [];
  const scopes = childrenOf(join(mount, "user.slice")).flatMap(childrenOf);
  const names = scopes.filter((scope) => /\/session-\w+\.scope$/.test(scope) && isPopulated(scope));
  const owned = readLogins((scope) => processesIn(join(mount, scope))).filter(({ owner }) => owner !== undefined)
    .map(({ scope }) => basename(scope));
  return names.map((scope) => basename(scope)).filter((name) => !owned.includes(name));
}

function isPopulated(cgroup: string): boolean {
  return read(join(cgroup, "cgroup.events")).includes("populated 1");
}

/** Synchronous, because these files are in kernel memory and can't block. An asynchronous read would cost far more. */
function read(path: string): string {
  return attempt(() => Deno.readTextFileSync(path)) ?? "";
}

function childrenOf(cgroup: string): string[] {
  const entries = attempt(() => [...Deno.readDirSync(cgroup)]) ?? [];
  return entries.filter(({ isDirectory }) => isDirectory).map(({ name }) => join(cgroup, name));
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

// The interface to the cgroups of resources.

/** Tracks the processes of single resources. Without root or cgroup v2, only their environment identifies them. */
export interface Cgroups {
  /** Returns all processes of a mark, and those outside its cgroup (undefined if it can't have a cgroup). */
  members(mark: string): Promise<{ all: string[]; outside: string[] | undefined }>;
  /** Returns the processes in the cgroups of a mark, without a scan, if all of them are daemons. */
  daemons(mark: string): string[];
  /** Sends SIGKILL to the cgroups of a mark, without a scan and without waiting. Returns false if it can't. */
  kill(mark: string): boolean;
  /** Sends SIGTERM and SIGCONT to the processes of a mark. */
  terminate(mark: string): Promise<void>;
  /** Sends SIGCONT to the cgroups of a mark, without a scan. Paused processes are killed. */
  wake(mark: string): void;
  /** Returns the names of the login sessions that have processes and belong to no resource. */
  logins(): Promise<string[]>;
  /** Removes the empty cgroups of a group. Without a mark: all that agents of this machine have left. */
  removeEmpty(mark?: string): Promise<void>;
}
