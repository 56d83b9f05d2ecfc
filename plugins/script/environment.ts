/**
 * The environment variables of the start and stop programs of the `script` and `exec` resources.
 *
 * @module
 */
import { dirname, isAbsolute } from "node:path";
import type { ActivationReason, DeactivationReason, PluginContext } from "../../core/plugin/contract.ts";
import { scriptOf } from "../../core/plugin/program_finding.ts";

/**
 * The values of `CLP_EVENT`, for scripts written for NEC EXPRESSCLUSTER. They handle a restart as `START`. Its
 * `RECOVER` is not used: there it means that a server has rejoined the cluster, and scripts do nothing or fail.
 */
const EVENTS: Readonly<Record<ActivationReason | DeactivationReason, "START" | "FAILOVER">> = {
  start: "START",
  stop: "START",
  move: "START",
  sweep: "START",
  recover: "START",
  failover: "FAILOVER",
  "emergency-stop": "FAILOVER",
};

/** The values that only an activation has. */
export interface ScriptFacts {
  epoch?: number;
  /** The previous active server, if it was lost. */
  lostServer?: string;
}

/**
 * Returns the environment of a start or stop script: Baton's own variables, and those of EXPRESSCLUSTER. A
 * variable without a meaning here is set but empty, because such scripts compare values and do not check whether a
 * variable is set.
 */
export function scriptEnvironment(
  context: Pick<PluginContext, "name" | "server" | "group" | "servers">,
  reason: ActivationReason | DeactivationReason,
  command: readonly string[],
  { epoch, lostServer = "" }: ScriptFacts = {},
): Record<string, string> {
  const { group = "", servers = [context.server] } = context;
  return {
    BATON_EVENT: reason,
    BATON_GROUP: group,
    BATON_LOST_SERVER: lostServer,
    BATON_RESOURCE: context.name,
    BATON_SERVER: context.server,
    ...(epoch === undefined ? {} : { BATON_EPOCH: String(epoch) }),
    // Always a success: a script starts only after the storage that it depends on, and must stop even if that has
    // failed.
    CLP_DISK: "SUCCESS",
    CLP_EVENT: EVENTS[reason],
    CLP_GROUPNAME: group,
    CLP_RESOURCENAME: context.name,
    CLP_SCRIPT_PATH: directoryOf(command),
    // The preferred server of the group is its home.
    CLP_SERVER: servers[0] === context.server ? "HOME" : "OTHER",
    CLP_SERVER_DOWN: lostServer,
    CLP_SERVER_LOCAL: context.server,
  };
}

function directoryOf(command: readonly string[]): string {
  const file = scriptOf(command) ?? command[0] ?? "";
  return isAbsolute(file) ? dirname(file) : "";
}
