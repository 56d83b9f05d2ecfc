/**
 * Wraps an OCF resource agent as a Baton resource type. In this file, "agent" on its own means the OCF agent.
 *
 * @module
 */
import { join } from "node:path";
import { measured } from "../../core/base/durations.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { Claim, PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { errorFinding, type Finding, okFinding, unknownFinding } from "../../core/plugin/finding.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { isInconclusive } from "../lib/program_verdict.ts";
import { actionEnvironment, type OcfAgent, runAction } from "./agent.ts";
import { OCF, ocfReason, ocfStatusName, ocfSucceeded, ocfSymptom, ocfUnable } from "./exit_codes.ts";
import { isSecret, optionNameOf, optionsOf } from "./options.ts";

/** A monitor action without an interval is a probe, which expects nothing to run. */
const PROBE = { OCF_RESKEY_CRM_meta_interval: "0" };
/** A shell script that runs a probe, and succeeds only if it reports "not running". */
const IS_NOT_RUNNING_SCRIPT = `"$@"; [ $? -eq ${OCF.notRunning} ]`;
/** The message of `check_binary` in the agents' shell library. */
const MISSING_COMMAND = /couldn't find command: (\S+)/;
const PATH = /(?<![\w/])\/[\w./-]*\w/;

/** Returns the resource type for an OCF resource agent, which runs the agent's `start` and `stop` actions. */
export function ocfResource(type: string, agent: OcfAgent): ResourcePlugin {
  const { parameters, actions, description } = agent.metaData;
  const secrets = parameters.filter(({ name }) => isSecret(name)).map(({ name }) => optionNameOf(name));
  const sealed = new SealedEnvironment();
  /**
   * Returns the command line of an action for the dead man's switch, which stops the resource if Baton's agent dies.
   */
  const standaloneCommand = async (action: "stop" | "monitor", context: PluginContext, limitMs?: number) => {
    const env = { ...actionEnvironment(agent, action, context, limitMs), ...action === "monitor" ? PROBE : {} };
    const command = [agent.file, action];
    return secrets.some((name) => context.options[name] !== undefined)
      ? await sealed.command(`${action} ${context.name}`, env, command)
      : ["env", ...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...command] as const;
  };
  return {
    kind: "resource",
    description: `Runs the OCF agent ${agent.name}: ${description}.`,
    options: optionsOf(parameters),
    claims: ocfClaims(agent),
    ...actions.has("promote") && {
      caveat: `Baton starts and stops ${agent.name}, but never promotes it, so a read-only replica would count as ` +
        "a working service. Use this OCF agent only with shared or mirrored data; for replication, see the example " +
        "configurations (recipes) redis and patroni",
    },
    defaults: {
      activateTimeoutMs: actions.get("start")?.timeoutMs ?? 20_000,
      deactivateTimeoutMs: actions.get("stop")?.timeoutMs ?? 20_000,
      activateRetries: 0,
    },
    // Secrets reach the dead man's switch in a file that is read line by line.
    validate: (options) =>
      Object.entries(options)
        .filter(([, value]) => typeof value === "string" && value.includes("\n"))
        .map(([name]) => `${name} contains a line break; an OCF parameter must be a single line`),
    companion: (options, name) => ({ type, options: { ...options, instance: name } }),

    async preflight(context) {
      const program = await programFinding(context.name, "type", [agent.file]);
      if (program.status !== "ok" || !actions.has("validate-all")) return [program];
      return [program, validationFinding(context.name, agent, await runAction(agent, "validate-all", context))];
    },

    async activate(context) {
      const result = await runAction(agent, "start", context);
      if (!ocfSucceeded(result.status) && result.status !== OCF.runningPromoted) {
        throw actionFault(agent, "start", result);
      }
      context.log.info(`${agent.name} started after ${measured(result.elapsedMs)}`);
    },

    async deactivate(context) {
      const result = await runAction(agent, "stop", context);
      // A resource that does not run counts as stopped. The standard requires status 0 then, but not all agents return
      // it.
      if (!ocfSucceeded(result.status) && result.status !== OCF.notRunning) throw actionFault(agent, "stop", result);
      await Promise.all(["stop", "monitor"].map((action) => sealed.remove(`${action} ${context.name}`)));
      context.log.info(`${agent.name} stopped after ${measured(result.elapsedMs)}`);
    },

    stopTraits: () => ({ fencedBy: "stop", programs: true, probed: true, monitorsItself: true }),

    stopPlan: async (context) => ({
      stop: [await standaloneCommand("stop", context, context.deactivation?.timeoutMs)],
      probe: [["sh", "-c", IS_NOT_RUNNING_SCRIPT, "is-down", ...await standaloneCommand("monitor", context)]],
    }),
  };
}

