/**
 * `deno task test` runs the quick tests as two halves, one for each processor. The runner gives each of its files a
 * runtime of its own, and loading Baton three hundred times takes longer than all tests together.
 *
 * @module
 */
import { globSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import "../property_seed.ts";

const TESTS = fileURLToPath(new URL("..", import.meta.url));

/** Registers the tests of every second file. Throws if it finds none, or if one can't be loaded. */
export async function registerHalf(half: 0 | 1): Promise<void> {
  const files = globSync("{scenarios,smoke,unit}/**/*_test.ts", { cwd: TESTS }).sort();
  if (files.length === 0) throw new Error(`there are no tests in ${TESTS}`);
  for (const file of files.filter((_, index) => index % 2 === half)) {
    await import(pathToFileURL(join(TESTS, file)).href);
  }
}
