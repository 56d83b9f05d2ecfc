/**
 * Connects a running agent with its notifier.
 *
 * @module
 */
import { join } from "node:path";
import type { Agent, AgentParts } from "../../agent/agent.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import { Background } from "../../agent/background.ts";
import { type Handler, handler } from "../../agent/channel/question.ts";
import { faultText } from "../../agent/fault_text.ts";
import { atMost } from "../../base/deadline.ts";
import { elapsed } from "../../base/pause.ts";
import { info, warning } from "../../cluster/reasons.ts";
import { KeptMemory, NO_MEMORY } from "./memory.ts";
import type { Notifier } from "./notifier.ts";
import { receiverQuestion } from "./question.ts";

/** The time between two looks whether a new file has the first receiver, in milliseconds. */
const LOOK_MS = 1_000;
/** The time that the disk has for the memory of an agent that ends, in milliseconds. */
const KEEP_MS = 1_000;

/** The notifications of one run of an agent. */
export class Notifications {
  #notifier: Notifier | undefined;
  readonly #stop = new AbortController();
  /** For the parts of the agent. */
  readonly handler: Handler = handler(
    receiverQuestion,
    (asked, { server }) => this.#notifier?.answer(asked, server) ?? null,
  );

  readonly farewell = (): Promise<void> => this.#notifier?.farewell() ?? Promise.resolve();

  /** Begins to send. An error of the notifier itself gets into the journal, and does not end the agent. */
  start(agent: Agent, parts: AgentParts): void {
    const { server, os } = parts;
    const onTrouble = (receiver: string, thrown: unknown) =>
      agent.journal.record([
        thrown === null
          ? info({ kind: "receiver-works", receiver })
          : warning({ kind: "receiver-fails", receiver, message: faultText(thrown) }),
      ]);
    const background = new Background((thrown) => onTrouble("its receiver", thrown));
    const { signal } = this.#stop;
    const run = async () => {
      const fromStart = parts.config.notify.length > 0;
      // The agent puts a new file into its parts. One without receivers never loads the notifier.
      while (parts.config.notify.length === 0) if (!await elapsed(LOOK_MS, signal)) return;
      const { Notifier } = await import("./notifier.ts");
      const { openSender } = await import("./senders/mod.ts");
      const path = join(parts.config.stateDir, "notifications.json");
      const kept = new KeptMemory({ read: () => textIn(path), replace: (text) => replaceSynced(path, text) });
      const memory = await kept.recall().catch((thrown) => {
        agent.journal.warn({ kind: "notifications-forgotten", path, message: faultText(thrown) });
        return NO_MEMORY;
      });
      if (signal.aborted) return;
      const notifier = this.#notifier = new Notifier(
        {
          server,
          config: () => parts.config,
          view: () => agent.view(),
          ask: agent.ask,
          askedToLeave: agent.askedToLeave,
          memory,
          keep: (memory) => kept.keep(memory),
          openSender: ({ to }) => openSender(to, os, parts.config.aws),
          onTrouble,
        },
        signal,
        (work) => void background.spawn(work),
      );
      const running = notifier.run();
      // A group may have come here while the notifier was loaded.
      if (fromStart) agent.journal.recent().forEach((line) => notifier.readLine(line));
      agent.journal.onLine((line) => notifier.readLine(line));
      await running;
    };
    background.spawn(run());
  }

  /**
   * Ends all attempts at once. The other servers report the problems that are left, and the next agent the events.
   * `inOrder`: there is time to wait for the disk.
   */
  async close(inOrder: boolean): Promise<void> {
    this.#stop.abort();
    if (inOrder && this.#notifier) await atMost(KEEP_MS, this.#notifier.keep());
  }
}

async function textIn(path: string): Promise<string | null> {
  try {
    return await Deno.readTextFile(path);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return null;
    throw thrown;
  }
}
