/**
 * The monitor type of a drop-in script: the `script` monitor with a fixed command, and with options as variables.
 *
 * @module
 */
import { extname } from "node:path";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { nearest } from "../../core/base/nearest.ts";
import { exposed } from "../../core/base/ownership.ts";
import { broken, type Finding } from "../../core/plugin/finding.ts";
import { PluginError } from "../../core/plugin/loader.ts";
import type { OptionSpec } from "../../core/plugin/options.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import type { ScriptExtension, ScriptLoader, ScriptType } from "../../core/plugin/script_types.ts";
import { unknownVerdict } from "../../core/plugin/verdict.ts";
import { optionVariable, variableProblems } from "../lib/option_variables.ts";
import { firstLine, STATUS_OPTIONS, statusProblems } from "../lib/program_verdict.ts";
import script, { checkWith } from "./monitor.ts";

const OPTION_NAME = /^[A-Za-z][\w-]{0,62}$/;
/** A script can't declare a secret, so the name of the option decides. */
const SECRET_NAME = /pass|secret|token|key|credential/i;

/** The interpreters of scripts that name none. Windows starts `.ps1` and `.bat` by their extension. */
const INTERPRETERS: Readonly<Record<"unix" | "windows", Partial<Record<ScriptExtension, string[]>>>> = {
  unix: { ".sh": ["sh"], ".py": ["python3"], ".ps1": ["pwsh", "-NoLogo", "-NoProfile", "-NonInteractive", "-File"] },
  windows: { ".sh": ["sh"], ".py": ["py", "-3"], ".ps1": [], ".bat": [] },
};

/** Creates the type for a script. */
export const scriptType: ScriptLoader = async (type, file) => {
  const source = await Deno.readTextFile(file).catch((error: Error) => {
    throw new PluginError(type, `${file} can't be read: ${error.message}`, { file });
  });
  return typeWith(file, source, []);
};

function typeWith(file: string, source: string, own: readonly string[]): ScriptType {
  return {
    kind: "monitor",
    description:
      "Runs a drop-in plugin script, and passes each option NAME to it as the environment variable BATON_OPTION_NAME.",
    options: { ...STATUS_OPTIONS, ...Object.fromEntries(own.map((name) => [name, specOf(name)])) },
    defaults: script.defaults!,
    origin: { file },

    withOptions(names, keys = []) {
      const isMeant = (name: string) => nearest(name, keys) === undefined || source.includes(optionVariable(name));
      const free = names.filter((name) => !Object.hasOwn(STATUS_OPTIONS, name) && !keys.includes(name));
      return typeWith(file, source, [...new Set(free)].filter((name) => OPTION_NAME.test(name) && isMeant(name)));
    },

    validate: (options) => [...statusProblems(options), ...variableProblems(own)],

    preflight: async ({ name }) => [await findingOf(name, file)],

    async check(context) {
      const given = own.filter((name) => context.options[name] !== undefined);
      const variables = Object.fromEntries(given.map((name) => [optionVariable(name), String(context.options[name])]));
      // A script that can't be run says nothing about the service.
      return await commandFor(file).then(
        (command) => checkWith(context, command, { variables, program: file, lineOf: firstLine }),
        unknownVerdict,
      );
    },
  };
}

function specOf(name: string): OptionSpec {
  const description = `passed to the script as the environment variable ${optionVariable(name)}`;
  return { type: "string", verbatim: true, description, ...SECRET_NAME.test(name) && { secret: true } };
}

/** Returns the command for the script as it is now, because a new version runs at once. Throws a `Fault`. */
async function commandFor(file: string): Promise<string[]> {
  const source = await Deno.readTextFile(file).catch((error: Error) => {
    throw unusable(
      `${file} can't be read: ${error.message}`,
      "restore the file, or run `baton reload` on a server that still has it, to copy it to the other servers",
    );
  });
  const open = await exposed(file);
  if (open !== undefined) throw unusable(open.message, open.remedy);
  const [extension, isWindows] = [extname(file) as ScriptExtension, Deno.build.os === "windows"];
  if (extension === ".sh" && source.includes("\r\n")) {
    throw unusable(
      `${file} has Windows (CRLF) line endings`,
      `convert the file to Unix line endings: sed -i 's/\\r$//' ${file}`,
    );
  }
  // As in the kernel, all that follows the interpreter is one argument. The script needs no execute permission.
  const [, named, argument] = isWindows ? [] : /^\uFEFF?#![ \t]*(\S+)[ \t]*(.*\S)?/.exec(source) ?? [];
  if (named !== undefined) return [named, ...argument === undefined ? [] : [argument], file];
  const interpreter = INTERPRETERS[isWindows ? "windows" : "unix"][extension];
  if (interpreter === undefined) {
    throw unusable(`${file} runs only on Windows`, "add a .sh or .py file of the same name");
  }
  return [...interpreter, file];
}

function unusable(message: string, remedy: string): Fault {
  return new Fault(FAULT_CODES.internal, message, { symptom: "program-not-executable", remedy, uncertain: true });
}

async function findingOf(subject: string, file: string): Promise<Finding> {
  try {
    return await programFinding(subject, "type", await commandFor(file));
  } catch (thrown) {
    if (!(thrown instanceof Fault)) throw thrown;
    return broken(subject, thrown.code, thrown.message, thrown.remedy);
  }
}
