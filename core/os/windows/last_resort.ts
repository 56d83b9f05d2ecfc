/**
 * The last resort of a dead man's switch on Windows: the reboot or shutdown when it can't fence its group in time. Only
 * the switch implements these commands, so that no plugin can run one.
 *
 * @module
 */
import { endMachine } from "../power.ts";
import type { LastResort } from "../switch_plan.ts";
import { powerSteps } from "./power.ts";

/** Reboots or shuts down the machine; the argument is the action. */
export const END_MACHINE = "baton:end-machine";
/** Writes the files of a simulated machine; the arguments alternate between a path and its text. */
export const WRITE_FILES = "baton:write-files";

/** Executes a list of these commands. */
export async function takeWays(ways: LastResort["ways"], withinMs: number): Promise<void> {
  for (const [name, ...words] of ways) {
    const action = words[0] === "reboot" ? "reboot" : "shutdown";
    if (name === END_MACHINE) await endMachine(action, powerSteps(action), withinMs);
    if (name !== WRITE_FILES) continue;
    if (await Deno.readTextFile(words[0]!).catch(() => "") === words[1]) return;
    for (let at = 0; at < words.length; at += 2) await Deno.writeTextFile(words[at]!, words[at + 1]!);
  }
}
