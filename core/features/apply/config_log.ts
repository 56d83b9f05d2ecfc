/**
 * The log of a server's latest committed configurations, for `baton rollback`. It is stored in `configurations.json` in
 * the state directory, oldest first. An agent does not need that file to run.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { count } from "../../agent/schemas.ts";
import { findUnsafePermissions } from "../../base/ownership.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { ConfigContent, VersionMetadata } from "./config_store.ts";
import { dropInFilesSchema } from "./drop_in_files.ts";

const MAX_ENTRIES = 10;

const entrySchema = z.object({
  generation: count,
  /** The time of the commit on this server (ISO 8601); null if it was before the log began. */
  at: z.nullable(z.string()),
  by: z.string(),
  text: z.string(),
  dropIns: dropInFilesSchema,
  /** True if Baton rolled it back automatically, because it did not work. */
  undone: z.optional(z.boolean()),
});
const logSchema = z.object({ format: z.literal(1), entries: z.array(entrySchema) });

export type LogEntry = z.output<typeof entrySchema>;

function pathOf(stateDir: string): string {
  return join(stateDir, "configurations.json");
}

/** Returns an empty list if the file is missing, corrupt or has unsafe permissions. */
export async function readLog(stateDir: string): Promise<LogEntry[]> {
  try {
    const { entries } = logSchema.parse(JSON.parse(await Deno.readTextFile(pathOf(stateDir))));
    return await findUnsafePermissions(pathOf(stateDir)) === undefined ? entries : [];
  } catch {
    return [];
  }
}

/** Returns the entries with `current` at their end. Its drop-ins may have been edited since its commit. */
export function endingWith(
  entries: readonly LogEntry[],
  { generation, by }: VersionMetadata,
  current: ConfigContent,
): LogEntry[] {
  const known = entries.find((entry) => entry.generation === generation);
  const last = { generation, by, at: known?.at ?? null, text: current.text, dropIns: current.dropIns };
  return [...entries.filter((entry) => entry.generation < generation), last];
}

/** Records that a commit has replaced the configuration `before`. */
export async function logCommit(
  stateDir: string,
  before: readonly [VersionMetadata, ConfigContent],
  [{ generation, by, back }, { text, dropIns }]: readonly [VersionMetadata, ConfigContent],
): Promise<void> {
  const entries = endingWith(await readLog(stateDir), ...before);
  if (back) entries.at(-1)!.undone = true;
  entries.push({ generation, by, at: new Date().toISOString(), text, dropIns });
  await replaceSynced(pathOf(stateDir), JSON.stringify({ format: 1, entries: entries.slice(-MAX_ENTRIES) }));
}
