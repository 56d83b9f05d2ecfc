/**
 * Runs the program of an `exec` resource or monitor: a plugin in any language, started once for each verb (start, stop,
 * monitor).
 *
 * The program gets its verb as the last argument, context values and options as environment variables `BATON_*`, and
 * the same data as one JSON document on its standard input.
 *
 * @module
 */
import type { ExecResult } from "../../core/os/exec_result.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { optionVariable, variableProblems } from "../lib/option_variables.ts";
import { STATUS_OPTIONS, type StatusLists, statusProblems } from "../lib/program_verdict.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";
import { isRelativePath } from "../../core/base/relative_path.ts";

/** The actions that such a program performs. */
export type Verb = "start" | "stop" | "monitor";

/** Options of the type `exec`. */
export interface ExecOptions extends StatusLists {
  command: string[];
  with?: Record<string, string>;
}

/** Context values that only some verbs get, such as the epoch. */
export type ExecFacts = Readonly<Record<string, string | number>>;

/** The declaration of the options. */
export const EXEC_OPTIONS: OptionSpecs = {
  command: {
    type: "strings",
    command: true,
    required: true,
    description:
      "program and its first arguments; Baton appends the action as the last argument: start, stop or monitor",
  },
  with: {
    type: "map",
    description: "key-value pairs that the program receives both as environment variables and as JSON on standard " +
      "input; for example, the key `queue` becomes the variable BATON_OPTION_QUEUE",
  },
  ...STATUS_OPTIONS,
};

/** Returns the validation errors of the options. */
export function execProblems({ command: [program = ""], with: own = {}, ...lists }: ExecOptions): string[] {
  const problems: string[] = statusProblems(lists);
  if (isRelativePath(program)) {
    problems.push(
      `the option \`command\` begins with the relative path ${program}; ` +
        "use an absolute path, or the name of a program in PATH",
    );
  }
  return [...problems, ...variableProblems(Object.keys(own)).map((problem) => `under the key \`with\`, ${problem}`)];
}

/** Returns the environment of the program. */
export function execEnvironment(
  context: PluginContext<ExecOptions>,
  verb: Verb,
  more: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const own = Object.entries(context.options.with ?? {}).map(([name, value]) => [optionVariable(name), value]);
  return {
    ...Object.fromEntries(own),
    BATON_VERB: verb,
    BATON_NAME: context.name,
    BATON_SERVER: context.server,
    BATON_GROUP: context.group ?? "",
    ...more,
  };
}

/** Runs the program. A non-zero status is a result; a program that can't be started is an error. */
export function runExec(
  context: PluginContext<ExecOptions>,
  verb: Verb,
  facts: ExecFacts = {},
  env: Readonly<Record<string, string>> = {},
): Promise<ExecResult> {
  const { options, name, server, group, servers } = context;
  const own = options.with ?? {};
  const document = { verb, name, server, group: group ?? null, servers: servers ?? [], ...facts, options: own };
  return context.exec([...options.command, verb] as unknown as [string, ...string[]], {
    env: execEnvironment(context, verb, env),
    stdin: `${JSON.stringify(document)}\n`,
  });
}
