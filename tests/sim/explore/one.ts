/**
 * Explores in one thread until a violation is found; used with a mutated engine. The argument is a `SearchRequest` as
 * JSON. Prints one line of JSON: the history that was found, or null.
 */
import { formatPath, shorten } from "./history.ts";
import { explore, newExploration } from "./pool.ts";
import type { Caught, SearchRequest } from "./search_request.ts";
import { VisitedStates } from "./seen.ts";

const { bounds, capacity, forMs }: SearchRequest = JSON.parse(Deno.args[0] ?? "");
const untilMs = performance.now() + forMs;
let caught: Caught | null = null;
for (
  let budget = bounds.inTurn ? bounds.budget : 0;
  budget <= bounds.budget && caught === null && performance.now() < untilMs;
  budget++
) {
  const exploration = newExploration({ ...bounds, budget }, VisitedStates.withCapacity(capacity));
  await explore(exploration, 1, () => performance.now() < untilMs);
  const { found, figures } = exploration;
  if (!found) continue;
  const history = formatPath(bounds.small, shorten(bounds.small, found.way));
  caught = { budget, worlds: figures.worlds, why: found.why, history };
}
console.log(JSON.stringify(caught));
