/**
 * Parses the options of commands. An unknown option is refused, and the nearest known one suggested.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { nearest } from "../base/nearest.ts";
import { parseOption } from "../plugin/option_values.ts";
import { COMMON_OPTIONS, type OptionNames, UsageError } from "./command.ts";

/** The system-wide path of `cluster.yaml`. */
export const SYSTEM_FILE = Deno.build.os === "windows"
  ? `${Deno.env.get("ProgramFiles")}\\Baton\\cluster.yaml`
  : "/etc/baton/cluster.yaml";
/** The help text of `--config`. */
export const CONFIG_HELP = `  -c, --config FILE  the configuration file;
                     default: ./cluster.yaml, then ${SYSTEM_FILE}`;
/** The help text of `--url` for commands that still need the configuration, to find the agent's token. */
export const URL_HELP = `  --url URL          the agent's API address, if it differs from the address in
                     cluster.yaml; requires -c`;

/** The help text of `--json`. */
export const JSON_HELP = "  --json             print the result as JSON";

/** The description of `--verbose` for commands that print their progress. */
export const VERBOSE_PROGRESS = "explain each wait in full";

/** Returns whether `argv` asks for JSON, also if something else is wrong with it. */
export function asksJson(argv: readonly string[]): boolean {
  const end = argv.indexOf("--");
  return argv.slice(0, end < 0 ? undefined : end).includes("--json");
}

/** The parsed options and arguments. */
export interface Options {
  string(name: string): string | undefined;
  boolean(name: string): boolean;
  list(name: string): string[];
  args: string[];
}

/** Parses the arguments of a command. Throws a {@linkcode UsageError}. */
export function readOptions(command: string, argv: readonly string[], names: OptionNames): Options {
  const { string = [], list = [], args: wanted = [] } = names;
  const boolean = [...names.boolean ?? [], ...COMMON_OPTIONS];
  const seeHelp = `(see baton help ${command})`;
  const values = new Map<string, string[]>();
  const args: string[] = [];
  for (const token of tokensOf(argv, [...string, ...list], boolean)) {
    if (token.kind === "positional") args.push(token.value);
    if (token.kind !== "option") continue;
    const { name, rawName, value, inlineValue } = token;
    if (boolean.includes(name)) {
      if (value !== undefined) throw new UsageError(`${rawName} takes no value ${seeHelp}`);
      values.set(name, []);
    } else if (string.includes(name) || list.includes(name)) {
      // A following option is not a value. A value that begins with a dash is written as --name=-1.
      if (!value || (!inlineValue && /^-./.test(value))) throw new UsageError(`${rawName} needs a value ${seeHelp}`);
      values.set(name, [...values.get(name) ?? [], value]);
    } else {
      const suggestion = nearest(name, [...string, ...boolean, ...list]);
      throw new UsageError(
        `baton ${command} has no option ${rawName}${suggestion ? `; did you mean --${suggestion}?` : ""} ${seeHelp}`,
      );
    }
  }
  const missing = wanted.find((name, index) => !name.endsWith("?") && args[index] === undefined);
  if (missing !== undefined) throw new UsageError(`baton ${command} needs ${missing} ${seeHelp}`);
  if (args.length > wanted.length) {
    throw new UsageError(
      `baton ${command} does not accept the extra argument ${JSON.stringify(args[wanted.length])} ${seeHelp}`,
    );
  }
  return {
    string: (name) => values.get(name)?.at(-1),
    boolean: (name) => values.has(name),
    list: (name) => values.get(name) ?? [],
    args,
  };
}

/** The options that also have a short name. */
const SHORT: Readonly<Record<string, string>> = { config: "c", output: "o" };

function tokensOf(argv: readonly string[], valueOptions: readonly string[], boolean: readonly string[]) {
  const options = Object.fromEntries([
    ...valueOptions.map((name) => {
      const short = SHORT[name];
      return [name, short === undefined ? { type: "string" } : { type: "string", short }] as const;
    }),
    ...boolean.map((name) => [name, { type: "boolean" }] as const),
  ]) as Record<string, { type: "string" | "boolean"; short?: string }>;
  return parseArgs({ args: [...argv], options, strict: false, tokens: true }).tokens;
}

// Parses times in the options of commands: `30s`, `5m`, `2h`.

const DAY_MS = 86_400_000;

/** Returns the value of `--option` in milliseconds, at most `maxMs`. Throws a {@linkcode UsageError}. */
export function durationOf(option: string, text: string, maxMs = DAY_MS): number {
  const parsed = parseOption({ type: "duration", min: 0, max: maxMs, description: "" }, text, { baseDir: "" });
  if (parsed.ok && typeof parsed.value === "number") return parsed.value;
  throw new UsageError(`--${option} ${text}: ${parsed.ok ? "is not a duration" : parsed.problem}`);
}

/** Runs the feature that a flag such as `check --here` belongs to. Returns the exit status. */
export type RunFlag = (flag: string, options: Options) => Promise<number>;