function validationFinding(subject: PluginContext["name"], { name }: OcfAgent, result: ExecResult): Finding {
  const reason = ocfReason(result) ?? ocfStatusName(result.status);
  // Before the activation the resource normally does not run.
  if (result.status === OCF.success || result.status === OCF.notRunning) {
    return okFinding(subject, `the OCF agent ${name} accepts its parameters`);
  }
  const remedy = `run the OCF agent's validate-all action manually, as the user that runs the Baton agent`;
  if (result.status === OCF.unimplemented || isInconclusive(result.status)) {
    return unknownFinding(
      subject,
      FAULT_CODES.internal,
      `the parameters of the resource "${subject}" were not checked, because the OCF agent ${name} ` +
        `can't validate them: ${reason}`,
    );
  }
  const finding = errorFinding(
    subject,
    FAULT_CODES.program,
    `the OCF agent ${name} rejects its parameters (OCF result: ${ocfStatusName(result.status)}): ${reason}`,
    remedy,
    "program-failed",
  );
  // Agents differ in their status for a missing file. "Not configured" means that the parameters are wrong on every
  // server, unless the message names a path.
  const missing = MISSING_COMMAND.exec(reason)?.[1] ??
    (result.status === OCF.notConfigured ? PATH.exec(reason)?.[0] : true);
  return missing === undefined ? finding : { ...finding, missing };
}

function actionFault({ name }: OcfAgent, action: string, result: ExecResult): Fault {
  const reason = ocfReason(result) ?? "no output";
  const code = ocfUnable(result.status) ? FAULT_CODES.internal : FAULT_CODES.program;
  return new Fault(code, `${action}: the OCF agent ${name} failed with ${ocfStatusName(result.status)}: ${reason}`, {
    symptom: ocfSymptom(result.status),
    remedy: "run baton check --here, which asks the OCF agent to validate its parameters",
  });
}

// Claims are the things that a resource uses exclusively. An agent's meta-data marks a parameter as unique, but does
// not say what kind of thing it is. This table supplies that for agents that can conflict with other types.

/** Claims by agent. IPaddr2 configures the address that awsvip assigns to the interface, so their claims differ. */
const KNOWN_CLAIMS: Readonly<Record<string, readonly Claim[]>> = {
  "heartbeat:IPaddr": [{ what: "IP address", options: ["ip"], within: "cluster" }],
  "heartbeat:IPaddr2": [{ what: "IP address", options: ["ip"], within: "cluster" }],
  "heartbeat:IPv6addr": [{ what: "IP address", options: ["ipv6addr"], within: "cluster" }],
  "heartbeat:aws-vpc-move-ip": [{ what: "IP address", options: ["ip"], within: "cluster" }],
  "heartbeat:awsvip": [{ what: "secondary private IP", options: ["secondary_private_ip"], within: "cluster" }],
  "heartbeat:awseip": [{ what: "Elastic IP", options: ["allocation_id"], within: "cluster" }],
  "heartbeat:aws-vpc-route53": [{ what: "DNS record", options: ["fullname", "hostedzoneid"], within: "cluster" }],
  "heartbeat:Filesystem": [
    { what: "mount point", options: ["directory"], within: "server" },
    { what: "block device", options: ["device"], within: "server" },
  ],
};

/** Returns the claims of an agent: those in the table, and each parameter that its meta-data calls unique. */
function ocfClaims({ provider, name, metaData: { parameters } }: OcfAgent): Claim[] {
  const has = (option: string) => parameters.some((parameter) => parameter.name === option);
  const known = (KNOWN_CLAIMS[`${provider}:${name}`] ?? []).filter(({ options }) => options.every(has));
  const declared = parameters.filter((each) => each.unique && !known.some(({ options }) => options.includes(each.name)))
    .map((each) => ({
      what: `${each.name} of ${name}`,
      options: [optionNameOf(each.name)],
      within: "server" as const,
    }));
  return [...known, ...declared];
}

// Passes environments with secrets to the dead man's switch. Its commands are process arguments, which any user can
// read. So the environment is written to a file that only the account of Baton's agent can read.

/** Reads lines `NAME=value`, exports them unchanged, and replaces itself by the program that follows. */
const EXPORT = 'while IFS= read -r line; do export "$line"; done <"$0"; exec "$@"';

/** The environment files of the resources of one type. */
class SealedEnvironment {
  readonly #directories = new Map<string, string>();

  /** Returns the command that runs `command` with `env`, which is written to a file of the resource. */
  async command(
    resource: string,
    env: Readonly<Record<string, string>>,
    command: readonly string[],
  ): Promise<[string, ...string[]]> {
    await this.remove(resource);
    const directory = await Deno.makeTempDir({ prefix: "baton-ocf-" });
    this.#directories.set(resource, directory);
    const file = join(directory, "environment");
    const lines = Object.entries(env).map(([name, value]) => `${name}=${value}\n`);
    await Deno.writeTextFile(file, lines.join(""), { mode: 0o600, createNew: true });
    return ["sh", "-c", EXPORT, file, ...command];
  }

  /** Removes the file of a stopped resource. */
  async remove(resource: string): Promise<void> {
    const directory = this.#directories.get(resource);
    this.#directories.delete(resource);
    if (directory !== undefined) await Deno.remove(directory, { recursive: true }).catch(() => {});
  }
}
