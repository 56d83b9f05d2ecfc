import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import type { PreflightState } from "../../agent/reports.ts";
import { pathViews, unclearServers } from "../../agent/view.ts";
import { availableBytes } from "../../os/memory.ts";
import { preflightRpc } from "./rpc.ts";
import { PreflightRunner } from "./runner.ts";
declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** Checks whether this server, or all servers, could run their groups. */
    preflight(all: boolean): Promise<PreflightState>;
  }
}

/** Lets an agent run preflights (checks that its server could run its groups), on a schedule and on request. */
export function extend(host: ExtensionHost): Extension {
  const { parts, engine, contexts, ask, interconnect, marks, journal, arbiters, readiness, background } = host;
  const runner: PreflightRunner = new PreflightRunner({
    get config() {
      return parts.config;
    },
    server: parts.server,
    version: parts.version ?? "unknown",
    os: parts.os,
    contexts,
    ask: (peer, request, signal) => ask(peer, preflightRpc, request, signal),
    paths: () => pathViews(interconnect()?.paths() ?? []),
    unclear: () => unclearServers(engine.view()),
    view: () => engine.view(),
    isOnline: (group) => engine.queries.status(group) === "online",
    troubles: host.troubles,
    calm: host.waitForLowLoad,
    availableBytes,
    probeWitness: async () => {
      await arbiters.writeProbe?.probeNow();
      return arbiters.writeProbe?.obstacles() ?? [];
    },
    publish: () => {
      readiness.publish();
      host.cloudProbes.followPreflight(runner.state.own, () => runner.recheck());
    },
    isOwnMark: (mark) => marks.isOwn(mark),
    record: journal.record,
  });
  readiness.add(runner);
  return {
    api: { preflight: (all) => runner.now(all) },
    handlers: [runner.handler],
    start: () => runner.start(),
    receive({ from, obstacles }) {
      const fetching = runner.receive(from, obstacles);
      if (fetching) background.spawn(fetching);
    },
    view: () => ({ preflight: runner.state }),
    close: () => runner.close(),
  };
}
