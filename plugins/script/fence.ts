/**
 * The `script` fence: runs a user's program that powers off another server, for example through a power switch or a
 * hypervisor.
 *
 * @module
 */
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { FenceContext, FencePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { normal } from "../../core/plugin/verdict.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { isInconclusive, lastLine, symptomOfStatus } from "../lib/program_verdict.ts";
import { isRelativePath } from "../../core/base/relative_path.ts";

/** Options of `script`. */
export interface ScriptOptions {
  command: string[];
  ready?: string[];
  machine?: string;
}

const script: FencePlugin<ScriptOptions> = {
  kind: "fence",
  description: "Fences an unreachable server by running your own program. Exit status 0 must mean that the server is " +
    "definitely off.",
  options: {
    command: {
      type: "strings",
      command: true,
      required: true,
      description:
        "program and arguments that power off the server named in BATON_TARGET; exit status 0 must mean that nothing " +
        "runs there any more, and any other status means that the result is unknown",
    },
    ready: {
      type: "strings",
      command: true,
      description: "program and arguments that test whether the fence command would work, without stopping anything",
    },
    machine: {
      type: "string",
      description:
        "a value, set per server, that tells the fence program which machine to power off, such as a power " +
        "outlet; the program receives the target server's value in BATON_TARGET_MACHINE",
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
    if (ready === undefined) {
      return normal(
        `${command[0]} is the fence command; it was not tested, because no test command (option \`ready\`) is set`,
      );
    }
    const result = await run(context, "ready", ready);
    if (result.status === 0) return normal(lastLine(result) ?? `${ready[0]} succeeded`);
    const facts = { symptom: symptomOfStatus(result.status), message: failure(ready, result) };
    // The program could not check, so it has not found a problem either.
    if (isInconclusive(result.status)) {
      return { status: "unknown", code: FAULT_CODES.internal, ...facts };
    }
    return { status: "error", code: FAULT_CODES.program, ...facts };
  },

  async stop(context) {
    const { command } = context.options;
    const result = await run(context, "stop", command);
    if (result.status === 0) return `${command[0]} exited with status 0: ${lastLine(result) ?? "no output"}`;
    throw new Fault(FAULT_CODES.program, failure(command, result), {
      symptom: symptomOfStatus(result.status),
      uncertain: true,
      remedy: `verify manually that ${context.target} is off, and find out why the fence program failed`,
    });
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

function run(
  context: FenceContext<ScriptOptions>,
  action: "stop" | "ready",
  command: readonly string[],
): Promise<ExecResult> {
  return context.exec(command as [string, ...string[]], { env: environment(context, action) });
}

/**
 * Returns the program's environment. The target's options identify the machine to stop; a list has one value per line.
 */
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
  return `${program} exited with status ${result.status}: ${lastLine(result) ?? "no output"}`;
}
