/**
 * Remembers the boot of the machine in which an agent last had its groups in hand. No process outlives a boot.
 *
 * @module
 */
import { join } from "node:path";
import { atMost } from "../../base/deadline.ts";
import { replaceSynced } from "../../base/synced_files.ts";

/** The longest wait for a disk that hangs. */
const DISK_MS = 2_000;

/** Returns whether the machine has booted since the agent before this one, and notes `boot` for the next. */
export async function hasBooted(stateDir: string, boot: string | undefined): Promise<boolean> {
  if (boot === undefined) return false;
  const path = join(stateDir, "boot");
  let booted = false;
  const noted = async () => {
    const last = await Deno.readTextFile(path).catch(() => "");
    // An old note would tell the next agent of a boot that has not happened.
    if (last !== boot) await replaceSynced(path, boot).catch(() => Deno.remove(path));
    booted = last !== "" && last !== boot;
  };
  await atMost(DISK_MS, noted());
  return booted;
}
