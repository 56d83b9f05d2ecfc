/**
 * `deno task suite tests/sim/explore`: runs the real engines through every history of a small cluster whose cost is
 * within the budget.
 */
import { folded } from "../../../core/base/style.ts";
import { availableParallelism } from "node:os";
import { CLUSTER_NAMES, type ClusterName } from "./clusters.ts";
import { formatPath, parsePath, play, shorten } from "./history.ts";
import { KNOWN, rediscover } from "./known.ts";
import { type Theme, THEMES } from "./moves.ts";
import { type Exploration, explore, newExploration } from "./pool.ts";
import { load, save } from "./saved.ts";
import type { Bounds } from "./search.ts";
import { VisitedStates } from "./seen.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";

/** With this budget, a search that finds nothing takes minutes on one core. */
const BUDGET = 2;
/** A table for 8 million states: 64 MB. */
const CAPACITY = 8_000_000;
/** A prohibitive cost for acting early, so that moves are only made once the cluster has settled. */
const ONLY_WHEN_SETTLED = 99;

const USAGE = folded(
  `deno task suite tests/sim/explore [--cluster NAME,...] [--budget N] [--at-rest]
                                  [--only THEME,...] [--for SECONDS] [--jobs J]
                                  [--capacity N] [--complete N] [--save FILE]
deno task suite tests/sim/explore --play FILE | --known TEXT

Runs the real engines of a small cluster through every history within a budget
of faults. Prints the shortest history that breaks a rule.

  --cluster NAME   ${CLUSTER_NAMES.join(", ")}
  --budget N       what all faults of a history may cost; default ${BUDGET}
  --at-rest        something happens only when the cluster is at rest
  --only THEME     ${THEMES.join(", ")}
  --for SECONDS    end after this time, of which each cluster gets its share
  --complete N     only budgets up to N have to be finished in that time;
                   default: all
  --jobs J         how many processes; default: one for each processor
  --capacity N     how many states to remember; default ${CAPACITY}
  --save FILE      keep the search here when it is ended, by its time or
                   Ctrl-C; the same command continues it
  --play FILE      print a history
  --known TEXT     find the kept histories with TEXT in their names again, on
                   engines without their repairs; '' means all

Exit status: 0 all rules held, 1 one was broken, 2 usage error, 3 the time was
too short.`,
  19,
);

const args = taskOptions(USAGE, {
  cluster: { type: "string" },
  budget: { type: "string" },
  "at-rest": { type: "boolean" },
  only: { type: "string" },
  for: { type: "string" },
  complete: { type: "string" },
  jobs: { type: "string" },
  capacity: { type: "string" },
  save: { type: "string" },
  play: { type: "string" },
  known: { type: "string" },
});

function wrong(what: string): never {
  console.error(what);
  Deno.exit(2);
}

function number(name: "budget" | "for" | "complete" | "jobs" | "capacity", fallback: number): number {
  const value = Number(args[name] ?? fallback);
  return value >= 0 ? value : wrong(`--${name} ${args[name]}: a number is needed`);
}

function among<Word extends string>(name: "cluster" | "only", words: readonly Word[]): Word[] {
  if (args[name] === undefined) return [...words];
  return args[name].split(",").map((word) =>
    words.find((known) => known === word) ?? wrong(`--${name} ${word}: there are ${words.join(", ")}`)
  );
}

if (args.play !== undefined) {
  const { small, way } = parsePath(await Deno.readTextFile(args.play));
  const { world, violation } = play(small, way, true);
  console.log([...world.trace ?? [], violation ?? "all invariants held"].join("\n"));
  Deno.exit(violation === undefined ? 0 : 1);
}

if (args.known !== undefined) {
  let missed = 0;
  const { known: text } = args;
  for (const known of KNOWN.filter(({ history }) => history.includes(text))) {
    const caught = await rediscover(known);
    console.log(`${caught ? `budget ${caught.budget}` : "NOT FOUND"}  ${known.history}`);
    if (caught) console.log(`${caught.why}\n${caught.history}`);
    else missed += 1;
  }
  Deno.exit(missed === 0 ? 0 : 1);
}

const untilMs = performance.now() + number("for", Infinity) * 1_000;
const most = number("budget", BUDGET);
const needed = Math.min(most, number("complete", most));
const clusters = among<ClusterName>("cluster", CLUSTER_NAMES);
const only = among<Theme>("only", THEMES);
let interrupted = false;
Deno.addSignalListener("SIGINT", () => interrupted = true);

/** Cluster -> the largest budget that was finished. */
const finished = new Map<ClusterName, number>(clusters.map((small) => [small, 0]));
for (let budget = 1; budget <= most; budget++) {
  // Time that one cluster does not need is for the others.
  const left = clusters.filter((small) => finished.get(small) === budget - 1);
  for (const [index, small] of left.entries()) {
    const nowMs = performance.now();
    const endsMs = nowMs + (untilMs - nowMs) / (left.length - index);
    const shouldContinue = () => !interrupted && performance.now() < endsMs;
    if (await runSearch({ small, only, budget, haste: args["at-rest"] ? ONLY_WHEN_SETTLED : 1 }, shouldContinue)) {
      finished.set(small, budget);
    }
  }
}
const unfinished = [...finished].filter(([, budget]) => budget < needed).map(([small]) => small);
console.log(`all rules held; finished: ${[...finished].map(([small, budget]) => `${small} ${budget}`).join(", ")}`);
if (unfinished.length > 0) console.log(`NOT FINISHED within a budget of ${needed}: ${unfinished.join(", ")}`);
Deno.exit(unfinished.length > 0 ? 3 : 0);

/** Runs one search and prints its results. Returns whether it finished. Exits the program on a violation. */
async function runSearch(bounds: Bounds, shouldContinue: () => boolean): Promise<boolean> {
  const path = args.save === undefined ? undefined : `${args.save}.${bounds.small}.${bounds.budget}`;
  const exploration = (path && await load(path)) ||
    newExploration(bounds, VisitedStates.withCapacity(number("capacity", CAPACITY)));
  if (JSON.stringify(exploration.bounds) !== JSON.stringify(bounds)) wrong(`${path} is of a search with other bounds`);
  const startedMs = performance.now();
  const before = exploration.figures.passes;
  await explore(exploration, Math.max(1, number("jobs", availableParallelism())), shouldContinue);
  if (path) await save(path, exploration);
  const seconds = (performance.now() - startedMs) / 1_000;
  console.log(linesOf(exploration, (exploration.figures.passes - before) / Math.max(seconds, 0.001)));
  const { found, tasks } = exploration;
  if (!found) return tasks.length === 0;
  const way = shorten(bounds.small, found.way);
  const { world, violation } = play(bounds.small, way, true);
  console.log([formatPath(bounds.small, way), ...world.trace ?? [], violation].join("\n"));
  Deno.exit(1);
}

function linesOf({ bounds, figures, tasks, found }: Exploration, rate: number): string {
  const { worlds, passes, longest, faults } = figures;
  const end = found ? "A RULE IS BROKEN" : tasks.length > 0 ? `NOT FINISHED, ${tasks.length} ways left` : "all seen";
  const covered = THEMES.filter((theme) => faults[theme]).map((theme) => `${theme} ${faults[theme]}`);
  return `${bounds.small}, budget ${bounds.budget}${
    bounds.haste === ONLY_WHEN_SETTLED ? " at rest" : ""
  }: ${worlds} states, ` +
    `${passes} steps, ${longest} s deep, ${Math.round(rate)} steps/s: ${end}\n  faults: ${
      covered.join(", ") || "none"
    }`;
}
