/**
 * Lets the `ExecStopPost=` of killed units run, as it would after a crash. It may remove a lock or an address.
 *
 * A kill leaves a unit's cgroup frozen, so systemd's next command waits there. Thawing that cgroup can't revive the
 * service: all of its processes have been sent SIGKILL, its start is barred, and a unit that was still starting stays
 * frozen. This happens only during the stop that follows the fence, so it can't delay the fence.
 *
 * Another server may be active by then, and Baton can't know which files the command changes. So it does not run where
 * a shared file system is mounted, or in a group with storage (`group_fences.ts`).
 *
 * @module
 */
import { later } from "../../base/callbacks.ts";
import * as freezer from "./freezer.ts";
import { isShared, parseMounts } from "./mount_table.ts";
import { keepKilling, tryEach } from "./unit_fence.ts";
import type { Target } from "./unit_reach.ts";

/** After this time, the commands are killed. */
const CLEANUP_MS = 10_000;

/** Returns those of the killed units that may clean up. */
export async function mayCleanUp(killed: readonly Target[]): Promise<Target[]> {
  const units = killed.filter(({ ActiveState }) => ActiveState !== "activating");
  if (units.length === 0) return [];
  const mounts = parseMounts(await Deno.readTextFile("/proc/self/mountinfo"));
  return mounts.some((mount) => isShared(mount) && !mount.readOnly && !isPrivateFuse(mount.fsType)) ? [] : units;
}

/** Container managers and desktops mount these on many machines. */
function isPrivateFuse(fsType: string): boolean {
  return /^fuse\.(?:lxcfs|portal|gvfsd-fuse|snapfuse)$/.test(fsType);
}

/** Thaws killed units, and kills them again if they take too long. Disposing of the result ends that watch. */
export function cleanUp(units: readonly Target[]): Disposable {
  for (const { cgroup } of units) freezer.thaw(cgroup);
  let killing: Disposable | undefined;
  const timer = later("the end of a unit's clean-up", CLEANUP_MS, () => {
    tryEach(units, ({ cgroup }) => freezer.kill(cgroup));
    killing = keepKilling(units);
  });
  return {
    [Symbol.dispose]() {
      clearTimeout(timer);
      killing?.[Symbol.dispose]();
    },
  };
}
