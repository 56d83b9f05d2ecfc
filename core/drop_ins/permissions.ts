/**
 * Derives the Deno permissions of drop-in plugins: those that `plugins` in `cluster.yaml` grants, and little else. Also
 * rewrites Deno's permission errors into advice for the user.
 *
 * @module
 */
import { dirname } from "node:path";
import { type Allow, allowed, type PluginSettings } from "../plugin/settings.ts";
import type { HostPermissions } from "./protocol.ts";

/**
 * Returns the permissions of a host process whose drop-ins are in `files`. `directory` is their writable data
 * directory; `scratch` holds temporary files while they load.
 */
export function permissionsOf(
  allow: Allow,
  files: readonly string[],
  directory: string | undefined,
  scratch: string,
): HostPermissions {
  const { net, run, read, env } = allowed(allow);
  const own = [...files.map((file) => dirname(file)), ...(directory === undefined ? [] : [directory]), scratch];
  return {
    net: list(net),
    run: list(run),
    read: typeof read === "boolean" && read ? true : [...new Set([...(read || []), ...own])],
    write: directory === undefined ? [scratch] : [directory, scratch],
    env: list(env),
  };
}

/** Returns a key that is equal for drop-ins that may share a process. `real` is `file` with its links resolved. */
export function permissionKey({ allow, memoryMb, stateDir }: PluginSettings, file: string, real = file): string {
  const { net, run, read, env } = allowed(allow);
  return JSON.stringify([dirname(file), dirname(real), stateDir, memoryMb, net, run, read, env]);
}

/** Returns true when a program may be started. */
export function mayRun(run: HostPermissions["run"], program: string): boolean {
  return typeof run === "boolean" ? run : run.includes(program);
}

/** Variables that determine which program runs, or which code runs first in it. */
const UNSAFE_VARIABLES = /^(?:PATH|BASH_ENV|(?:LD|DYLD)_.*)$/i;

/**
 * Returns a variable that the plugin may not set for its programs, or undefined. Otherwise a plugin that may start only
 * some programs could turn them into any other: with a file of the same name in its own directory, or with a library of
 * its own.
 */
export function unsafeVariable(
  run: HostPermissions["run"],
  env: Readonly<Record<string, string>>,
): string | undefined {
  return run === true ? undefined : Object.keys(env).find((name) => UNSAFE_VARIABLES.test(name));
}

function list(value: boolean | readonly string[]): boolean | string[] {
  if (typeof value === "boolean") return value;
  return value.length === 0 ? false : [...value];
}

/** Matches Deno's permission error, including its advice about flags, which does not apply to Baton's users. */
const PERMISSION_ERROR =
  /Requires (\w+) access(?: to "([^"]*)"| to [^,]*)?, (?:run again with the --allow-\w+ flag|specify the required permissions during compilation using `[^`]*`)/g;

/** Deno's name of a permission -> a verb, and the object to use if the error names none. */
const ACTIONS: Readonly<Record<string, readonly [string, string]>> = {
  net: ["access", "the network"],
  run: ["run", "programs"],
  read: ["read", "files"],
  write: ["write to", "files"],
};

/** Describes in plain words the action that Deno refused. */
function actionOf(permission: string, subject: string | undefined): string {
  if (permission === "env") {
    return `access ${subject === undefined ? "environment variables" : `the environment variable ${subject}`}`;
  }
  const detail = subject === undefined ? "" : ` (${subject})`;
  if (permission === "sys") return `query system information${detail}`;
  if (permission === "ffi") return `load native libraries${detail}`;
  const [verb, anything] = ACTIONS[permission] ?? [];
  return verb === undefined ? `use the runtime's ${permission} permission${detail}` : `${verb} ${subject ?? anything}`;
}

/** Rewrites each permission error in a message of the drop-in `type`, so that it names the `allow` line to add. */
export function withAllowLines(text: string, type: string): string {
  return text.replace(PERMISSION_ERROR, (_, permission: string, subject: string | undefined) => {
    const refused = `the drop-in plugin is not allowed to ${actionOf(permission, subject)}`;
    if (permission === "write") return `${refused}; it can write only to its own data directory (context.folder)`;
    if (!["net", "run", "read", "env"].includes(permission)) return `${refused}; this permission can't be granted`;
    const value = subject === undefined ? "all" : `[${JSON.stringify(subject)}]`;
    return `${refused}; allow it in cluster.yaml: plugins: { ${type}: { allow: { ${permission}: ${value} } } }`;
  }).replaceAll("plugins: { TYPE:", `plugins: { ${type}:`);
}
