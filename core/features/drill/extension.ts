import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import { elapsed } from "../../base/deadline.ts";
import { Drills } from "./drills.ts";
declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** Rehearses failovers. */
    drills: Pick<Drills, "begin" | "end">;
  }
}

/** Lets an agent take part in drills. */
export function extend(host: ExtensionHost): Extension {
  const { parts } = host;
  const drills = new Drills({
    server: parts.server,
    config: () => parts.config,
    noPower: parts.noPower ?? false,
    nowMs: () => host.clock.nowMs(),
    after: (ms) => elapsed(ms, host.signal),
    seen: host.view,
    request: host.request,
    ask: host.ask,
    record: host.journal.record,
    isolation: host.isolation,
    stop: (other) => host.arbiters.fencing.stopForDrill(other),
    kill: () => Deno.kill(Deno.pid, "SIGKILL"),
    spawn: (work) => void host.background.spawn(work),
  });
  return { api: { drills }, handlers: drills.handlers };
}
