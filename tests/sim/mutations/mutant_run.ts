/**
 * Runs histories until one breaks an invariant; used with a mutated engine. Arguments: `drawn`, `mirrored`, `services`,
 * `changes`, `combined`, `pauses`, `recovery`, `overlap`, `admin`, `stops` or `aws`, how many seeds, the kind of
 * cluster or `any`, and the seed to begin with; or `plan` and the text of a plan. A final `shrink` shortens the history.
 * Prints one line of JSON.
 */
import { formatPlan, parsePlan } from "../plan.ts";
import { history, type HistoryResult, play } from "../history.ts";
import type { Kind } from "../kinds.ts";
import { shrink } from "../shrink.ts";

const [what = "", ...more] = Deno.args;
const shrinking = more.at(-1) === "shrink";

/** The histories, one after the other. */
function* histories(): Generator<HistoryResult> {
  const [first = "", kind = "", likely = ""] = more;
  if (what === "plan") return yield play(parsePlan(first));
  const filter = { kind: kind === "any" ? undefined : kind as Kind, ...what !== "drawn" && { [what]: true } };
  const seeds = Array.from({ length: Number(first) }, (_, index) => (Number(likely) - 1 + index) % Number(first) + 1);
  for (const seed of seeds) yield history(seed, filter);
}

let caught: { seed: number; how: string; plan?: string } | null = null;
for (const { violation, plan } of histories()) {
  if (violation === undefined) continue;
  if (shrinking) {
    const { plan: shrunk, violation: how } = shrink(plan);
    caught = { seed: plan.seed, how, plan: formatPlan(shrunk) };
  } else caught = { seed: plan.seed, how: violation };
  break;
}
console.log(JSON.stringify(caught));
