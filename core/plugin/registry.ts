/**
 * Finds the plugin of a type, among the drop-ins and the built-in types.
 *
 * @module
 */
import { basename, join } from "node:path";
import type { FencePlugin, MonitorPlugin, Plugin, PluginKind, QuorumPlugin, ResourcePlugin } from "./contract.ts";
import { dropInFiles, importDropIn, PluginError } from "./loader.ts";
import { nearest } from "../base/nearest.ts";
import { DEFAULT_SETTINGS, type PluginSettings } from "./settings.ts";
import { mayBeScript, SCRIPT_EXTENSIONS, scriptFor, type ScriptLoader } from "./script_types.ts";
import { checkShape } from "./shape.ts";

/** The plugin of a kind. */
export type PluginOf<Kind extends PluginKind> =
  // deno-lint-ignore no-explicit-any -- option types differ from plugin to plugin; each is only called with its own.
  Kind extends "resource" ? ResourcePlugin<any>
    // deno-lint-ignore no-explicit-any -- as above
    : Kind extends "monitor" ? MonitorPlugin<any>
    // deno-lint-ignore no-explicit-any -- as above
    : Kind extends "quorum" ? QuorumPlugin<any>
    // deno-lint-ignore no-explicit-any -- as above
    : FencePlugin<any>;

/** Loads a module whose default export is a plugin. */
export type PluginModule = () => Promise<{ default: Plugin }>;

/** The built-in types of each kind, loaded on first use. */
export type PluginTable = Readonly<Record<PluginKind, Readonly<Record<string, PluginModule>>>>;

/** The sources of types. */
export interface PluginSources {
  builtIns: PluginTable;
  /** Directories with `NAME.ts`, `NAME.js` or `NAME.mjs`. They need not exist. */
  dropInDirs: readonly string[];
  /** A directory whose drop-ins override those in the first of `dropInDirs`. `types` limits this to certain types. */
  staged?: { dir: string; types?: readonly string[] } | undefined;
  /** Families of types by their prefix, as in `ocf:heartbeat:Dummy`. */
  families?: Readonly<Record<string, PluginFamily>>;
  /** Creates monitor types from the scripts in those directories. If absent, scripts define no types. */
  scripts?: ScriptLoader;
  /** Loads a drop-in. Absent: into this process, which an agent must not do. */
  load?: DropInLoader;
}

/** Creates the plugin for a type whose name begins with the family's prefix. Throws a {@linkcode PluginError}. */
export type PluginFamily = (type: string, kind: PluginKind) => Promise<Plugin>;

/** Loads the drop-in in `file` and checks that it is one of `kind`. Throws a {@linkcode PluginError}. */
export type DropInLoader = (
  type: string,
  kind: PluginKind,
  file: string,
  settings: PluginSettings,
) => Promise<Plugin>;

/** A type name becomes a file name, so it must not lead out of the directory, or differ from another only by case. */
export const TYPE_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;

/**
 * The built-in types of the preview release, whose names drop-ins have never been allowed to use. Never add to this
 * list: users may have a drop-in with the name of any later type.
 */
const RESERVED: Readonly<Record<PluginKind, readonly string[]>> = {
  resource: ["aws-dns", "aws-eip", "aws-secondary-ip", "aws-vip", "exec", "floating-ip", "script", "service"],
  monitor: [
    "aws-az",
    "aws-dns",
    "aws-eip",
    "aws-secondary-ip",
    "aws-vip",
    "exec",
    "floating-ip",
    "http",
    "ip",
    "script",
    "tcp",
  ],
  quorum: ["dynamodb", "etcd", "http", "ping", "s3", "tcp"],
  fence: ["aws-stop", "script"],
};

/** Returns whether a drop-in may have the name of this built-in type, and is then used in its place. */
export function yieldsToDropIn(kind: PluginKind, type: string): boolean {
  return !RESERVED[kind].includes(type);
}

