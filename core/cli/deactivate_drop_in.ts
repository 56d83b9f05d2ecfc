/**
 * The hidden command that stops a drop-in resource (a user-supplied plugin) that declares no `guard` commands. It is
 * run by the dead man's switch, the process that stops a group when the agent dies or hangs. It takes the agent's
 * place: the drop-in runs in a host process with its usual permissions and without a lease, as during self-fencing.
 *
 * @module
 */
import { Contexts } from "../agent/contexts.ts";
import { withMark } from "../agent/groups/leftover_processes.ts";
import type { DeactivateOrder } from "../agent/groups/switch_drop_ins.ts";
import { Fault } from "../base/fault.ts";
import { DropIns } from "../drop_ins/drop_ins.ts";
import { MARK_VARIABLE } from "../os/marked_processes.ts";
import { createOs } from "../os/mod.ts";
import { deactivateContext } from "../plugin/context.ts";
import type { PluginLog, ResourcePlugin } from "../plugin/contract.ts";
import { trustDropIn } from "./trust.ts";

/** Generous, since the switch has its own time limit for this command. */
const LOAD_TIMEOUT_MS = 120_000;
const LOG: PluginLog = { debug() {}, info() {}, warn: (text) => console.error(text) };

/** Runs the hidden command. Returns the exit status. */
export async function main(): Promise<number> {
  const order: DeactivateOrder = await new Response(Deno.stdin.readable).json();
  const { type, name, group, server, servers } = order;
  const dropIns = new DropIns({ log: () => LOG, trust: trustDropIn, loadMs: LOAD_TIMEOUT_MS });
  const contexts = new Contexts(server, await createOs(), order.aws, () => LOG, () => 0);
  try {
    const plugin = await dropIns.load(type, "resource", order.file, order.settings) as ResourcePlugin;
    const subject = { name, group, servers, options: new Map([[server, order.options]]) };
    const context = contexts.of(subject, AbortSignal.timeout(order.timeoutMs));
    const mark = Deno.env.get(MARK_VARIABLE);
    await plugin.deactivate(deactivateContext(mark ? withMark(context, mark, name) : context, "emergency-stop"));
    return 0;
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    // Changes in the cloud are left to the next active server. Rebooting or shutting down would not make them either.
    return error instanceof Fault && error.symptom === "no-lease" ? 0 : 1;
  } finally {
    contexts.close();
    await dropIns.close();
  }
}
