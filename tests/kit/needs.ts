/**
 * Skips tests, with a message, whose requirements this machine does not meet. With `BATON_TEST_ALL=1`, which the gate
 * and the labs set, a missing requirement fails the run instead.
 *
 * @module
 */

/** Returns whether to skip a test because what it needs is missing, and prints the reason. */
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
    // A missing program throws at once, instead of rejecting the promise.
    return false;
  }
}
