/**
 * Loads a `cluster.yaml` from disk.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import { Buffer } from "node:buffer";
import { dirname, join, resolve } from "node:path";
import { FAULT_CODES } from "../base/fault.ts";
import type { PluginSources } from "../plugin/registry.ts";
import { type ClusterFile, readCluster } from "./cluster.ts";
import type { ClusterConfig } from "./config.ts";
import type { PluginLoader } from "./context.ts";
import { MAX_FILE_BYTES, parseYaml } from "./document.ts";
import { ConfigError, Problems } from "./problem.ts";

/** Content to use instead of what is on disk: `text` replaces the file, and `staged` its `plugins` directory. */
export interface ConfigSource extends Pick<PluginSources, "staged"> {
  text?: string | undefined;
}

/** Options of {@linkcode loadConfig}. */
export interface LoadOptions {
  plugins: PluginLoader;
  /** The name of this server. It is an error if the configuration does not list it. */
  server?: string;
  /** Used instead of the file's content. */
  text?: string | undefined;
}

/**
 * Reads and validates a configuration file. Throws a {@linkcode ConfigError} with all problems; no content causes any
 * other error.
 */
export async function loadConfig(path: string, options: LoadOptions): Promise<ClusterConfig> {
  const bytes = options.text === undefined ? await readBytes(path) : new TextEncoder().encode(options.text);
  const absolute = resolve(path);
  const file: ClusterFile = {
    label: path,
    path: absolute,
    baseDir: dirname(absolute),
    text: decode(path, bytes),
    digest: await sha256(bytes),
    defaultStateDir: defaultStateDir(Deno.build.os, (name) => Deno.env.get(name)),
    ...defined({ server: options.server }),
  };
  return await readCluster(file, options.plugins);
}

/**
 * Returns the text of a file, including any byte order mark, so that the text has the same digest as the file. Throws a
 * `ConfigError`.
 */
export async function readConfigText(path: string): Promise<string> {
  const bytes = await readBytes(path);
  decode(path, bytes);
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

/** Returns the value of a top-level key, even if the text is invalid elsewhere. */
export function topLevelValue(text: string, key: "state" | "status"): string | undefined {
  const value = parseYaml(text.replace(/^\uFEFF/, ""), new Problems(""))?.get(key);
  if (value?.form === "scalar") return String(value.scalar);
  const line = new RegExp(`^\\uFEFF?${key}:[ \\t]+(?:"([^"]+)"|'([^']+)'|([^\\s"'#{\\[]+))`, "m").exec(text);
  return line?.slice(1).find((one) => one !== undefined);
}

/**
 * Returns the state directory set in `text`, the content of the file at `path`, even if the text is invalid elsewhere.
 */
export function stateDirIn(text: string, path: string): string {
  const state = topLevelValue(text, "state");
  return resolve(dirname(resolve(path)), state ?? defaultStateDir(Deno.build.os, (name) => Deno.env.get(name)));
}

/** Returns the state directory to use if the configuration sets none. */
export function defaultStateDir(os: typeof Deno.build.os, env: (name: string) => string | undefined): string {
  return os === "windows" ? join(env("ProgramData") ?? "C:\\ProgramData", "baton") : "/var/lib/baton";
}

async function readBytes(path: string): Promise<Uint8Array<ArrayBuffer>> {
  let file: Deno.FsFile;
  try {
    if (!(await Deno.stat(path)).isFile) {
      throw fileError(path, "is not a regular file; specify the path of cluster.yaml");
    }
    file = await Deno.open(path);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    const reason = error instanceof Deno.errors.NotFound
      ? "does not exist"
      : `can't be read (${(error as Error).message})`;
    const remedy = error instanceof Deno.errors.PermissionDenied
      ? `run the command ${Deno.build.os === "windows" ? "as an administrator" : "with sudo"}`
      : "specify the path of cluster.yaml";
    throw fileError(path, `${reason}; ${remedy}`);
  }
  using opened = file;
  const bytes = new Uint8Array(MAX_FILE_BYTES + 1);
  let length = 0;
  while (length < bytes.length) {
    const count = await opened.read(bytes.subarray(length));
    if (count === null) break;
    length += count;
  }
  if (length > MAX_FILE_BYTES) {
    throw fileError(
      path,
      `exceeds the size limit of ${MAX_FILE_BYTES / 1024} KiB; check that this is the path of cluster.yaml`,
    );
  }
  return bytes.slice(0, length);
}

function decode(path: string, bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    const isWide = bytes[0] === 0xff || bytes[0] === 0xfe;
    if (isWide) throw fileError(path, "is encoded as UTF-16 (the default for > in PowerShell 5); save it as UTF-8");
    throw fileError(path, "is not UTF-8 text; save it as UTF-8");
  }
}

async function sha256(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  return Buffer.from(await crypto.subtle.digest("SHA-256", bytes)).toString("hex");
}

function fileError(path: string, message: string): ConfigError {
  return new ConfigError([{ file: path, line: 1, column: 1, keyPath: "", message, code: FAULT_CODES.fileText }]);
}
