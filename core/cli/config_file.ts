/**
 * Finds and loads `cluster.yaml` for a command, along with the drop-ins (user-supplied plugins, which run in separate
 * host processes) that it uses.
 *
 * @module
 */
import { basename, dirname, join, sep } from "node:path";
import { builtIns, families, scripts } from "../../plugins/mod.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { ClusterConfig } from "../config/config.ts";
import { pluginLoader } from "../config/context.ts";
import { valuesByKey } from "../config/change.ts";
import { type ConfigSource, loadConfig, readConfigText } from "../config/load.ts";
import { placeOf } from "../config/places.ts";
import { type DropInHosts, DropInsOnDemand } from "../drop_ins/drop_ins_on_demand.ts";
import { createOs } from "../os/mod.ts";
import type { PluginLog } from "../plugin/contract.ts";
import { dropInDirs } from "../plugin/loader.ts";
import { UsageError } from "./command.ts";
import { SYSTEM_FILE } from "./options.ts";
import { restrictedLoader, trustDropIn } from "./trust.ts";

/** The default paths of the configuration. */
export const DEFAULT_PATHS = ["cluster.yaml", SYSTEM_FILE] as const;

/**
 * Loads the named file, or the first of {@linkcode DEFAULT_PATHS} that exists. The result's drop-ins can be called
 * until `dropIns` is closed. Without `dropIns` they can't be called, and those that other users could modify are loaded
 * without permissions.
 */
export async function openConfig(
  path: string | undefined,
  dropIns?: DropInHosts,
  { text, staged }: ConfigSource = {},
): Promise<ClusterConfig> {
  const found = await configPath(path);
  const executable = Deno.build.standalone ? Deno.execPath() : undefined;
  const hosts = dropIns ?? new DropInsOnDemand({ log: () => SILENT_LOG });
  try {
    return await loadConfig(found, {
      text,
      plugins: pluginLoader({
        builtIns,
        families: families(await createOs()),
        dropInDirs: dropInDirs(found, executable),
        staged,
        scripts,
        load: hosts === dropIns ? hosts.load : restrictedLoader(hosts.load),
      }),
    });
  } finally {
    if (hosts !== dropIns) await hosts.close();
  }
}

/** Checks a configuration as an agent would. Its drop-ins can't be called. */
export async function inspectConfig(path: string, source: ConfigSource): Promise<ClusterConfig> {
  const hosts = new DropInsOnDemand({ log: () => SILENT_LOG, trust: trustDropIn });
  return await openConfig(path, hosts, source).finally(() => hosts.close());
}

/** Discards the output of drop-ins, for commands that only read the configuration. */
export const SILENT_LOG: PluginLog = { debug: () => {}, info: () => {}, warn: () => {} };

/** Returns the named file, or the first of {@linkcode DEFAULT_PATHS} that exists. */
export async function configPath(named: string | undefined): Promise<string> {
  if (named !== undefined) return named;
  for (const path of [...DEFAULT_PATHS, ...DEFAULT_PATHS.map((one) => one.replace(/yaml$/, "yml"))]) {
    if (await Deno.stat(path).then(({ isFile }) => isFile, () => false)) return path;
  }
  throw new UsageError(
    `no configuration found at ${DEFAULT_PATHS.join(" or ")}; specify the file with -c FILE`,
    FAULT_CODES.fileText,
  );
}

/**
 * For commands that need no configuration: returns the path whose directory is searched for drop-ins. That is `named`,
 * or else the first of `paths` that exists or has a `plugins` directory beside it, or else the first of `paths`.
 */
export async function dropInsPath(
  named: string | undefined,
  paths: readonly string[] = DEFAULT_PATHS,
): Promise<string> {
  if (named !== undefined) return named;
  for (const path of paths) {
    for (const one of [path, join(dirname(path), "plugins")]) {
      if (await Deno.stat(one).then(() => true, () => false)) return path;
    }
  }
  return paths[0] ?? DEFAULT_PATHS[0];
}

// Adds file names and line numbers to warnings about a valid configuration.

/** Returns the warnings of the file at `path` with the content `text`, each with its line if it has one. */
export function warningLines(path: string, text: string, warnings: readonly string[]): string[] {
  return warnings.map((warning) => {
    const line = lineOf(text, warning);
    return `${path}:${line === undefined ? "" : `${line}:`} ${warning}`;
  });
}

/** Returns the line of the key path that a warning begins with, or undefined when the file does not have it. */
function lineOf(text: string, warning: string): number | undefined {
  const keyPath = /^([^\s:]+): /.exec(warning)?.[1]?.split(".") ?? [];
  // If there is no `quorum` key, a warning about missing votes is reported at `servers`.
  const { line, keyPath: found } = placeOf(text, keyPath, keyPath[0] === "quorum" ? ["servers"] : []);
  return found === "" ? undefined : line;
}

/**
 * Returns a file that the configuration names by a relative path, and therefore expects beside it. The cluster key and
 * the `plugins` directory don't count.
 */
export async function findRelativeFile({ path, groups, monitors, https }: ClusterConfig): Promise<string | undefined> {
  const written = [...valuesByKey(await readConfigText(path), path).values()].join("\n");
  const [directory, dropIns] = [join(dirname(path), sep), join(dirname(path), "plugins", sep)];
  const options = [...groups.flatMap(({ resources }) => resources), ...monitors].flatMap((
    one,
  ) => [...one.options.values()]);
  return [...options, https ?? {}].flatMap(Object.values).flat().find((value) =>
    typeof value === "string" && value.startsWith(directory) && !value.startsWith(dropIns) &&
    !written.includes(value) && written.includes(basename(value))
  );
}
