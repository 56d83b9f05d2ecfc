/**
 * Decides whether a DRBD mirror may stay primary and mounted on a server that has lost its lease.
 *
 * ## Why a synchronous mirror admits only one writer
 *
 * Server A is primary under epoch e, and B wins a later epoch. A's kernel may still issue writes.
 *
 * 1. B won, so its replica is current (`core/cluster/replicas/replicas.ts`): A has no permission to write without it. A
 *    replica counts as current only while the kernel runs protocol C (`bring_up.ts`), so A completes a write only when
 *    B has it.
 * 2. DRBD promotes no replica that is connected to a primary (`allow-two-primaries no`). B drops the connection first,
 *    which needs nothing from A (`promote.ts`). So an A that has paused its group does not delay B, and B has every
 *    completed write.
 * 3. Without the connection, A suspends all writes (`fencing resource-and-stonith`). Only four things could end that:
 *    - A majority records under e that B's replica is outdated. But every majority has a voter that has moved on to B's
 *      epoch.
 *    - The replicas meet. DRBD refuses to connect them while A is primary and B is, or has been since. But DRBD 9 also
 *      learns from that attempt that A is outdated, and may then end the suspension, which completes the writes that
 *      are already on A's disk. It does so only with `on-no-data-accessible io-error` or with
 *      `on-suspended-primary-outdated force-secondary` (`apply_local_state_change` in `drbd_receiver.c`), and
 *      `resource_file.ts` rules out both.
 *    - A's disk fails, and with it goes the fencing policy. But `on-no-data-accessible suspend-io` holds the writes
 *      until A gives up.
 *    - A gives up (`linux/demote.ts`). It kills the users of the file system, detaches its disk, and only then resumes.
 *      Every suspended write fails. DRBD before 9.1.7 does complete those that had reached A's disk, but their
 *      processes are dead. On those versions, the proof does not cover a writer inside the kernel, such as `nfsd`.
 *
 * So no process on A sees a write succeed that B lacks.
 *
 * DRBD starts a new data generation when suspended writes resume to a disk, which they never do on A. DRBD 9 also
 * starts one at the first request after a standby has rejoined, so `linux/handler.ts` makes that request at once. A's
 * replica thus stays an ancestor of B's, and is resynchronized without a split brain.
 *
 * The proof does not cover three cases, which need a confirmed stop. An asynchronous mirror suspends no writes. WinDRBD
 * is untested. The kernel may export a raw device, for example by iSCSI, and pausing processes does not stop that.
 *
 * @module
 */
import { isForWindows, isRaw, type MirrorDiskOptions } from "./options.ts";

/** Returns whether the proof applies to a mirror. */
export function excludesSecondWriter(options: MirrorDiskOptions): boolean {
  return options.mode === "sync" && !isForWindows(options) && !isRaw(options);
}
