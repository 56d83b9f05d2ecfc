/**
 * The files of drop-ins that travel with a `cluster.yaml`: those in the folder `plugins` beside it that define one of
 * its types, and what they import from there. They wait in `plugins.next` until the file counts.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join, parse, relative, sep } from "node:path";
import * as z from "zod/mini";
import { dropInsIn } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { assertSyntax } from "../../cli/script_syntax.ts";
import { dropInFiles } from "../../plugin/loader.ts";
import { isScriptFile, SCRIPT_EXTENSIONS } from "../../plugin/script_types.ts";
import { importedFiles } from "../../plugin/stripped_copy.ts";
import { digestOf, replaceSynced, syncFolder } from "../../base/synced_files.ts";

/** The path below `plugins`, with slashes -> the text. */
export type DropInFiles = Record<string, string>;

/** The most characters of all files together. */
const MAX_CHARACTERS = 192 * 1024;
/** Enough to tell two versions of a file apart, and little in a heartbeat. */
const DIGEST_LENGTH = 12;
/** No part of such a path begins with a dot, so it stays in its folder. */
const PATH = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/;

/** The schema of the files. */
export const dropInFilesSchema: z.ZodMiniType<DropInFiles> = z.record(z.string().check(z.regex(PATH)), z.string());

function folderOf(configPath: string): string {
  return join(dirname(configPath), "plugins");
}

/** Returns the folder in which the drop-ins of a prepared version wait. */
export function stagedDropIns(configPath: string): string {
  return `${folderOf(configPath)}.next`;
}

/** Returns a short digest of each file, in the order of their paths. */
export async function dropInDigests(files: DropInFiles): Promise<Record<string, string>> {
  const digest = async (path: string) => [path, (await digestOf(files[path]!)).slice(0, DIGEST_LENGTH)];
  return Object.fromEntries(await Promise.all(Object.keys(files).sort().map(digest)));
}

/** Returns the types in `dir` of which a file differs from that beside the `cluster.yaml` at `configPath`. */
export async function differingTypes(configPath: string, dir: string, files: DropInFiles): Promise<string[]> {
  const changed = (await changedDropIns(configPath, files)).map((below) => join(dir, below));
  const types: string[] = [];
  for (const name of Object.keys(files).filter((below) => !below.includes("/"))) {
    if ((await importedFiles(join(dir, name))).some((path) => changed.includes(path))) types.push(parse(name).name);
  }
  return types;
}

/** Returns the files for a configuration, and those that have to be copied by hand. */
export async function dropInsOf(config: ClusterConfig): Promise<{ files: DropInFiles; left: string[] }> {
  const folder = folderOf(config.path);
  const [files, left]: [DropInFiles, string[]] = [{}, []];
  let size = 0;
  for (const [type, file] of dropInsIn(config)) {
    // Another server may need the script for another system.
    const found = await dropInFiles(type, [folder], isScriptFile(file) ? SCRIPT_EXTENSIONS : undefined);
    const [main] = found;
    const read = await Promise.all(
      (main && !isScriptFile(main) ? await importedFiles(main) : found).map(async (path) => {
        const below = relative(folder, path).replaceAll(sep, "/");
        if (below.startsWith("../") || isAbsolute(below)) return [];
        // What looks like an import may be none.
        const bytes = await Deno.readFile(path).catch(() => undefined);
        return bytes ? [{ below, text: textOf(bytes) }] : [];
      }),
    ).then((all) => all.flat().filter(({ below }) => !(below in files)));
    const more = read.reduce((sum, { text = "" }) => sum + text.length, 0);
    if (size + more > MAX_CHARACTERS || read.some(({ below, text }) => text === undefined || !PATH.test(below))) {
      left.push(main!);
      continue;
    }
    size += more;
    for (const { below, text } of read) files[below] = text!;
  }
  return { files, left };
}

/** Throws a `ConfigError` if a script of the configuration differs from the `committed` one, and does not parse. */
export async function assertScriptsParse(config: ClusterConfig, committed: DropInFiles): Promise<void> {
  const edited = (await changedDropIns(config.path, committed)).map((below) => parse(below).name);
  await assertSyntax({ ...config, monitors: config.monitors.filter(({ type }) => edited.includes(type)) });
}

function textOf(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns the paths of the files that differ from those beside the `cluster.yaml` at `configPath`. */
export async function changedDropIns(configPath: string, files: DropInFiles): Promise<string[]> {
  const present = (below: string) => Deno.readFile(join(folderOf(configPath), below)).then(textOf, () => undefined);
  const same = await Promise.all(Object.entries(files).map(async ([below, text]) => await present(below) === text));
  return Object.keys(files).filter((_, index) => !same[index]);
}

/** Copies the present versions of those `files` that differ into `dir`, because they are about to be replaced. */
export async function setDropInsAside(configPath: string, files: DropInFiles, dir: string): Promise<void> {
  for (const below of await changedDropIns(configPath, files)) {
    const text = await Deno.readTextFile(join(folderOf(configPath), below)).catch(() => undefined);
    if (text !== undefined) await write(join(dir, below), text);
  }
}

/** Writes those of the files that are not in the folder `plugins` yet. Returns their paths below it. */
export async function addMissingDropIns(configPath: string, files: DropInFiles): Promise<string[]> {
  const missing = Object.entries(files).filter(([below]) => !existsSync(join(folderOf(configPath), below)));
  await writeDropIns(folderOf(configPath), Object.fromEntries(missing));
  return missing.map(([below]) => below);
}

/** Lets the files wait, in place of any that did. Nothing is written if this server has them all. */
export async function stageDropIns(configPath: string, files: DropInFiles): Promise<void> {
  const staged = stagedDropIns(configPath);
  await Deno.remove(staged, { recursive: true }).catch(() => {});
  if (!dropInFilesSchema.safeParse(files).success) {
    throw new Error("a drop-in plugin has a path outside the plugins directory");
  }
  if ((await changedDropIns(configPath, files)).length === 0) return;
  await writeDropIns(staged, files);
}

/** Writes those of the files into `dir` that differ. */
export async function writeDropIns(dir: string, files: DropInFiles): Promise<void> {
  for (const [below, text] of Object.entries(files)) await write(join(dir, below), text);
}

/** Puts the files that wait in their place. */
export async function installDropIns(configPath: string, below = ""): Promise<void> {
  const from = join(stagedDropIns(configPath), below);
  const entries = await Array.fromAsync(Deno.readDir(from)).catch(() => []);
  for (const { name, isDirectory } of entries) {
    if (isDirectory) await installDropIns(configPath, join(below, name));
    else await write(join(folderOf(configPath), below, name), await Deno.readTextFile(join(from, name)));
  }
  if (below === "") await Deno.remove(from, { recursive: true }).catch(() => {});
}

/** Commands of other accounts read drop-ins too. */
async function write(path: string, text: string): Promise<void> {
  if (await Deno.readTextFile(path).catch(() => undefined) === text) return;
  await Deno.mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await replaceSynced(path, text);
  if (Deno.build.os !== "windows") await Deno.chmod(path, 0o644);
  await syncFolder(dirname(path));
}
