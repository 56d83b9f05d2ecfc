/**
 * Finds the changes that can't be applied while servers are left out (`--without`). A dead server comes back with the
 * file on its disk, and serves and votes by it until it has heard of the newer one. It may come back where it hears
 * nobody.
 *
 * @module
 */
import type { FileObstacle } from "../../cluster/reasons/file.ts";
import type { View } from "../../cluster/view.ts";
import type { Change } from "../../config/change.ts";

/** Returns why the change has to wait for the servers that are left out; empty if it need not wait. */
export function waitsForAbsent(view: View, change: Change, without: readonly string[]): FileObstacle[] {
  const absent = without.filter((server) => !change.gone.includes(server));
  const found: FileObstacle[] = [];
  // Nobody could tell it the new times or the new witness, if it returns where it hears no other server.
  const lasting = [
    ...change.timing ? ["timing" as const] : [],
    ...change.down.filter(({ lasts }) => lasts).map(({ why }) => why),
  ];
  for (const why of absent.length === 0 ? [] : lasting) found.push({ kind: "returns-with-old-file", absent, why });
  for (const server of change.replaced) if (!without.includes(server)) found.push({ kind: "out-of-reach", server });
  return absent.length === 0 ? found : [...found, ...votesThatAreMissing(view, change, absent)];
}

/**
 * A new server has no memory, and votes only once it has heard all of the others (`core/cluster/votes/forgetful.ts`).
 * Until then its vote only makes the majority larger, and groups that are online now would go down.
 */
function votesThatAreMissing(view: View, { added }: Change, absent: readonly string[]): FileObstacle[] {
  if (added.length === 0) return [];
  const total = view.votes.total + added.length;
  const needed = Math.floor(total / 2) + 1;
  const inSight = view.votes.visible.length;
  return inSight >= needed ? [] : [{ kind: "no-votes-yet", added, absent, inSight, needed, total }];
}
