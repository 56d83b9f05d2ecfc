/**
 * Starts this program again, for work that has to go on without the agent.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

/** The hidden command of the dead man's switch on Windows. */
export const SWITCH_COMMAND = "__deadmans-switch";
/** Its argument in the process that only starts the switch. */
export const SWITCH_LAUNCH = "launch";
/** The hidden command with which a dead man's switch sends its release. */
export const RELEASE_COMMAND = "__release";
/** The hidden command that WinDRBD starts. */
export const WINDRBD_COMMAND = "__windrbd";
/** The hidden command that simulates for the console. */
export const WHAT_IF_COMMAND = "__what-if";

/** Returns the command line of `baton` with `args`. `program` is another name of the running file. */
export function ownCommand(args: readonly string[], program = Deno.execPath()): [string, ...string[]] {
  if (Deno.build.standalone) return [program, ...args];
  const main = fileURLToPath(new URL("../../main.ts", import.meta.url));
  // Otherwise the runtime first reads all that any command could import.
  return [program, "run", "--quiet", "--allow-all", "--unstable-lazy-dynamic-imports", main, ...args];
}
