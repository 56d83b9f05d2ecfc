import { measured } from "../../core/base/durations.ts";
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { PluginContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { broken, type Finding, fine, unclear } from "../../core/plugin/finding.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { actionEnvironment, type OcfAgent, runAction } from "./agent.ts";
import { ocfClaims } from "./claims.ts";
import { OCF, ocfReason, ocfSucceeded, ocfSymptom, ocfUnable, ocfWords } from "./exit_codes.ts";
import { couldNotLook } from "../lib/program_verdict.ts";
import { isSecret, optionsOf, parameterOf } from "./options.ts";
import { SealedEnvironment } from "./sealed_environment.ts";

/** A monitor action without an interval is a probe, which expects nothing to run. */
const PROBE = { OCF_RESKEY_CRM_meta_interval: "0" };
/** Runs a probe. Only one status says that nothing runs. */
const SAYS_NOT_RUNNING = `"$@"; [ $? -eq ${OCF.notRunning} ]`;

/** Returns the resource of an agent, which runs its actions `start` and `stop`. */
export function ocfResource(type: string, agent: OcfAgent): ResourcePlugin {
  const { parameters, actions, description } = agent.metaData;
  const secrets = parameters.filter(({ name }) => isSecret(name)).map(({ name }) => parameterOf(name));
  const sealed = new SealedEnvironment();
  /** Returns the command line of an action for the dead man's switch. */
  const alone = async (action: "stop" | "monitor", context: PluginContext, limitMs?: number) => {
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
    defaults: {
      activateTimeoutMs: actions.get("start")?.timeoutMs ?? 20_000,
      deactivateTimeoutMs: actions.get("stop")?.timeoutMs ?? 20_000,
      activateRetries: 0,
    },
    // Secrets reach the dead man's switch in a file that is read line by line.
    validate: (options) =>
      Object.entries(options)
        .filter(([, value]) => typeof value === "string" && value.includes("\n"))
        .map(([name]) => `${name} has more than one line: an agent accepts only one`),
    companion: (options, name) => ({ type, options: { ...options, instance: name }, grace: false }),

    async preflight(context) {
      const program = await programFinding(context.name, "type", [agent.file]);
      if (program.status !== "ok" || !actions.has("validate-all")) return [program];
      return [program, validated(context.name, agent, await runAction(agent, "validate-all", context))];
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

    guard: async (context) => [await alone("stop", context, context.deactivation?.timeoutMs)],

    isDown: async (context) => [["sh", "-c", SAYS_NOT_RUNNING, "is-down", ...await alone("monitor", context)]],
  };
}

function validated(subject: PluginContext["name"], { name }: OcfAgent, result: ExecResult): Finding {
  const said = ocfReason(result) ?? ocfWords(result.status);
  // Before the activation the resource normally does not run.
  if (result.status === OCF.success || result.status === OCF.notRunning) {
    return fine(subject, `${name} accepts its parameters`);
  }
  const remedy = `run ${name} validate-all yourself, with the account of the agent`;
  if (result.status === OCF.unimplemented || couldNotLook(result.status)) {
    return unclear(subject, FAULT_CODES.internal, `${name} can't check its parameters: ${said}`);
  }
  return broken(
    subject,
    FAULT_CODES.program,
    `${name} refuses its parameters: ${ocfWords(result.status)}: ${said}`,
    remedy,
    "program-failed",
  );
}

function actionFault({ name }: OcfAgent, action: string, result: ExecResult): Fault {
  const said = ocfReason(result) ?? "it printed no message";
  const code = ocfUnable(result.status) ? FAULT_CODES.internal : FAULT_CODES.program;
  return new Fault(code, `${action}: the OCF agent ${name} ended with ${ocfWords(result.status)}: ${said}`, {
    symptom: ocfSymptom(result.status),
    remedy: "run baton check --here, which makes the agent check its parameters",
  });
}
