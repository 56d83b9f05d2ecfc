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
 * 3. Without the connection, A suspends all writes (`fencing resource-and-stonith`). Only three things could end that:
 *    - A majority records under e that B's replica is outdated. But every majority has a voter that has moved on to B's
 *      epoch.
 *    - The replicas reconnect. But DRBD refuses that while A is primary and B is, or has been since.
 *    - A detaches its disk, and the writes fail (`linux/demote.ts`).
 *
 * So A completes no write after B's promotion. DRBD starts a new data generation only when suspended writes resume to a
 * disk, so A's replica stays an ancestor of B's, and is resynchronized without a split brain.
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
