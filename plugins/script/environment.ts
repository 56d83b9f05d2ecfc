import type { ActivationReason, DeactivationReason, PluginContext } from "../../core/plugin/contract.ts";

/** The events of the guide's product, which knows no others. */
const EVENTS: Readonly<Record<ActivationReason | DeactivationReason, "START" | "FAILOVER" | "RECOVER">> = {
  start: "START",
  stop: "START",
  move: "START",
  sweep: "START",
  failover: "FAILOVER",
  "emergency-stop": "FAILOVER",
  recover: "RECOVER",
};

/** Facts that only an activation has. */
export interface ScriptFacts {
  epoch?: number;
  /** The server that was lost while it carried the group. */
  lostServer?: string;
}

/**
 * Returns the environment of a start or stop script: Baton's own variables, and those of the guide's product. A
 * variable without a meaning here is set but empty, because such scripts compare values and do not check whether a
 * variable is set.
 */
export function scriptEnvironment(
  context: Pick<PluginContext, "name" | "server" | "group" | "servers">,
  reason: ActivationReason | DeactivationReason,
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
    CLP_EVENT: EVENTS[reason],
    CLP_GROUPNAME: group,
    CLP_RESOURCENAME: context.name,
    // The preferred server of the group is its home.
    CLP_SERVER: servers[0] === context.server ? "HOME" : "OTHER",
    CLP_SERVER_DOWN: lostServer,
    CLP_SERVER_LOCAL: context.server,
  };
}
