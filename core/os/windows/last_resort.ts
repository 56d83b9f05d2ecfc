/**
 * The last resort of a dead man's switch on Windows. Only the switch knows its commands, so that no plugin can run one.
 *
 * @module
 */
import { atMost, elapsed } from "../../base/deadline.ts";
import type { SwitchPlan } from "../os.ts";
import { endMachine } from "../power.ts";
import { TICK_MS } from "../switch_lines.ts";
import { uptimeMs } from "../machine_facts.ts";
import { powerSteps } from "./power.ts";

/** Ends the machine; the action follows. */
export const END_MACHINE = "baton:end-machine";
/** Writes the files of a simulated machine; a path and its text follow, and so on. */
export const WRITE_FILES = "baton:write-files";

/** The time between two looks at whether the deadline has moved, in milliseconds. */
const LOOK_MS = 100;

/** Ends the machine at `deadlineMs` since the boot, or when that was moved to, unless `down` aborts before. */
export async function lastResortAt(
  deadlineMs: number,
  { ways, withinMs, later }: NonNullable<SwitchPlan["lastResort"]>,
  down: AbortSignal,
): Promise<void> {
  const look = async (file: string) => {
    const [pid, ticks = 0] = (await Deno.readTextFile(file)).split(" ").map(Number);
    if (pid === Deno.pid && ticks * TICK_MS > deadlineMs) deadlineMs = ticks * TICK_MS;
  };
  while (uptimeMs() < deadlineMs) {
    const ms = Math.min(LOOK_MS, deadlineMs - uptimeMs());
    await Promise.all([elapsed(ms, down), later === undefined ? null : atMost(ms, look(later))]);
    if (down.aborted) return;
  }
  if (down.aborted) return;
  for (const [name, ...words] of ways) {
    const action = words[0] === "reboot" ? "reboot" : "shutdown";
    if (name === END_MACHINE) await endMachine(action, powerSteps(action), withinMs);
    if (name !== WRITE_FILES) continue;
    if (await Deno.readTextFile(words[0]!).catch(() => "") === words[1]) return;
    for (let at = 0; at < words.length; at += 2) await Deno.writeTextFile(words[at]!, words[at + 1]!);
  }
}
