/**
 * Requirements of tests that not every machine meets: there they are left out with a message. With `BATON_TEST_ALL=1`,
 * as the gate and the labs have it, everything is there, or the run fails.
 *
 * @module
 */

/** Whether a test is left out: what it needs is not here. Prints which one, and why. */
export function lacks(test: string, need: string, here: boolean): boolean {
  if (here) return false;
  if (Deno.env.get("BATON_TEST_ALL") === "1") throw new Error(`BATON_TEST_ALL: "${test}" needs ${need}`);
  console.log(`left out, for it needs ${need}: ${test}`);
  return true;
}

/** Returns whether a program is here and succeeds with these arguments. */
export async function succeeds(program: string, ...args: string[]): Promise<boolean> {
  try {
    return (await new Deno.Command(program, { args, stdin: "null", stdout: "null", stderr: "null" }).output()).success;
  } catch {
    // A program that is not there fails at once, and not by the promise.
    return false;
  }
}
