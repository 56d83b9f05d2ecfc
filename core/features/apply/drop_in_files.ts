/**
 * The files of drop-ins that travel with a `cluster.yaml`: those in the folder `plugins` beside it that define one of
 * its types, and what they import from there. They wait in `plugins.next` until the file counts.
 *
 * @module
 */
import { dirname, isAbsolute, join, relative, sep } from "node:path";
import * as z from "zod/mini";
import { typesOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { stagedDropIns } from "../../drop_ins/drop_ins_on_demand.ts";
import { dropInFiles } from "../../plugin/loader.ts";
import { TYPE_NAME } from "../../plugin/registry.ts";
import { importedFiles } from "../../plugin/stripped_copy.ts";
import { replaceSynced, syncFolder } from "../../base/synced_files.ts";

/** The path below `plugins`, with slashes -> the text. */
export type DropInFiles = Record<string, string>;

/** The most characters of all files together. */
const MAX_CHARACTERS = 192 * 1024;
/** No part of such a path begins with a dot, so it stays in its folder. */
const PATH = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/;

/** The schema of the files. */
export const dropInFilesSchema: z.ZodMiniType<DropInFiles> = z.record(z.string().check(z.regex(PATH)), z.string());

function folderOf(configPath: string): string {
  return join(dirname(configPath), "plugins");
}

/** Returns the files for a configuration, and those that have to be copied by hand. */
export async function dropInsOf(config: ClusterConfig): Promise<{ files: DropInFiles; left: string[] }> {
  const folder = folderOf(config.path);
  const [files, left]: [DropInFiles, string[]] = [{}, []];
  let size = 0;
  for (const type of [...typesOf(config)].filter((type) => TYPE_NAME.test(type))) {
    const [main] = await dropInFiles(type, [folder]);
    const read = await Promise.all((main ? await importedFiles(main) : []).map(async (path) => {
      const below = relative(folder, path).replaceAll(sep, "/");
      if (below.startsWith("../") || isAbsolute(below)) return [];
      // What looks like an import may be none.
      const bytes = await Deno.readFile(path).catch(() => undefined);
      return bytes ? [{ below, text: textOf(bytes) }] : [];
    })).then((all) => all.flat().filter(({ below }) => !(below in files)));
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

/** Lets the files wait, in place of any that did. Nothing is written if this server has them all. */
export async function stageDropIns(configPath: string, files: DropInFiles): Promise<void> {
  const staged = stagedDropIns(configPath);
  await Deno.remove(staged, { recursive: true }).catch(() => {});
  if (!dropInFilesSchema.safeParse(files).success) throw new Error("a drop-in has a path that leaves its folder");
  if ((await changedDropIns(configPath, files)).length === 0) return;
  for (const [below, text] of Object.entries(files)) await write(join(staged, below), text);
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