/** Loads the plugin of `type` and checks that its kind is `kind`. Throws a {@linkcode PluginError}. */
export async function loadPlugin<Kind extends PluginKind>(
  type: string,
  kind: Kind,
  sources: PluginSources,
  settings: PluginSettings = DEFAULT_SETTINGS,
): Promise<PluginOf<Kind>> {
  const [prefix = "", ...rest] = type.split(":");
  const family = rest.length > 0 && Object.hasOwn(sources.families ?? {}, prefix)
    ? sources.families![prefix]
    : undefined;
  if (family !== undefined) return await family(type, kind) as PluginOf<Kind>;
  if (!TYPE_NAME.test(type)) {
    throw new PluginError(
      type,
      `${JSON.stringify(type)} is not a valid type name: use lowercase letters, digits and dashes, as in ` +
        `aws-vip${prefix === "ocf" ? "; OCF agents can't be used here" : ""}`,
    );
  }
  const [file, second] = await filesOf(type, sources);
  const builtIn = Object.hasOwn(sources.builtIns[kind], type) ? sources.builtIns[kind][type] : undefined;
  if (file === undefined && sources.scripts && mayBeScript(type) && (kind === "monitor" || builtIn === undefined)) {
    const script = scriptFor(type, await filesOf(type, sources, SCRIPT_EXTENSIONS));
    if (script !== undefined && kind === "monitor") {
      return await sources.scripts(type, script) as Plugin as PluginOf<Kind>;
    }
    if (script !== undefined) {
      const instead = kind === "quorum" ? "a TypeScript plugin" : kind === "fence" ? "type: script" : "type: exec";
      throw new PluginError(
        type,
        `${script} is a script, and scripts can define only monitor types; for a ${kind} type, use ${instead}`,
        {
          file: script,
        },
      );
    }
  }
  if (builtIn !== undefined && (file === undefined || !yieldsToDropIn(kind, type))) {
    if (file === undefined) return (await builtIn()).default as PluginOf<Kind>;
    throw new PluginError(type, `${type} is a built-in ${kind} type, so ${file} is never used: rename the file`, {
      file,
    });
  }
  if (file === undefined) throw unknownType(type, kind, sources);
  if (second !== undefined) {
    throw new PluginError(type, `two files define the type ${type}: ${file} and ${second}; remove one of them`, {
      file,
    });
  }
  if (sources.load) return await sources.load(type, kind, file, settings) as PluginOf<Kind>;
  const { value } = await importDropIn(type, file);
  checkShape(type, kind, value, file);
  return value as PluginOf<Kind>;
}

/** Returns the files that define a type. Staged ones override those in the first directory. */
async function filesOf(type: string, sources: PluginSources, extensions?: readonly string[]): Promise<string[]> {
  const { dir, types = [type] } = sources.staged ?? {};
  const staged = dir !== undefined && types.includes(type) ? await dropInFiles(type, [dir], extensions) : [];
  const replaced = staged.map((path) => join(sources.dropInDirs[0]!, basename(path)));
  const present = await dropInFiles(type, sources.dropInDirs, extensions);
  return [...staged, ...present.filter((one) => !replaced.includes(one))];
}

function unknownType(type: string, kind: PluginKind, sources: PluginSources): PluginError {
  const known = Object.keys(sources.builtIns[kind]).sort();
  const elsewhere = (Object.keys(sources.builtIns) as PluginKind[])
    .find((other) => other !== kind && Object.hasOwn(sources.builtIns[other], type));
  if (elsewhere !== undefined) {
    return new PluginError(type, `${type} is a ${elsewhere} type, not a ${kind} type: use one of ${known.join(", ")}`);
  }
  const meant = nearest(type, known);
  const hint = meant ? `did you mean ${meant}?` : `the built-in types are ${known.join(", ")}`;
  const searched = sources.dropInDirs.length === 0
    ? ""
    : `; found no drop-in plugin ${type}.ts, .js${
      kind === "monitor" && sources.scripts ? ", .mjs, .sh, .py, .ps1 or .bat" : " or .mjs"
    } in ${sources.dropInDirs.join(", ")}`;
  return new PluginError(type, `there is no ${kind} type ${type}: ${hint}${searched}`);
}
