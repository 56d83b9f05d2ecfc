/**
 * The `exec` resource: a user's program, in any language, that Baton runs with the argument start, stop or monitor.
 *
 * @module
 */
import { measured } from "../../core/base/durations.ts";
import { defined } from "../../core/base/defined.ts";
import type {
  ActivationReason,
  DeactivationReason,
  PluginContext,
  ResourcePlugin,
  StopCommands,
} from "../../core/plugin/contract.ts";
import { EXEC_OPTIONS, execEnvironment, type ExecFacts, type ExecOptions, execProblems, runExec } from "./program.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { assertSucceeded } from "../lib/program_verdict.ts";
import { scriptEnvironment, type ScriptFacts } from "../script/environment.ts";

const exec: ResourcePlugin<ExecOptions> = {
  kind: "resource",
  description: "A plugin in any language: one program that Baton runs with the argument start, stop or monitor.",
  options: EXEC_OPTIONS,
  defaults: { activateTimeoutMs: 120_000, deactivateTimeoutMs: 120_000, activateRetries: 0 },
  validate: execProblems,
  companion: (options) => ({ type: "exec", options: { ...options } }),
  preflight: async ({ name, options: { command } }) => [await programFinding(name, "command", command)],
  activate: (context) => run(context, "start", context.reason, context),
  deactivate: (context) => run(context, "stop", context.reason),

  stopTraits: () => ({ fencedBy: "stop", programs: true, monitorsItself: true }),

  stopPlan(context): Promise<StopCommands> {
    const stop: [string, ...string[]] = [...context.options.command, "stop"] as unknown as [string, ...string[]];
    // The dead man's switch, which runs this command if the agent dies, can't set variables, but env(1) can. The
    // program sees the death of the agent as a failover.
    const env = execEnvironment(context, "stop", scriptEnvironment(context, "emergency-stop", stop));
    return Promise.resolve({
      stop: [["env", ...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...stop]],
    });
  },
};

export default exec;

async function run(
  context: PluginContext<ExecOptions>,
  verb: "start" | "stop",
  event: ActivationReason | DeactivationReason,
  { epoch, lostServer }: ScriptFacts = {},
): Promise<void> {
  const known = { ...defined({ epoch, lostServer }) };
  const facts: ExecFacts = { event, ...known };
  const result = await runExec(context, verb, facts, scriptEnvironment(context, event, context.options.command, known));
  const program = context.options.command[0]!;
  assertSucceeded(verb, program, result);
  context.log.info(`${verb}: ${program} succeeded after ${measured(result.elapsedMs)}`);
}
