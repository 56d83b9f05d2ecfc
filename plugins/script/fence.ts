/**
 * Runs a program that stops a server: for power switches, hypervisors and others.
 *
 * @module
 */
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { FenceContext, FencePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { normal } from "../../core/plugin/verdict.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { couldNotLook, lastLine, symptomOfStatus } from "../lib/program_verdict.ts";
import { isRelativePath } from "../../core/base/relative_path.ts";

/** Options of `script`. */
export interface ScriptOptions {
  command: string[];
  ready?: string[];
  machine?: string;
}

const script: FencePlugin<ScriptOptions> = {
  kind: "fence",
  description: "Stops a silent server with your own program. Exit status 0 means that the server is certainly off.",
  options: {
    command: {
      type: "strings",
      command: true,
      required: true,
      description:
        "program and arguments; exit status 0 only if nothing runs on BATON_TARGET any more; any other: not known",
    },
    ready: {
      type: "strings",
      command: true,
      description: "program and arguments that check whether command would work, without stopping anything",
    },
    machine: {
      type: "string",
      description:
        "what the program needs to know about a server, such as its power outlet; passed as BATON_TARGET_MACHINE",
    },
  },
  defaults: { intervalMs: 300_000, timeoutMs: 300_000 },

  preflight: async ({ name, options: { command } }) => [await programFinding(name, "command", command)],

  validate: ({ command, ready }) => [
    ...programProblems("command", command),
    ...(ready === undefined ? [] : programProblems("ready", ready)),
  ],

  async ready(context) {
    const { ready, command } = context.options;
    if (ready === undefined) return normal(`${command[0]} would run; there is no ready command that could check it`);
    const result = await run(context, "ready", ready);
    if (result.status === 0) return normal(lastLine(result) ?? `${ready[0]} succeeded`);
    const facts = { symptom: symptomOfStatus(result.status), message: failure(ready, result) };
    // The program could not check, so it has not found a problem either.
    if (couldNotLook(result.status)) {
      return { status: "unknown", code: FAULT_CODES.internal, ...facts };
    }
    return { status: "error", code: FAULT_CODES.program, ...facts };
  },

  async stop(context) {
    const { command } = context.options;
    const result = await run(context, "stop", command);
    if (result.status === 0) return `${command[0]} ended with status 0: ${lastLine(result) ?? "it printed no message"}`;
    throw new Fault(FAULT_CODES.program, failure(command, result), {
      symptom: symptomOfStatus(result.status),
      uncertain: true,
      remedy: `make sure yourself that ${context.target} is off, and find out why the program failed`,
    });
  },
};

export default script;

function programProblems(option: string, [program = ""]: readonly string[]): string[] {
  if (!isRelativePath(program)) return [];
  return [`${option} begins with the relative path ${program}: write the absolute path, or a name that is in PATH`];
}

function run(
  context: FenceContext<ScriptOptions>,
  action: "stop" | "ready",
  command: readonly string[],
): Promise<ExecResult> {
  return context.exec(command as [string, ...string[]], { env: environment(context, action) });
}

/** The target's own options tell the program which machine to stop. A list has one value per line. */
function environment(context: FenceContext<ScriptOptions>, action: "stop" | "ready"): Record<string, string> {
  const options = Object.entries(context.targetOptions)
    .filter(([name, value]) => value !== undefined && name !== "command" && name !== "ready")
    .map((
      [name, value],
    ) => [`BATON_TARGET_${variable(name)}`, Array.isArray(value) ? value.join("\n") : String(value)]);
  return {
    BATON_ACTION: action,
    BATON_SERVER: context.server,
    BATON_TARGET: context.target,
    ...Object.fromEntries(options),
  };
}

/** Returns the name of a variable: `powerSwitch` becomes `POWER_SWITCH`. */
function variable(option: string): string {
  return option.replace(/([a-z0-9])([A-Z])/g, "$1_$2").toUpperCase();
}

function failure([program = ""]: readonly string[], result: ExecResult): string {
  return `${program} ended with status ${result.status}: ${lastLine(result) ?? "it printed no message"}`;
}
