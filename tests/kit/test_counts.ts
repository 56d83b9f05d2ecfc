/**
 * Runs files of tests that each need a process of their own, and counts their tests.
 *
 * @module
 */
import { inLanes } from "./lanes.ts";

/** The exit status and the output of `deno test`. */
interface Ran {
  code: number;
  out: string;
}

/**
 * Runs the files in their order, `jobs` at a time, then those that need the machine alone, and prints the count. `job`
 * counts from 0. Returns the exit status, which is 1 also after an interruption.
 */
export async function runTestFiles(
  files: readonly string[],
  jobs: number,
  run: (file: string, job: number) => Promise<Ran>,
  isAlone = (_file: string) => false,
): Promise<number> {
  const [together, alone] = [files.filter((file) => !isAlone(file)), files.filter(isAlone)];
  let [passed, failed] = [0, 0];
  const work = async (file: string, job: number) => {
    const beganMs = performance.now();
    const [good, bad] = countTests(file, await run(file, job), performance.now() - beganMs);
    [passed, failed] = [passed + good, failed + bad];
  };
  const isComplete = await inLanes(together, jobs, work) && await inLanes(alone, 1, work);
  console.log(`${passed} passed, ${failed} failed`);
  return isComplete && failed === 0 ? 0 : 1;
}

/**
 * Returns how many tests of a file have passed and failed, by the output of `deno test`. Prints its figures, or all of
 * the output after a failure.
 */
function countTests(file: string, { code, out }: Ran, tookMs: number): [number, number] {
  // The message of a failure may have the summary of another run.
  const summary = [...out.matchAll(/^(?:ok|FAILED) \| (\d+) passed.* \| (\d+) failed/gm)].at(-1);
  const [, passed = 0, failed = 0] = (summary ?? []).map(Number);
  const isGood = code === 0 && passed > 0 && failed === 0;
  for (const line of out.split("\n")) if (!isGood || line.startsWith("figure")) console.log(line);
  console.log(`${file}: ${isGood ? "ok" : "FAILED"} (${Math.round(tookMs / 1_000)} s)`);
  // A run that ends badly without a summary, or without a failed test, has still failed.
  return [passed, isGood ? 0 : Math.max(1, failed)];
}
