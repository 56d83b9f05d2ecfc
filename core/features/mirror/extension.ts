import type { Extension, ExtensionHost } from "../../agent/extension.ts";
import { Mirrors } from "./mirrors.ts";
import type { MirrorRecovery } from "./recover_process.ts";
declare module "../../agent/extension.ts" {
  interface AgentApi {
    /** Recovers this server's replica. Returns what was done, or would be. */
    recoverMirror(recovery: MirrorRecovery): Promise<string>;
  }
}

/** Creates the agent extension that runs this server's replicas of mirror disks. */
export function extend({ parts, groups, contexts, background, handle, journal, signal }: ExtensionHost): Extension {
  const { server, keys } = parts;
  groups.mirrorWith(
    new Mirrors({
      get config() {
        return parts.config;
      },
      ...{ server, keys, contexts, background, handle, record: journal.record, signal },
    }),
  );
  const recoverMirror = async (recovery: MirrorRecovery) =>
    (await import("./recover_process.ts")).recoverInChildProcess({ ...parts, url: parts.url ?? "" }, recovery);
  return { api: { recoverMirror } };
}
