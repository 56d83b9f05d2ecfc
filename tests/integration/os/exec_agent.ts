/** A fake agent for `exec_test.ts`. It runs the program in its arguments, prints its output, and waits to be killed. */
import { exec } from "../../../core/os/exec.ts";

const [program = "true", ...args] = Deno.args;
const { stdout } = await exec([program, ...args], { signal: AbortSignal.timeout(20_000) });
await Deno.stdout.write(new TextEncoder().encode(stdout));
await new Promise((resolve) => setTimeout(resolve, 20_000));
