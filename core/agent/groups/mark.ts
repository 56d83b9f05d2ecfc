import { createHash } from "node:crypto";
import { MARK_VARIABLE, RESOURCE_VARIABLE } from "../../os/marked_processes.ts";
import type { PluginContext } from "../../plugin/contract.ts";

/**
 * Returns the mark of everything that this server runs for a group. The state folder belongs to one agent only, so two
 * agents on one machine never take each other's processes for their own. The mark begins and ends with a colon, so that
 * no mark is the beginning of another.
 */
export function markOf(stateDir: string, server: string, group: string): string {
  return `:${createHash("sha256").update([stateDir, server, group].join("\0")).digest("hex").slice(0, 32)}:`;
}

/** Returns a context in which every process carries the mark, and is a member of `resource` if there is one. */
export function withMark(context: PluginContext, mark: string, resource?: string): PluginContext {
  const environment = { [MARK_VARIABLE]: mark, ...(resource === undefined ? {} : { [RESOURCE_VARIABLE]: resource }) };
  return {
    ...context,
    environment,
    exec: (command, options = {}) => context.exec(command, { ...options, env: { ...options.env, ...environment } }),
  };
}
