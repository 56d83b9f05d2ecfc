/** `deno task suite tests/sim/mutations`: the simulator against deliberate faults in the engine. */
import type { Mutant } from "./mutant.ts";
import { type Caught, hunt } from "./mutate.ts";
import { HARMLESS, MUTANTS } from "./mutants.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";

const USAGE = `deno task suite tests/sim/mutations [--jobs J] [--only TEXT] [--within N]
                                    [--seeds N] [--shrink] [--remember]

Breaks the engine line by line. The simulator must notice each fault within a
number of seeds, and prints the seed that showed it.

  --jobs J     how many processes; default 2
  --only TEXT  only faults with this text in their file or name
  --within N   leave out faults that may need more than N seeds
  --seeds N    try N seeds for each fault, whatever its own number is
  --shrink     print the shortest history that shows the fault
  --remember   write the seeds to tests/sim/mutations/noticed_by.json: later
               runs begin with the seed that has shown a fault in this one

Exit status: 0 all were noticed, 1 not all, 2 usage error.`;

const args = taskOptions(USAGE, {
  seeds: { type: "string" },
  only: { type: "string", default: "" },
  jobs: { type: "string" },
  within: { type: "string" },
  shrink: { type: "boolean", default: false },
  remember: { type: "boolean", default: false },
});
const numberOf = (name: "seeds" | "jobs" | "within"): number | undefined => {
  if (args[name] === undefined) return undefined;
  const value = Number(args[name]);
  if (Number.isSafeInteger(value) && value >= 1) return value;
  console.error(`--${name} ${args[name]}: a whole number above 0 is needed`);
  Deno.exit(2);
};
const seeds = numberOf("seeds");
const jobs = numberOf("jobs") ?? 2;
const most = numberOf("within") ?? Infinity;
const waiting = MUTANTS.filter(({ name, file, within }) => within <= most && `${file} ${name}`.includes(args.only));
const found = new Map<Mutant, Caught | null>();
/** The name of a mutant -> the seed that has detected it before. This only shortens the search. */
const NOTICED_BY = new URL("./noticed_by.json", import.meta.url);
const likely: Record<string, number> = JSON.parse(await Deno.readTextFile(NOTICED_BY));

async function work(queue: Mutant[]): Promise<void> {
  for (let mutant = queue.shift(); mutant; mutant = queue.shift()) {
    const within = seeds ?? mutant.within;
    // A search that fails or runs out of time counts as a miss, and must not cost the results of the others.
    const caught = await hunt(mutant, within, { shrink: args.shrink, likely: likely[mutant.name] })
      .catch((error: Error) => (console.log(error.message), null));
    found.set(mutant, caught);
    const seed = `${caught?.seed ?? "-"}`.padStart(6);
    console.log(`${seed} of ${String(within).padStart(5)}  ${mutant.file.padEnd(26)} ${mutant.name}`);
    if (caught) console.log(`${" ".repeat(44)}${caught.how}`);
    if (caught?.plan) console.log(caught.plan);
  }
}

console.log(`  seed of seeds  ${"file".padEnd(26)} fault`);
const queue = [...waiting];
await Promise.all(Array.from({ length: jobs }, () => work(queue)));
if (args.remember) {
  for (const [{ name, history }, caught] of found) if (caught && history === undefined) likely[name] = caught.seed;
  const kept = MUTANTS.filter(({ name }) => name in likely).map(({ name }) => [name, likely[name]]);
  await Deno.writeTextFile(NOTICED_BY, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`);
}
const missed = waiting.filter((mutant) => !found.get(mutant));
console.log(`${waiting.length - missed.length} of ${waiting.length} faults were noticed`);
for (const { name, why } of HARMLESS) console.log(`not among them: ${name} (${why})`);
for (const { name } of missed) console.log(`NOT NOTICED: ${name}`);
Deno.exit(missed.length === 0 ? 0 : 1);
