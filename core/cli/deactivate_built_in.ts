/** The hidden command with which the dead man's switch stops a built-in resource (`core/plugin/built_in_stop.ts`). */
import { builtIns } from "../../plugins/mod.ts";
import { Contexts } from "../agent/contexts.ts";
import { bounded } from "../base/deadline.ts";
import { createOs } from "../os/mod.ts";
import type { BuiltInStop } from "../plugin/built_in_stop.ts";
import { deactivateContext } from "../plugin/context.ts";
import type { PluginLog, ResourcePlugin } from "../plugin/contract.ts";

/** Generous, since the switch has its own time limit for this command. */
const TIMEOUT_MS = 30_000;
const LOG: PluginLog = { debug() {}, info() {}, warn: (text) => console.error(text) };

/** Runs the hidden command. Returns the exit status. */
export async function main(argument: string): Promise<number> {
  try {
    const { type, name, server, options }: BuiltInStop = JSON.parse(argument);
    const plugin = (await builtIns.resource[type]!()).default as ResourcePlugin;
    const contexts = new Contexts(server, await createOs(), { callTimeoutMs: TIMEOUT_MS }, () => LOG, () => 0);
    const subject = { name, options: new Map([[server, { ...options }]]) };
    await bounded(
      new AbortController().signal,
      TIMEOUT_MS,
      (signal) => plugin.deactivate(deactivateContext(contexts.of(subject, signal), "emergency-stop")),
    );
    return 0;
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    return 1;
  }
}
