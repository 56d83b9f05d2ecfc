/**
 * Decides whether a mirror may stay primary and mounted on a server that has lost its lease.
 *
 * ## Why a synchronous mirror admits only one writer
 *
 * Server A is primary under epoch e, and B wins a later epoch. A's kernel may still issue writes.
 *
 * 1. B won, so its copy is current (`core/cluster/copies/copies.ts`): A has no permission to write without it. A copy
 *    counts as current only while the kernel runs protocol C (`bring_up.ts`), so A completes a write only when B has it.
 * 2. DRBD promotes no copy that is connected to a primary (`allow-two-primaries no`). B drops the connection first,
 *    which needs nothing from A (`promote.ts`). So a paused A does not delay B, and B has every completed write.
 * 3. Without the connection A holds all writes (`fencing resource-and-stonith`). Three things end that:
 *    - A majority records under e that B's copy is old. Every majority has a voter that has moved on to B's epoch.
 *    - The copies reconnect. DRBD refuses that while A is primary and B is, or has been since.
 *    - A detaches its disk, and the writes fail (`linux/demote.ts`).
 *
 * So A completes no write after B's promotion. DRBD starts a new data generation only when held writes go on to a
 * disk, so A's copy stays an ancestor of B's, and is resynchronized without a split brain.
 *
 * An asynchronous mirror holds no writes, and WinDRBD is untested. The kernel may serve a raw device to others, by
 * iSCSI for example, and no pause holds that. All three need a confirmed stop.
 *
 * @module
 */
import { isForWindows, isRaw, type MirrorDiskOptions } from "./options.ts";

/** Returns whether the proof applies to a mirror. */
export function excludesSecondWriter(options: MirrorDiskOptions): boolean {
  return options.mode === "sync" && !isForWindows(options) && !isRaw(options);
}
