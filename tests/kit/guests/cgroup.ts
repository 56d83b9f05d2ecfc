/**
 * The cgroups that hold containers. Killing one ends all processes of its containers at once.
 *
 * @module
 */
import { happensWithin } from "../wait.ts";

/** The variable with the cgroup below which a process may start containers. */
export const CGROUP = "BATON_LAB_CGROUP";

const KILL_MS = 60_000;

/**
 * Creates a cgroup and returns its path, or undefined if this machine has no cgroup v2. The path leads through this
 * process, because `ip netns exec` hides the mount from its child.
 */
export async function makeCgroup(name: string): Promise<string | undefined> {
  const mount = /^\S+ (\S+) cgroup2 rw/m.exec(await Deno.readTextFile("/proc/self/mounts"))?.[1];
  if (mount === undefined) return undefined;
  await Deno.mkdir(`${mount}/${name}`);
  return `/proc/${Deno.pid}/root${mount}/${name}`;
}

/** Kills all processes in and below a cgroup, and removes it. */
export async function removeCgroup(path: string): Promise<void> {
  await Deno.writeTextFile(`${path}/cgroup.kill`, "1");
  const isEmpty = async () => (await Deno.readTextFile(`${path}/cgroup.events`)).includes("populated 0");
  if (!await happensWithin(KILL_MS, isEmpty)) throw new Error(`processes in ${path} have survived SIGKILL`);
  await removeEmpty(path);
}

async function removeEmpty(path: string): Promise<void> {
  for (const { name, isDirectory } of await Array.fromAsync(Deno.readDir(path))) {
    if (isDirectory) await removeEmpty(`${path}/${name}`);
  }
  await Deno.remove(path);
}
