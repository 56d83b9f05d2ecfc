/**
 * Selects random mutants of a package. The choice depends only on each mutant's own text and the seed, so changing one
 * line does not change the selection elsewhere, and later runs try the same mutants.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { EQUIVALENT } from "./equivalent.ts";
import { type Fault, faultsOf, matters } from "./operators.ts";

/** A fault and its file, relative to the root of the repository. */
export interface Mutant extends Fault {
  file: string;
}

/**
 * The packages that are mutated. The engine has its own mutants, which the simulator checks
 * (`tests/sim/mutations`).
 */
export const PACKAGES = ["core/agent", "core/aws", "core/config", "core/features", "core/http", "plugins"] as const;

/** Selects up to `count` mutants of a package below `root`. */
export async function selectMutants(root: string, packagePath: string, count: number, seed: number): Promise<Mutant[]> {
  const sources = new Map<string, string>();
  for await (const file of sourcesOf(root, packagePath)) sources.set(file, await Deno.readTextFile(join(root, file)));
  const lots: { lot: string; mutant: Mutant }[] = [];
  for (const [file, source] of sources) {
    const seen = new Map<string, number>();
    for (const fault of faultsOf(source)) {
      const text = `${seed}\n${file}\n${fault.from.trim()}\n${fault.to.trim()}`;
      const turn = seen.get(text) ?? 0;
      seen.set(text, turn + 1);
      const lot = createHash("sha256").update(`${text}\n${turn}`).digest("hex");
      lots.push({ lot, mutant: { ...fault, file } });
    }
  }
  lots.sort((a, b) => a.lot < b.lot ? -1 : 1);
  const candidates: Mutant[] = [];
  for (const { mutant } of lots) {
    if (candidates.length >= count) break;
    if (isEquivalent(mutant) || !matters(sources.get(mutant.file) ?? "", mutant)) continue;
    candidates.push(mutant);
  }
  return candidates;
}

function isEquivalent({ file, from, to }: Mutant): boolean {
  return EQUIVALENT.some((one) => one.file === file && one.from === from.trim() && one.to === to.trim());
}

async function* sourcesOf(root: string, directory: string): AsyncGenerator<string> {
  const entries = await Array.fromAsync(Deno.readDir(join(root, directory)));
  for (const { name, isDirectory } of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
    const path = `${directory}/${name}`;
    if (isDirectory) yield* sourcesOf(root, path);
    else if (name.endsWith(".ts")) yield path;
  }
}
