/**
 * The last resort of a dead man's switch on Windows: the reboot or shutdown when it can't fence its group in time. Only
 * the switch implements these commands, so that no plugin can run one.
 *
 * @module
 */
import { runPowerSteps } from "../power.ts";
import type { LastResort } from "../switch_plan.ts";
import { powerSteps } from "./power.ts";

/** Reboots or shuts down the machine; the argument is the action. */
export const END_MACHINE = "baton:end-machine";
/** Writes the files of a simulated machine; the arguments alternate between a path and its text. */
export const WRITE_FILES = "baton:write-files";

/** Executes a list of these commands. */
export async function runPowerCommands(commands: LastResort["ways"], withinMs: number): Promise<void> {
  for (const [name, ...args] of commands) {
    const action = args[0] === "reboot" ? "reboot" : "shutdown";
    if (name === END_MACHINE) await runPowerSteps(action, powerSteps(action), withinMs);
    if (name !== WRITE_FILES) continue;
    if (await Deno.readTextFile(args[0]!).catch(() => "") === args[1]) return;
    for (let at = 0; at < args.length; at += 2) await Deno.writeTextFile(args[at]!, args[at + 1]!);
  }
}
