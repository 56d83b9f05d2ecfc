/**
 * `baton plugin new` creates a plugin from a template, and `baton plugin types` writes the type declarations of the
 * plugin API.
 *
 * @module
 */
import { access, constants } from "node:fs/promises";
import { dirname, extname, join, relative } from "node:path";
import { configPath } from "../../cli/config_file.ts";
import type { PluginKind } from "../../plugin/contract.ts";
import { TYPE_NAME, yieldsToDropIn } from "../../plugin/registry.ts";
import { isScriptFile, mayBeScript, type ScriptExtension } from "../../plugin/script_types.ts";
import { UsageError, WorkError } from "../../cli/command.ts";
import { type Options, readOptions } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { SCRIPT_TEMPLATES } from "./script_templates.ts";
import { template, TYPES_FILE } from "./templates.ts";
import types from "./types.json" with { type: "json" };

const KINDS: readonly PluginKind[] = ["monitor", "resource", "quorum", "fence"];

/** Writes a plugin, its test and the type declarations of the plugin API. */
export async function newPlugin(argv: string[]): Promise<number> {
  const options = readOptions("plugin", argv, { string: ["kind", "dir", "config"], args: ["NAME"] });
  const [given = ""] = options.args;
  const extension = isScriptFile(given) ? extname(given) as ScriptExtension : undefined;
  const name = extension === undefined ? given : given.slice(0, -extension.length);
  const kind = KINDS.find((each) => each === (options.string("kind") ?? "monitor"));
  if (kind === undefined) throw new UsageError(`--kind ${options.string("kind")}: use one of ${KINDS.join(", ")}`);
  if (!TYPE_NAME.test(name)) {
    throw new UsageError(`${name} is not a valid type name: use lowercase letters, digits and dashes`);
  }
  if (!KINDS.every((each) => yieldsToDropIn(each, name))) {
    throw new UsageError(`${name} is a built-in type; choose another name`);
  }
  const dir = await dirOf(options);
  if (extension !== undefined) {
    if (kind !== "monitor") {
      throw new UsageError(`a script can only define a monitor; for a ${kind} plugin, omit the extension ${extension}`);
    }
    return await newScript(options, name, extension, dir);
  }
  const { plugin, test, yaml, example } = template(kind, name);
  await Deno.mkdir(dir, { recursive: true });
  // A test's file name has an underscore, which no type name has, so it is never mistaken for a plugin.
  const files = { [join(dir, `${name}.ts`)]: plugin, [join(dir, `${name}_test.ts`)]: test };
  for (const [file, text] of Object.entries(files)) await writeNew(file, text);
  await Deno.writeTextFile(join(dir, TYPES_FILE), typesText());
  const [first, second] = Object.keys(files);
  const data = { files: [first, second, join(dir, TYPES_FILE)], type: name, kind, yaml };
  printResult(options, data, () =>
    [
      folded(`wrote ${first}, ${second} and ${join(dir, TYPES_FILE)}`),
      "",
      "Try it:",
      `  baton plugin test ${first} ${example}`.trimEnd(),
      `  baton plugin test ${first} ${example} --conformance`.replace(/ +/g, " ").replace(/^ /, "  "),
      `  deno test -A ${second}`,
      `  node --test ${second}    (Node 22.18 or later)`,
      "",
      "In cluster.yaml:",
      ...yaml.split("\n").map((line) => `  ${line}`),
    ].join("\n"));
  return 0;
}

/**
 * Returns the directory for a new plugin: the one in which Baton looks for plugins, if this account can write there.
 */
async function dirOf(options: Options): Promise<string> {
  const [named, config] = [options.string("dir"), options.string("config")];
  if (named !== undefined) return named;
  const configDir = dirname(await configPath(config).catch(() => "."));
  const isWritable = config !== undefined || await access(configDir, constants.W_OK).then(() => true, () => false);
  return join(isWritable ? configDir : ".", "plugins");
}

async function newScript(options: Options, name: string, extension: ScriptExtension, dir: string): Promise<number> {
  if (!mayBeScript(name)) throw new UsageError(`${name} is a built-in type; choose another name`);
  const file = join(dir, `${name}${extension}`);
  const yaml = `monitors:\n  ${name}1: { type: ${name}, path: /srv/data, interval: 5s, timeout: 3s }`;
  await Deno.mkdir(dir, { recursive: true });
  await writeNew(file, SCRIPT_TEMPLATES[extension]);
  printResult(options, { files: [file], type: name, kind: "monitor", yaml }, () =>
    [
      `wrote ${file}`,
      "",
      "Try it:",
      `  baton plugin test ${file} --option path=.`,
      "",
      "In cluster.yaml:",
      ...yaml.split("\n").map((line) => `  ${line}`),
    ].join("\n"));
  return 0;
}

/** Writes the current type declarations of the plugin API. */
export async function writeTypes(argv: string[]): Promise<number> {
  const options = readOptions("plugin", argv, { string: ["dir", "config"] });
  const dir = await dirOf(options);
  await Deno.mkdir(dir, { recursive: true });
  const file = join(dir, TYPES_FILE);
  await Deno.writeTextFile(file, typesText());
  printResult(options, { files: [relative(".", file)] }, () => `wrote ${relative(".", file)}`);
  return 0;
}

/** Returns the type declarations of the plugin API as a file without imports. */
export function typesText(): string {
  return `${types.lines.join("\n")}\n`;
}

async function writeNew(file: string, text: string): Promise<void> {
  try {
    await Deno.writeTextFile(file, text, { createNew: true });
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    throw new WorkError(`${file} already exists: choose another name, or remove it first`, FAULT_CODES.output);
  }
}
