/**
 * The hidden command that the shell completion scripts call to get the candidates for a word. See `protocol.ts`.
 *
 * @module
 */
import { declaredNames } from "../../config/names.ts";
import { COMMON_OPTIONS, type ListedCommand, type OptionNames, print } from "../command.ts";
import { configPath } from "../config_file.ts";

/** Prints the candidates for the last word. `words` are those after `baton`. Always returns 0. */
export async function printCompletions(commands: readonly ListedCommand[], words: readonly string[]): Promise<number> {
  // Windows PowerShell drops empty arguments, so its script writes two quotes instead.
  const [first = "", ...rest] = words.map((word) => word === '""' ? "" : word);
  const found = rest.length === 0 ? matching(first, names(commands)) : await completeArguments(commands, first, rest);
  if (found.length > 0) print(found.map(({ word, about }) => about ? `${word}\t${about}` : word).join("\n"));
  return 0;
}

async function completeArguments(commands: readonly ListedCommand[], name: string, words: readonly string[]) {
  const command = await commands.find((each) => each.name === name)?.load();
  if (command === undefined) return [];
  if (name === "help" && words.length === 1) return matching(words[0]!, names(commands));
  const at = words.findIndex((word) => word === "-c" || word === "--config");
  return candidates(command.options, words, await configuredNames(at < 0 ? undefined : words[at + 1]));
}

function names(commands: readonly ListedCommand[]): Candidate[] {
  return commands.map(({ name, summary }) => ({ word: name, about: summary }));
}

/** Returns the names declared in the configuration; none if it can't be read. */
async function configuredNames(path: string | undefined): Promise<Names> {
  const text = await configPath(path).then((found) => Deno.readTextFile(found)).catch(() => "");
  const { groups, servers, monitors, resources } = declaredNames(text);
  return { GROUP: groups, SERVER: servers, MONITOR: monitors, RESOURCE: resources };
}

/** A possible completion of the word at the cursor. */
export interface Candidate {
  word: string;
  about?: string;
}

/** The names in `cluster.yaml`, keyed by their placeholder in help texts. */
export interface Names {
  GROUP: readonly string[];
  SERVER: readonly string[];
  MONITOR: readonly string[];
  RESOURCE: readonly string[];
}

/** Options whose values are names from `cluster.yaml`. The other options take files, or values that can't be listed. */
const OPTION_VALUE_KINDS: Readonly<Record<string, keyof Names>> = {
  crash: "SERVER",
  group: "GROUP",
  on: "SERVER",
  server: "SERVER",
  without: "SERVER",
};

/** Returns the candidates for the last of `words`, which follow the name of the command. */
export function candidates(options: OptionNames, words: readonly string[], names: Names): Candidate[] {
  const valueOptions = [...options.string ?? [], ...options.list ?? []];
  const takesValue = (word: string) => word === "-c" || (word.startsWith("--") && valueOptions.includes(word.slice(2)));
  const current = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const last = before.at(-1);
  if (last !== undefined && takesValue(last)) {
    return matching(current, namesOf(OPTION_VALUE_KINDS[last.slice(2)], names));
  }
  if (current.startsWith("-")) {
    const once = [...options.string ?? [], ...options.boolean ?? [], ...COMMON_OPTIONS].filter((name) =>
      !before.includes(`--${name}`)
    );
    const all = [...once, ...options.list ?? []];
    return matching(current, all.map((name) => ({ word: `--${name}` })));
  }
  const given = before.filter((word, index) => !word.startsWith("-") && !takesValue(before[index - 1] ?? ""));
  return matching(current, ofArgument(options.args?.[given.length], names));
}

/** Returns the candidates that begin with what is typed. */
export function matching(typed: string, all: readonly Candidate[]): Candidate[] {
  return all.filter(({ word }) => word.startsWith(typed));
}

/** `argument` is its name in the options of the command. */
function ofArgument(argument: string | undefined, names: Names): Candidate[] {
  const name = argument?.replace(/\?$/, "");
  if (name === undefined) return [];
  if (name === "WHAT") return (["GROUP", "SERVER", "MONITOR"] as const).flatMap((kind) => namesOf(kind, names));
  if (name === "TARGET") return ["GROUP", "RESOURCE", "MONITOR"].flatMap((kind) => namesOf(kind, names));
  // Lowercase words are literals, such as `view|operate`.
  return /^[a-z]/.test(name) ? name.split("|").map((word) => ({ word })) : namesOf(name, names);
}

function namesOf(kind: string | undefined, names: Names): Candidate[] {
  if (kind === undefined || !Object.hasOwn(names, kind)) return [];
  return names[kind as keyof Names].map((word) => ({ word, about: kind.toLowerCase() }));
}
