/**
 * `deno task test` runs the quick tests as two halves, one for each processor. The runner gives each of its files a
 * runtime of its own, and loading Baton three hundred times takes longer than all tests together.
 *
 * @module
 */
import { globSync } from "node:fs";
import { join, normalize } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import "../../kit/property_seed.ts";

const TESTS = fileURLToPath(new URL("../..", import.meta.url));

/** The slowest files. They are dealt out first, so that a new file can't shift most of them into one half. */
const SLOWEST = [
  "sim/scenarios/scenarios_test.ts",
  "e2e/smoke/failover_test.ts",
  "unit/cluster/state_test.ts",
  "e2e/smoke/simulator_test.ts",
  "unit/cluster/vote_transfer_test.ts",
  "unit/agent/packet_filter_test.ts",
].map((file) => normalize(file));

/** Registers the tests of every second file. Throws if it finds none, or if one can't be loaded. */
export async function registerHalf(half: 0 | 1): Promise<void> {
  const found = globSync(["sim/scenarios/*_test.ts", "{e2e/smoke,unit}/**/*_test.ts"], { cwd: TESTS }).sort();
  if (found.length === 0) throw new Error(`there are no tests in ${TESTS}`);
  const files = [...new Set([...SLOWEST, ...found])];
  for (const file of files.filter((_, index) => index % 2 === half)) {
    await import(pathToFileURL(join(TESTS, file)).href);
  }
}
