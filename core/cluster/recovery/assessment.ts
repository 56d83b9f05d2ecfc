/**
 * Interprets the results of a monitor.
 *
 * @module
 */
import type { KeepReason } from "../reasons/recovery.ts";

/** Returns why a group counts as serving although its monitor is in error. */
export function keptBecause({ kept }: { kept: KeepReason | null }): KeepReason | undefined {
  return kept ?? undefined;
}
