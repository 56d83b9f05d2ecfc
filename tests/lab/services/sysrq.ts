/**
 * Emulates SysRq, which a container lacks. SysRq is Baton's last way to power off or reboot a machine, when the
 * commands before it are too slow. Without it, a power action on a busy host would fail, and the lab would not see it.
 *
 * @module
 */
import { Container } from "../../kit/guests/container.ts";
import type { Ending, Guest } from "../../kit/guests/guest.ts";

const STATE = "/var/lib/baton";
/** The time that Baton's own commands get. */
const COMMANDS_MS = 200;

/** Returns how a container has to go off, if Baton has ordered a power action since `sinceMs` that is now overdue. */
export async function overdueAction(guest: Guest, sinceMs: number): Promise<Ending | undefined> {
  if (!(guest instanceof Container)) return undefined;
  const directory = guest.pathOf(STATE);
  try {
    for await (const { name } of Deno.readDir(directory)) {
      // The agent and the dead man's switch write such a file just before the action.
      if (!name.endsWith(".reason")) continue;
      const writtenMs = (await Deno.stat(`${directory}/${name}`)).mtime!.getTime();
      if (writtenMs < sinceMs || writtenMs > Date.now() - COMMANDS_MS) continue;
      return { reboots: /action\W+reboot/.test(await Deno.readTextFile(`${directory}/${name}`)), forced: true };
    }
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
  return undefined;
}
