/** `deno task suite tests/lab/mirror`: the trial of the mirror disk, with real kernels, DRBD, PostgreSQL and etcd. */
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { buildExecutable } from "../../e2e/build/executable.ts";
import { executableOf, LATEST } from "../../e2e/releases/releases.ts";
import { ensureTools } from "../../kit/tools.ts";
import { KERNEL_TOOLS } from "../../kit/guests/kernel.ts";
import { kernelImage } from "../../kit/guests/kernel_image.ts";
import { inNamespace } from "../../kit/guests/namespace.ts";
import { needRoot, refuse } from "../services/options.ts";
import type { Vote } from "./cluster.ts";
import { SINGLE_FAULTS } from "./faults.ts";
import { UPGRADE_AND_BACK } from "./releases.ts";
import { draw, FAULTS, play, type Result, type Turn } from "./trial.ts";

/** The timeout of one fault, far longer than even a failing one takes. */
const TURN_MS = 10 * 60_000;

const USAGE = `deno task suite tests/lab/mirror [--faults N] [--seed S] [--vote VOTE] ...
deno task suite tests/lab/mirror --table | --only NAME,NAME [--vote VOTE] ...
deno task suite tests/lab/mirror --upgrade [--vote VOTE]

Breaks two servers with PostgreSQL on a mirror disk, under a client that
remembers every confirmed row. Needs what tests/lab/kernel needs.

  --faults N    how many faults are drawn; default 10
  --seed S      another seed draws other faults; default 1
  --table       every fault once, also those that need an operator
  --only NAMES  these faults, in this order
  --upgrade     upgrade from the latest release and back, with failovers
  --vote VOTE   the third vote: witness (default) or tie-breaker
  --save FILE   keep each result here, and go on from the results that are
                already there

Exit status: 0 all passed, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  faults: { type: "string", default: "10" },
  seed: { type: "string", default: "1" },
  table: { type: "boolean", default: false },
  only: { type: "string" },
  upgrade: { type: "boolean", default: false },
  vote: { type: "string", default: "witness" },
  save: { type: "string" },
  inside: { type: "boolean", default: false },
});

function wantedTurns(): Turn[] {
  const [count, seed] = [Number(options.faults), Number(options.seed)];
  if (![count, seed].every((number) => Number.isSafeInteger(number) && number > 0) || count > 1_000) {
    refuse("--faults is a whole number from 1 to 1000, and --seed one above 0");
  }
  if (options.upgrade) {
    if (options.table || options.only || options.save) refuse("--upgrade excludes --table, --only and --save");
    return UPGRADE_AND_BACK.map((fault) => ({ fault, afterMs: 0 }));
  }
  if (options.table && options.only !== undefined) refuse("--table and --only exclude each other");
  const names = options.table ? Object.keys(FAULTS) : options.only?.split(",");
  const unknown = names?.find((name) => !Object.hasOwn(FAULTS, name));
  if (unknown !== undefined) refuse(`there is no fault ${unknown}; these exist:\n${Object.keys(FAULTS).join("\n")}`);
  return names?.map((fault) => ({ fault, afterMs: 0 })) ?? draw(count, seed);
}

async function savedResults(turns: readonly Turn[], vote: Vote): Promise<Result[]> {
  if (options.save === undefined) return [];
  await Deno.writeTextFile(options.save, "", { append: true });
  const saved = (await Deno.readTextFile(options.save)).split("\n").filter(Boolean).map((line) => JSON.parse(line));
  if (saved.some((result, index) => result.fault !== turns[index]?.fault || result.vote !== vote)) {
    refuse(`${options.save} is of a run with other options: use those, or name another file`);
  }
  return saved;
}

const seconds = (ms: number) => `${(ms / 1_000).toFixed(1)} s`;

function printFigures(results: readonly Result[]): void {
  const sum = (key: keyof Result) => results.reduce((all, result) => all + Number(result[key]), 0);
  console.log(`figure: ${sum("lost")} of ${sum("rows")} confirmed rows lost, ${sum("staleFailovers")} stale failovers`);
  console.log(`figure: ${sum("overlaps")} overlaps in ${sum("looks")} looks, ${sum("shutdowns")} shutdowns`);
  const outages = results.filter(({ fault }) => fault in SINGLE_FAULTS).map(({ outageMs }) => outageMs)
    .sort((a, b) => a - b);
  if (outages.length === 0) return;
  const [median, worst] = [outages[outages.length >> 1]!, outages.at(-1)!].map(seconds);
  console.log(`figure: outage of ${outages.length} single faults: median ${median}, worst ${worst}`);
}

async function runTrial(turns: readonly Turn[], vote: Vote): Promise<number> {
  const results = await savedResults(turns, vote);
  const release = options.upgrade ? await executableOf(LATEST) : undefined;
  for await (const result of play(turns.slice(results.length), vote, release)) {
    const { fault, outageMs, shutdowns, figure, failure } = result;
    const notes = [failure && `FAILED: ${failure}`, shutdowns > 0 && "a server shut down", figure].filter(Boolean);
    const number = String(results.push(result)).padStart(3);
    console.log(`${number} ${fault.padEnd(29)} ${seconds(outageMs).padStart(7)}  ${notes.join("; ")}`.trimEnd());
    if (options.save === undefined) continue;
    await Deno.writeTextFile(options.save, `${JSON.stringify({ vote, ...result })}\n`, { append: true });
  }
  printFigures(results);
  const failed = results.filter(({ failure }) => failure !== undefined).length;
  console.log(`${results.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  const turns = wantedTurns();
  const { vote } = options;
  if (vote !== "witness" && vote !== "tie-breaker") refuse("--vote is witness or tie-breaker");
  if (options.inside) return await runTrial(turns, vote);
  needRoot();
  await ensureTools({ ...KERNEL_TOOLS, etcd: "etcd-server", psql: "postgresql-client", sfdisk: "fdisk" });
  await kernelImage();
  // The lab's namespace reaches no registry.
  if (options.upgrade) await executableOf(LATEST);
  const built = await buildExecutable();
  try {
    const args = ["run", "-A", "-q", fileURLToPath(import.meta.url), "--inside", ...Deno.args];
    return (await inNamespace(args, { BATON_EXECUTABLE: built.path }, "inherit", turns.length * TURN_MS)).code;
  } finally {
    await built.remove();
  }
}

Deno.exit(await main());
