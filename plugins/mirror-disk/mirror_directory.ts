/**
 * Accesses a mirror's directory on this server, and the marker files in it, which persist across restarts of the agent
 * and of the server. `metadata.ts` lists the markers.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { MirrorHome } from "../../core/plugin/mirrored.ts";

type Context = Pick<PluginContext, "mirror" | "name" | "files" | "exec" | "os">;

/** Returns the cluster settings of a mirror (directory, servers, timing), which only a mirror's context has. */
export function mirrorSettingsOf({ mirror, name }: Pick<PluginContext, "mirror" | "name">): MirrorHome {
  if (mirror === undefined) throw new Error(`internal error: the resource ${name} has no mirror settings`);
  return mirror;
}

/** Returns whether the marker file exists. */
export async function hasMarker(context: Context, marker: string): Promise<boolean> {
  return await context.files.stat(`${mirrorSettingsOf(context).folder}/${marker}`) !== null;
}

/** Writes a file in the directory, unless it already has this text. Returns its previous text, or null. */
export async function ensureFile(context: Context, name: string, text: string): Promise<string | null> {
  const path = `${mirrorSettingsOf(context).folder}/${name}`;
  const before = await context.files.read(path);
  if (before !== text) await context.files.write(path, text);
  return before;
}

/** Removes a marker file. Throws a {@linkcode Fault} if it can't be removed. */
export async function removeMarker(context: Context, marker: string): Promise<void> {
  if (!await hasMarker(context, marker)) return;
  const path = `${mirrorSettingsOf(context).folder}/${marker}`;
  const { stderr } = await context.exec(
    context.os.name === "windows" ? ["cmd.exe", "/d", "/c", "del", path.replaceAll("/", "\\")] : ["rm", "-f", path],
  );
  if (!await hasMarker(context, marker)) return;
  throw new Fault(FAULT_CODES.mirror, `${path} can't be removed: ${stderr.trim().slice(0, 300)}`, {
    symptom: "file-unusable",
    remedy: "check whether the file system of that directory is full or read-only",
  });
}
