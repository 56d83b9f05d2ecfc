/** Applies a mutant to the engine and lets the simulator search for a violation. */
import type { Fault, Mutant } from "./mutant.ts";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseSavedHistory } from "../scenarios/histories/corpus.ts";
import { rejectUnknown } from "../../../core/simulation/options.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
/** A fault that takes longer to detect needs a saved history or a remembered seed. */
const DEADLINE_MS = 600_000;

/** The fields of a mutant that select its histories, and its other fields. */
const FILTERS = [
  "mirrored",
  "services",
  "changes",
  "combined",
  "pauses",
  "recovery",
  "overlap",
  "admin",
  "stops",
  "aws",
] as const;
const FIELDS = ["name", "file", "from", "to", "within", "kind", "history"];

/** The seed that detected a mutant, the violation, and on request the shortest plan that shows it. */
export interface Caught {
  seed: number;
  how: string;
  plan?: string;
}

/**
 * Runs the histories of the seeds 1 to `seeds` with `mutant` in the engine, beginning with `likely`; null when none broke
 * an invariant. Fails when the mutant does not fit the source.
 */
export async function hunt(
  mutant: Mutant | null,
  seeds: number,
  { shrink = false, likely = 1 } = {},
): Promise<Caught | null> {
  rejectUnknown(`the mutant "${mutant?.name}"`, Object.keys(mutant ?? {}), [...FIELDS, ...FILTERS]);
  const { history, kind = "any" } = mutant ?? {};
  const what = history === undefined
    ? [FILTERS.find((filter) => mutant?.[filter]) ?? "drawn", String(seeds), kind, String(likely)]
    : ["plan", await planOf(history)];
  const run = ["tests/sim/mutations/mutant_run.ts", ...what, ...(shrink ? ["shrink"] : [])];
  return JSON.parse(await runMutated(mutant, run));
}

/**
 * Runs a program and its arguments with `fault` in the engine; null: with none. Returns what it
 * printed. Fails when the fault does not fit the source, and when the program does.
 */
export async function runMutated(fault: Fault | null, run: string[]): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "baton-mutant-" });
  try {
    const importMap = join(directory, "imports.json");
    await Deno.writeTextFile(importMap, JSON.stringify({ imports: fault ? await apply(fault, directory) : {} }));
    const deadline = AbortSignal.timeout(DEADLINE_MS);
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-config", "--no-lock", "--no-prompt", "--quiet", `--import-map=${importMap}`, ...run],
      cwd: ROOT,
      env: { NO_COLOR: "1" },
      signal: deadline,
    }).output();
    if (!success) {
      if (deadline.aborted) throw new Error(`${fault?.name ?? "no fault"}: ${DEADLINE_MS} ms were not enough`);
      throw new Error(`${fault?.name ?? "no fault"}: the run failed: ${new TextDecoder().decode(stderr).trim()}`);
    }
    return new TextDecoder().decode(stdout);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** Returns the plan of a saved history, without its trace. */
async function planOf(history: string): Promise<string> {
  const text = await Deno.readTextFile(join(ROOT, "tests/sim/scenarios/histories", history));
  return parseSavedHistory(text).planLines.join("\n");
}

/**
 * Writes the mutated file to `directory`. Returns the import map that substitutes it for the original. All other files
 * stay where they are, so that they are compiled only once.
 */
async function apply({ name, file, from, to }: Fault, directory: string): Promise<Record<string, string>> {
  const [original, broken] = [join(ROOT, "core/cluster", file), join(directory, "core/cluster", file)];
  const source = await Deno.readTextFile(original);
  const places = source.split(from).length - 1;
  if (places !== 1) throw new Error(`"${name}" fits ${file} in ${places} places; it must fit in exactly one`);
  await Deno.mkdir(dirname(broken), { recursive: true });
  await Deno.writeTextFile(broken, source.replace(from, () => to));
  const url = (path: string) => pathToFileURL(path).href;
  return { [url(original)]: url(broken), [url(`${directory}/`)]: url(ROOT) };
}
