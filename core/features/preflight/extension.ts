import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import type { PreflightState } from "../../agent/reports.ts";
import { pathViews, unclearServers } from "../../agent/view.ts";
import { preflightQuestion } from "./question.ts";
import { PreflightRunner } from "./runner.ts";
declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** Checks whether this server, or all servers, could take their groups. */
    preflight(all: boolean): Promise<PreflightState>;
  }
}

/** Lets an agent run preflights, on a schedule and for somebody who waits. */
export function extend({ parts, engine, contexts, ask, interconnect, marks, journal }: ExtensionHost): Extension {
  const runner = new PreflightRunner({
    get config() {
      return parts.config;
    },
    server: parts.server,
    version: parts.version ?? "unknown",
    os: parts.os,
    contexts,
    ask: (peer, asked, signal) => ask(peer, preflightQuestion, asked, signal),
    paths: () => pathViews(interconnect()?.paths() ?? []),
    unclear: () => unclearServers(engine.view()),
    groups: () => engine.view().groups,
    isOwnMark: (mark) => marks.isOwn(mark),
    record: journal.record,
  });
  return {
    api: { preflight: (all) => runner.now(all) },
    handlers: [runner.handler],
    start: () => runner.start(),
    view: () => ({ preflight: runner.state }),
    close: () => runner.close(),
  };
}
