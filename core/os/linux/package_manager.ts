/**
 * Finds a running package manager by the lock on its database. It never takes the lock, which could make an upgrade
 * fail.
 *
 * @module
 */
import { entryNames } from "../machine_files.ts";

/** The lock files. Apt holds the first one across all of its calls of dpkg; dnf, yum and zypper hold that of rpm. */
export const PACKAGE_LOCKS: readonly string[] = [
  "/var/lib/dpkg/lock-frontend",
  "/var/lib/dpkg/lock",
  "/var/lib/rpm/.rpm.lock",
  "/usr/lib/sysimage/rpm/.rpm.lock",
];

/** A process that holds one of the locks. */
export interface PackageManager {
  pid: number;
  program: string;
}

/** Returns the package manager that runs now; undefined if there is none, or if /proc does not show it. */
export async function runningPackageManager(paths = PACKAGE_LOCKS): Promise<PackageManager | undefined> {
  const locks = [...(await read("locks")).matchAll(/^\d+: POSIX +\w+ +WRITE +(\d+) ([\da-f]+):([\da-f]+):(\d+) /gm)];
  if (locks.length === 0) return undefined;
  for (const path of paths) {
    const file = await Deno.stat(path).catch(() => undefined);
    for (const [, pid, major, minor, inode] of locks) {
      if (file?.ino !== Number(inode)) continue;
      // On btrfs and overlayfs, stat reports another device than /proc/locks.
      if (file.dev !== deviceOf(parseInt(major!, 16), parseInt(minor!, 16)) && !await hasOpen(pid!, path)) continue;
      return { pid: Number(pid), program: (await read(`${pid}/comm`)).trim() || "a package manager" };
    }
  }
  return undefined;
}

/** As makedev(3). */
function deviceOf(major: number, minor: number): number {
  return (minor >> 8) * 2 ** 20 + (major << 8) + (minor & 0xff);
}

async function hasOpen(pid: string, path: string): Promise<boolean> {
  const real = await Deno.realPath(path).catch(() => path);
  for (const fd of await entryNames(`/proc/${pid}/fd`).catch(() => [])) {
    if (await Deno.readLink(`/proc/${pid}/fd/${fd}`).catch(() => "") === real) return true;
  }
  return false;
}

function read(path: string): Promise<string> {
  return Deno.readTextFile(`/proc/${path}`).catch(() => "");
}
