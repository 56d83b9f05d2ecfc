/**
 * The `baton` command for tests that run it: the executable that `BATON_EXECUTABLE` names, or else the source. An
 * executable starts several times faster.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

/** The executable, if one is named. */
export const EXECUTABLE: string | undefined = Deno.env.get("BATON_EXECUTABLE") || undefined;

/** The program and its leading arguments, before those of the command. */
export const BATON: readonly [string, ...string[]] = EXECUTABLE === undefined
  ? [Deno.execPath(), "run", "-A", "-q", fileURLToPath(new URL("../../main.ts", import.meta.url))]
  : [EXECUTABLE];

/** Returns the command with these arguments. */
export function batonCommand(args: readonly string[], options: Omit<Deno.CommandOptions, "args">): Deno.Command {
  const [program, ...before] = BATON;
  return new Deno.Command(program, { ...options, args: [...before, ...args] });
}
