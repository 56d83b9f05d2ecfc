/**
 * The `script` resource: a pair of user programs, one that starts a service and one that stops it.
 *
 * @module
 */
import { measured } from "../../core/base/durations.ts";
import type { PluginContext, ResourcePlugin, StopCommands } from "../../core/plugin/contract.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { assertSucceeded } from "../lib/program_verdict.ts";
import { scriptEnvironment } from "./environment.ts";
import { isRelativePath } from "../../core/base/relative_path.ts";

/** Options of `script`. */
export interface ScriptOptions {
  start: string[];
  stop: string[];
}

const script: ResourcePlugin<ScriptOptions> = {
  kind: "resource",
  description: "Starts and stops a service with your own programs.",
  options: {
    start: {
      type: "strings",
      command: true,
      required: true,
      description:
        "program and arguments that start the service and then exit; exit status 0 means that the service is running",
    },
    stop: {
      type: "strings",
      command: true,
      required: true,
      description: "program and arguments that stop the service and then exit; the exit status must be 0 even if the " +
        "service was not running",
    },
  },
  defaults: { activateTimeoutMs: 120_000, deactivateTimeoutMs: 120_000, activateRetries: 0 },

  validate: ({ start, stop }) => [...programProblems("start", start), ...programProblems("stop", stop)],

  async activate(context) {
    await runScript(context, "start", scriptEnvironment(context, context.reason, context.options.start, context));
  },

  async deactivate(context) {
    await runScript(context, "stop", scriptEnvironment(context, context.reason, context.options.stop));
  },

  preflight: ({ name, options: { start, stop } }) =>
    Promise.all([programFinding(name, "start", start), programFinding(name, "stop", stop)]),

  stopTraits: () => ({ fencedBy: "stop", programs: true }),

  stopPlan(context): Promise<StopCommands> {
    const stop = context.options.stop as [string, ...string[]];
    // The dead man's switch, which runs this command if the agent dies, can't set variables, but env(1) can. The script
    // sees the death of the agent as a failover.
    const variables = Object.entries(scriptEnvironment(context, "emergency-stop", stop)).map(([name, value]) =>
      `${name}=${value}`
    );
    return Promise.resolve({ stop: [["env", ...variables, ...stop]] });
  },
};

export default script;

function programProblems(option: string, [program = ""]: readonly string[]): string[] {
  if (!isRelativePath(program)) return [];
  return [
    `the option \`${option}\` begins with the relative path ${program}; ` +
    "use an absolute path, or the name of a program in PATH",
  ];
}

async function runScript(
  context: PluginContext<ScriptOptions>,
  which: "start" | "stop",
  env: Record<string, string>,
): Promise<void> {
  const command = context.options[which] as [string, ...string[]];
  const result = await context.exec(command, { env });
  assertSucceeded(which, command[0], result);
  context.log.info(`${which}: ${command[0]} succeeded after ${measured(result.elapsedMs)}`);
}
