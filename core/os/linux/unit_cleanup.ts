/**
 * Decides whether the `ExecStopPost=` command of a unit that self-fencing has killed may run, as it would after a
 * crash. It may remove a lock or an address. To let it run, `unit_fence.ts` thaws the unit's cgroup right after the
 * kill.
 *
 * This can't revive the service. All of its processes have been sent SIGKILL, and its bar (the flag that blocks starts,
 * `unit_bar.ts`) is set. No start has slipped past the bar, because the unit still has the invocation id with which it
 * was seen active. The decision can't wait for a query to systemd: since version 255, systemd itself blocks until a
 * command that it starts in a frozen cgroup is killed.
 *
 * Another server may be active by then, and Baton can't know which files the command changes. So it does not run where
 * a shared file system is mounted, in a group whose storage allows a second writer, or with `lateCleanup: false`
 * (`group_fences.ts`).
 *
 * @module
 */
import { unlessGone } from "./freezer.ts";
import { isShared, parseMounts } from "./mount_table.ts";
import { isBarred } from "./unit_bar.ts";
import { invocationLinkOf } from "./unit_family.ts";
import type { Target } from "./unit_reach.ts";

/** After this time, the commands are killed. */
export const UNIT_CLEANUP_TIMEOUT_MS = 10_000;
/** Container managers and desktops mount these on many machines. */
const PRIVATE_FUSE = /^fuse\.(?:lxcfs|portal|gvfsd-fuse|snapfuse)$/;

/** Returns those of the killed units that may clean up. It reads only kernel memory. */
export function mayCleanUp(killed: readonly Target[]): Target[] {
  const units = killed.filter((unit) =>
    unit.ExecStopPost !== "" && isBarred(unit) && unit.ActiveState === "active" &&
    unlessGone(() => Deno.readLinkSync(invocationLinkOf(unit))) === unit.InvocationID
  );
  if (units.length === 0) return [];
  const mounts = parseMounts(Deno.readTextFileSync("/proc/self/mountinfo"));
  return mounts.some((mount) => isShared(mount) && !mount.readOnly && !PRIVATE_FUSE.test(mount.fsType)) ? [] : units;
}
