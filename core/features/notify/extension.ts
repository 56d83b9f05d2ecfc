/**
 * Connects a running agent with its notifier.
 *
 * @module
 */
import { join } from "node:path";
import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import { Background } from "../../agent/background.ts";
import { handler } from "../../agent/channel/rpc.ts";
import { faultText } from "../../agent/fault_text.ts";
import { atMost } from "../../base/deadline.ts";
import { info, warning } from "../../cluster/reasons.ts";
import { EMPTY_STATE, SavedStateStore } from "./saved_state.ts";
import type { Notifier } from "./notifier.ts";
import { receiverRpc } from "./rpc.ts";

/** The time allowed for saving the notifier's state when the agent stops. */
const SAVE_TIMEOUT_MS = 1_000;

/**
 * Creates the agent extension that sends notifications. An error in the notifier is logged, and does not stop the
 * agent.
 */
export function extend(agent: ExtensionHost): Extension {
  const { parts, engine } = agent;
  const { server, os } = parts;
  const stop = new AbortController();
  let notifier: Notifier | undefined;
  let begun = false;
  const onTrouble = (receiver: string, thrown: unknown) =>
    agent.journal.record([
      thrown === null
        ? info({ kind: "receiver-works", receiver })
        : warning({ kind: "receiver-fails", receiver, message: faultText(thrown) }),
    ]);
  const background = new Background((thrown) => onTrouble("a receiver", thrown));
  const { signal } = stop;
  const run = async (fromStart: boolean) => {
    const { Notifier } = await import("./notifier.ts");
    const { openSender } = await import("./senders/mod.ts");
    const path = join(parts.config.stateDir, "notifications.json");
    const stateStore = new SavedStateStore({ read: () => textIn(path), replace: (text) => replaceSynced(path, text) });
    const savedState = await stateStore.load().catch((thrown) => {
      agent.journal.warn({ kind: "notifications-forgotten", path, message: faultText(thrown) });
      return EMPTY_STATE;
    });
    if (signal.aborted) return;
    const created = notifier = new Notifier(
      {
        server,
        config: () => parts.config,
        view: () => agent.view(),
        ask: agent.ask,
        askedToLeave: (other) => engine.state().peers.get(other)?.heartbeat?.askedToLeave === true,
        savedState,
        save: (savedState) => stateStore.save(savedState),
        openSender: ({ to }) => openSender(to, os, parts.config.aws),
        onTrouble,
      },
      signal,
      (work) => void background.spawn(work),
    );
    const running = created.run();
    // A group may have failed over to this server while the notifier was loading.
    if (fromStart) agent.journal.recent().forEach((line) => created.readLine(line));
    agent.journal.onLine((line) => created.readLine(line));
    await running;
  };
  // An agent without receivers never loads the notifier.
  const begin = (fromStart: boolean) => {
    if (begun || parts.config.notify.length === 0) return;
    begun = true;
    background.spawn(run(fromStart));
  };
  return {
    handlers: [handler(receiverRpc, (request, { server }) => notifier?.handleRpc(request, server) ?? null)],
    start: () => begin(true),
    reconfigured: () => begin(false),
    beforeFinalAction: async () => await notifier?.flushBeforeExit(),
    // The other servers report the remaining problems, and the next agent reports the undelivered events.
    async end(gracefully) {
      stop.abort();
      if (gracefully && notifier) await atMost(SAVE_TIMEOUT_MS, notifier.save());
    },
  };
}

async function textIn(path: string): Promise<string | null> {
  try {
    return await Deno.readTextFile(path);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return null;
    throw thrown;
  }
}
