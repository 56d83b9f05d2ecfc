/**
 * The permissions of drop-ins: those that `plugins` in `cluster.yaml` grants, and little else.
 *
 * @module
 */
import { dirname } from "node:path";
import { type Allow, allowed, type PluginSettings } from "../plugin/settings.ts";
import type { HostPermissions } from "./protocol.ts";

/**
 * Returns the permissions of a host whose drop-ins are in `files`. `folder` is writable; `scratch` is the folder for
 * temporary files while they load.
 */
export function permissionsOf(
  allow: Allow,
  files: readonly string[],
  folder: string | undefined,
  scratch: string,
): HostPermissions {
  const { net, run, read, env } = allowed(allow);
  const own = [...files.map((file) => dirname(file)), ...(folder === undefined ? [] : [folder]), scratch];
  return {
    net: list(net),
    run: list(run),
    read: typeof read === "boolean" && read ? true : [...new Set([...(read || []), ...own])],
    write: folder === undefined ? [scratch] : [folder, scratch],
    env: list(env),
  };
}

/** Returns a text that is equal for drop-ins that may share a process. `real` is the file that `file` leads to. */
export function permissionKey({ allow, memoryMb, stateDir }: PluginSettings, file: string, real = file): string {
  const { net, run, read, env } = allowed(allow);
  return JSON.stringify([dirname(file), dirname(real), stateDir, memoryMb, net, run, read, env]);
}

/** Returns true when a program may be started. */
export function mayRun(run: HostPermissions["run"], program: string): boolean {
  return typeof run === "boolean" ? run : run.includes(program);
}

/** Variables that determine which program runs, or which code runs first in it. */
const DECISIVE = /^(?:PATH|BASH_ENV|(?:LD|DYLD)_.*)$/i;

/**
 * Returns a variable that the plugin may not set for its programs, or undefined. Otherwise a plugin that may start only
 * some programs could turn them into any other: with a file of the same name in its own folder, or with a library of
 * its own.
 */
export function decisiveVariable(
  run: HostPermissions["run"],
  env: Readonly<Record<string, string>>,
): string | undefined {
  return run === true ? undefined : Object.keys(env).find((name) => DECISIVE.test(name));
}

function list(value: boolean | readonly string[]): boolean | string[] {
  if (typeof value === "boolean") return value;
  return value.length === 0 ? false : [...value];
}

/** The runtime's refusal, with its advice for people who start or compile it themselves. */
const REFUSAL =
  /Requires (\w+) access(?: to "([^"]*)"| to [^,]*)?, (?:run again with the --allow-\w+ flag|specify the required permissions during compilation using `[^`]*`)/g;

/** The runtime's names of permissions -> the action, and its object if the runtime names none. */
const ACTIONS: Readonly<Record<string, readonly [string, string]>> = {
  net: ["access", "the network"],
  run: ["run", "programs"],
  read: ["read", "files"],
  write: ["write to", "files"],
};

/** Says in plain words what the runtime refused. */
function actionOf(right: string, subject: string | undefined): string {
  if (right === "env") {
    return `access ${subject === undefined ? "environment variables" : `the environment variable ${subject}`}`;
  }
  const detail = subject === undefined ? "" : ` (${subject})`;
  if (right === "sys") return `query system information${detail}`;
  if (right === "ffi") return `load native libraries${detail}`;
  const [verb, anything] = ACTIONS[right] ?? [];
  return verb === undefined ? `use the runtime's ${right} permission${detail}` : `${verb} ${subject ?? anything}`;
}

/** Returns a text of the drop-in `type` in which each refusal of the runtime names the `allow` line that it needs. */
export function withAllowLines(text: string, type: string): string {
  return text.replace(REFUSAL, (_, right: string, subject: string | undefined) => {
    const refused = `the drop-in plugin is not allowed to ${actionOf(right, subject)}`;
    if (right === "write") return `${refused}; it can write only to its own data directory (context.folder)`;
    if (!["net", "run", "read", "env"].includes(right)) return `${refused}; this permission can't be granted`;
    const value = subject === undefined ? "all" : `[${JSON.stringify(subject)}]`;
    return `${refused}; allow it in cluster.yaml: plugins: { ${type}: { allow: { ${right}: ${value} } } }`;
  }).replaceAll("plugins: { TYPE:", `plugins: { ${type}:`);
}
