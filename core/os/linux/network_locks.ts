/**
 * Finds file locks that other servers can see. The kernel keeps renewing them for a paused process, so they would block
 * a takeover. Only /proc is read: the file system itself may be unreachable.
 *
 * @module
 */
import { entryNames } from "../machine_files.ts";
import { ignoreGone } from "./freezer.ts";
import { isShared, parseMounts } from "./mount_table.ts";

/** Returns the mount point of a network file system on which a process of one unit holds a lock, if there is one. */
export async function networkLockOf(pids: readonly number[]): Promise<string | undefined> {
  if (pids.length === 0) return undefined;
  // A unit may have mounts of its own.
  const mounts = parseMounts(await mountTableOf(pids) + await read("self/mountinfo"));
  const shared = new Map(mounts.filter(isShared).map(({ number, path }) => [number, path]));
  if (shared.size === 0) return undefined;
  const locksIn = (text: string) =>
    [...text.matchAll(/ (-?\d+) ([\da-f]+):([\da-f]+):\d+ /g)].flatMap(([, pid, major, minor]) => {
      const path = shared.get(`${parseInt(major!, 16)}:${parseInt(minor!, 16)}`);
      return path === undefined ? [] : [{ pid: Number(pid), path }];
    });
  const locks = locksIn(await read("locks"));
  const own = locks.find(({ pid }) => pids.includes(pid));
  if (own !== undefined || locks.length === 0) return own?.path;
  // An open file description lock (OFD, flock) lists no process, or one that has since passed the descriptor on.
  for (const pid of pids) {
    for (const fd of await entryNames(`/proc/${pid}/fdinfo`)) {
      const [lock] = locksIn(await read(`${pid}/fdinfo/${fd}`));
      if (lock !== undefined) return lock.path;
    }
  }
  return undefined;
}

/** Returns the mount table of the first process that has one. For an exiting process, the kernel returns EINVAL. */
async function mountTableOf(pids: readonly number[]): Promise<string> {
  for (const pid of pids) {
    const table = await read(`${pid}/mountinfo`).catch((error: Error) => {
      if (!/\(os error 22\)/.test(error.message)) throw error;
    });
    if (table) return table;
  }
  return "";
}

async function read(path: string): Promise<string> {
  return await Deno.readTextFile(`/proc/${path}`).catch(ignoreGone) ?? "";
}
