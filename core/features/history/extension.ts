import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import { historyOf } from "./agent_history.ts";

/** Creates the agent extension that writes the history and answers queries about it. */
export function extend(host: ExtensionHost): Extension {
  const { parts, engine, journal, clock, background, interconnect, signal, waitForLowLoad } = host;
  const history = historyOf(parts, engine, journal, clock);
  return {
    api: { history },
    handlers: history.handlers,
    recorder: history.recorder,
    start: () => void background.spawn(history.watch(interconnect()!, signal, waitForLowLoad)),
    view: () => ({ changes: history.changes.view(), history: history.problem }),
    reconfigured: () => void background.spawn(history.watchPeerExits(interconnect()!, signal)),
    flush: () => history.close(),
    end: () => history.end(),
  };
}
