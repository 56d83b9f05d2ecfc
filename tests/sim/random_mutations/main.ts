/**
 * `deno task suite tests/sim/random_mutations`: mutation testing of the packages around the engine. It selects random
 * one-line mutants, and runs the tests that execute the line. Needs Linux and root.
 */
import { fileURLToPath } from "node:url";
import { type Mutant, PACKAGES, selectMutants } from "./select.ts";
import { EQUIVALENT } from "./equivalent.ts";
import { TestFinder } from "./test_finder.ts";
import { NoticedBy } from "./noticed_by.ts";
import { Saved } from "./saved.ts";
import { type Known, type Outcome, Trial } from "./trial.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

const USAGE = `deno task suite tests/sim/random_mutations [--count N] [--jobs J] [--seed S]
                                           [--only TEXT] [--least SHARE]
                                           [--for SECONDS] [--save FILE]
                                           [--remember]

Breaks random lines around the engine, and prints which faults no test notices,
with a figure for each package. Needs Linux and root.

  --count N      how many faults in each package; default 100
  --jobs J       how many at once; default 2
  --seed S       another seed draws other lines; default 1
  --only TEXT    only faults with this text in their file or line
  --least SHARE  the share that must be noticed; default 0.9
  --for SECONDS  begin no other fault after this time
  --save FILE    keep each result here, and go on from the results that are
                 already there
  --remember     write tests/sim/random_mutations/noticed_by.json anew: later
                 runs first ask the test that has noticed a fault in this one

Exit status: 0 enough were noticed, 1 too few, 2 usage error, 3 the time was
too short.`;

const args = taskOptions(USAGE, {
  count: { type: "string", default: "100" },
  jobs: { type: "string", default: "2" },
  seed: { type: "string", default: "1" },
  only: { type: "string", default: "" },
  least: { type: "string", default: "0.9" },
  for: { type: "string", default: "1000000" },
  save: { type: "string", default: "" },
  remember: { type: "boolean", default: false },
});
const numberOf = (name: "count" | "jobs" | "seed" | "least" | "for"): number => {
  const value = Number(args[name]);
  if (value > 0 && (name === "least" || Number.isSafeInteger(value))) return value;
  console.error(`--${name} ${args[name]}: a ${name === "least" ? "" : "whole "}number above 0 is needed`);
  Deno.exit(2);
};
const [count, jobs, seed, least] = [numberOf("count"), numberOf("jobs"), numberOf("seed"), numberOf("least")];
const endsAt = performance.now() + 1_000 * numberOf("for");

async function filesOfRepository(): Promise<string[]> {
  const listed = await new Deno.Command("git", {
    args: ["ls-files", "-z", "--cached", "--others", "--exclude-standard"],
    cwd: ROOT,
  }).output();
  if (!listed.success) throw new Error(`git ls-files: ${new TextDecoder().decode(listed.stderr)}`);
  return new TextDecoder().decode(listed.stdout).split("\0").filter((file) => file !== "");
}

const files = await filesOfRepository();
const finder = await TestFinder.of(ROOT, files);
const known: Known = new Map();
const outcomes = new Map<Mutant, Outcome>();
const saved = await Saved.open(args.save);
const noticedBy = await NoticedBy.open(new URL("./noticed_by.json", import.meta.url));
const packages: Mutant[][] = [];
for (const packagePath of PACKAGES) {
  const mutants = await selectMutants(ROOT, packagePath, count, seed);
  packages.push(mutants.filter(({ file, what, from }) => `${file} ${what} ${from}`.includes(args.only)));
}
const queue = Array.from({ length: count }, (_, turn) => packages.flatMap((mutants) => mutants.slice(turn, turn + 1)))
  .flat();
/** The mutants that were tried. */
const all: Mutant[] = [];
const selected = queue.length;
let untried = 0;

async function work(): Promise<void> {
  const trial = await Trial.open(ROOT, files, finder, known);
  try {
    for (let mutant = queue.shift(); mutant && performance.now() < endsAt; mutant = queue.shift()) {
      all.push(mutant);
      const { file, line, what, from, to } = mutant;
      let outcome = saved.outcome(mutant);
      if (outcome) {
        outcomes.set(mutant, outcome);
        continue;
      }
      try {
        outcome = await trial.try(mutant, noticedBy.testOf(mutant));
      } catch (error) {
        // The others can still be tried; this one was not, and counts as undetected.
        console.log(`NOT TRIED   ${file}:${line} ${what}\n            ${(error as Error).message}`);
        untried++;
        continue;
      }
      outcomes.set(mutant, outcome);
      await saved.add(mutant, outcome);
      const unseen = !outcome.noticed && outcome.judges === 0 ? " (no test comes by)" : "";
      console.log(`${outcome.noticed ? "noticed    " : "NOT NOTICED"} ${file}:${line} ${what}${unseen}`);
      if (outcome.noticed) console.log(`              ${outcome.test}`);
      else console.log(`            - ${from.trim()}\n            + ${to.trim()}`);
    }
  } finally {
    await trial.close();
  }
}

await Promise.all(Array.from({ length: jobs }, work));
for (const [mutant, outcome] of outcomes) if (outcome.noticed && outcome.by) noticedBy.add(mutant, outcome.by);
if (args.remember) await noticedBy.write();
const share = (mutants: readonly Mutant[]): string => {
  const noticed = mutants.filter((mutant) => outcomes.get(mutant)?.noticed).length;
  return `${noticed} of ${mutants.length} noticed`;
};
for (const packagePath of PACKAGES) {
  const here = all.filter(({ file }) => file.startsWith(`${packagePath}/`));
  if (here.length > 0) console.log(`${packagePath.padEnd(12)} ${share(here)}`);
}
console.log(`all          ${share(all)}, ${EQUIVALENT.length} that change nothing are listed`);
if (untried > 0) console.log(`${untried} could not be tried`);
if (all.length < selected) console.log(`${selected - all.length} were left when the time was over`);
for (const [test, green] of known) {
  if (await green === undefined) console.log(`${test} judged nothing: it fails or times out without any fault`);
}
const noticed = all.filter((mutant) => outcomes.get(mutant)?.noticed).length;
const enough = all.length > 0 && noticed >= least * all.length;
Deno.exit(!enough ? 1 : all.length < selected ? 3 : 0);
