/**
 * Runs the actions of an OCF resource agent, with the environment that the standard defines. In this directory, "agent"
 * means an OCF agent.
 *
 * @module
 */
import { remainingMs } from "../../core/base/deadline.ts";
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { OcfMetaData } from "./meta_data.ts";
import { optionNameOf } from "./options.ts";

/** The location of an agent, and its meta-data. */
export interface OcfAgent {
  /** The provider in `ocf:heartbeat:Dummy`. */
  provider: string;
  name: string;
  file: string;
  /** The directory that the standard calls OCF_ROOT. */
  root: string;
  metaData: OcfMetaData;
}

/** The actions that Baton uses. */
export type OcfActionName = "start" | "stop" | "monitor" | "validate-all";

/** Returns the environment of an agent without the parameters of a resource. */
export function agentEnvironment(agent: Pick<OcfAgent, "provider" | "name" | "root">): Record<string, string> {
  return {
    OCF_ROOT: agent.root,
    OCF_RA_VERSION_MAJOR: "1",
    OCF_RA_VERSION_MINOR: "1",
    OCF_RESOURCE_PROVIDER: agent.provider,
    OCF_RESOURCE_TYPE: agent.name,
    // A service manager may set a short PATH, but agents need these directories for their tools.
    PATH: `${Deno.env.get("PATH") ?? ""}:/usr/sbin:/sbin:/usr/bin:/bin`,
    // Empty, so that agents write their messages to standard error, where Baton reads them.
    HA_LOGFACILITY: "",
    HA_LOGFILE: "",
    HA_debug: "0",
  };
}

/** Returns the environment of an action. Agents kill their service shortly before `limitMs` is over. */
export function actionEnvironment(
  agent: OcfAgent,
  action: OcfActionName,
  { name, server, options }: Pick<PluginContext, "name" | "server" | "options">,
  limitMs: number | undefined,
  /** The name of the resource. Its automatic monitor has a different name, but checks the same instance. */
  instance: string = name,
): Record<string, string> {
  const timeoutMs = limitMs ?? agent.metaData.actions.get(action)?.timeoutMs;
  const parameters = agent.metaData.parameters.flatMap((parameter) => {
    const value = options[optionNameOf(parameter.name)];
    return value === undefined ? [] : [[`OCF_RESKEY_${parameter.name}`, String(value)]];
  });
  return {
    ...agentEnvironment(agent),
    ...Object.fromEntries(parameters),
    OCF_RESOURCE_INSTANCE: instance,
    OCF_CHECK_LEVEL: "0",
    OCF_RESKEY_CRM_meta_name: action,
    OCF_RESKEY_CRM_meta_on_node: server,
    // Agents treat a monitor action without an interval as a probe for leftovers.
    ...(action === "monitor" ? { OCF_RESKEY_CRM_meta_interval: "10000" } : {}),
    ...(timeoutMs === undefined ? {} : { OCF_RESKEY_CRM_meta_timeout: String(timeoutMs) }),
  };
}

/** Runs an action. A non-zero status is a result. */
export function runAction(
  agent: OcfAgent,
  action: OcfActionName,
  context: PluginContext,
  instance?: string,
): Promise<ExecResult> {
  const leftMs = remainingMs(context.signal);
  // Rounded up: agents truncate to seconds, and would lose a whole one for the moments since the call began.
  const callMs = leftMs === undefined ? undefined : Math.ceil(leftMs / 100) * 100;
  // A stop gets its configured timeout: self-fencing may be extended while it runs, and Baton enforces that limit
  // itself.
  const limitMs = action === "stop" ? context.deactivation?.timeoutMs ?? callMs : callMs;
  return context.exec([agent.file, action], { env: actionEnvironment(agent, action, context, limitMs, instance) });
}
