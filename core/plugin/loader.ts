/**
 * Loads drop-ins: plugin files that an operator puts beside `cluster.yaml` or beside the executable.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { importsTypeScript } from "./strip_types.ts";
import { importedFiles, importStripped } from "./stripped_copy.ts";

const EXTENSIONS = [".ts", ".js", ".mjs"] as const;

/**
 * Returns the directories that are searched for drop-ins: `plugins` beside `cluster.yaml`, then `plugins` beside the
 * executable. Omit `executable` when the program runs in an installed `deno`.
 */
export function dropInDirs(configPath: string, executable?: string): string[] {
  const dirs = [join(dirname(configPath), "plugins")];
  if (executable !== undefined) dirs.push(join(dirname(executable), "plugins"));
  return [...new Set(dirs)];
}

/** Returns the files in `dirs` that define `type`. A file that is reached in several ways counts once. */
export async function dropInFiles(
  type: string,
  dirs: readonly string[],
  extensions: readonly string[] = EXTENSIONS,
): Promise<string[]> {
  const found = new Map<string, string>();
  for (const dir of dirs) {
    for (const extension of extensions) {
      const path = join(dir, `${type}${extension}`);
      const real = await realFile(type, path);
      if (real !== undefined && !found.has(real)) found.set(real, path);
    }
  }
  return [...found.values()];
}

async function realFile(type: string, path: string): Promise<string | undefined> {
  try {
    return (await Deno.stat(path)).isFile ? await Deno.realPath(path) : undefined;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.NotADirectory) return undefined;
    throw new PluginError(type, `${path} can't be accessed: ${(error as Error).message}`, { file: path }, {
      cause: error,
    });
  }
}

/**
 * Imports a drop-in. Returns its default export, and the URL that its code has in stack traces. `scratch` is a
 * directory for temporary files; absent: the system's. `typescript` says whether this program can import TypeScript
 * directly. Throws a {@linkcode PluginError}.
 */
export async function importDropIn(
  type: string,
  file: string,
  scratch?: string,
  typescript = importsTypeScript(),
): Promise<{ value: unknown; href: string }> {
  const url = pathToFileURL(file);
  // Modules are cached by URL for the life of the process. With the file's time in the URL, a reload sees an edit.
  const { mtime } = await Deno.stat(file);
  url.searchParams.set("modified", String(mtime?.getTime() ?? 0));
  let module: Record<string, unknown>;
  try {
    module = typescript ? await import(url.href) : await importStripped(url, scratch);
  } catch (error) {
    throw await packageError(type, file, error) ?? importError(type, file, url.href, error);
  }
  if (module.default === undefined) {
    throw new PluginError(type, `${file} has no default export: it must end with "export default { kind: ... }"`, {
      file,
    });
  }
  return { value: module.default, href: pathToFileURL(file).href };
}

/** An import of something that is neither a file nor a module of Node. The second group is the name of the package. */
const PACKAGE_IMPORT =
  /\b(?:from|import)\s*\(?\s*["'](?!\.|\/|node:|file:|data:)((?:npm:|jsr:)?(@?[^"'@\s]+)[^"'\s]*)["']/g;

/** Returns the error for a drop-in that failed to load because it imports a package; undefined for other failures. */
async function packageError(type: string, file: string, error: unknown): Promise<PluginError | undefined> {
  const errorText = error instanceof Error ? error.message : "";
  for (const path of await importedFiles(file)) {
    const source = await Deno.readTextFile(path).catch(() => "");
    for (const { 1: specifier, 2: name, index } of source.matchAll(PACKAGE_IMPORT)) {
      // The runtime's error either names the package, or states that npm packages are unavailable.
      const isNamed = ["'", '"', ":", ": "].some((before) => errorText.includes(`${before}${name}`));
      if (
        errorText.startsWith("SyntaxError") ||
        !(isNamed || (specifier!.startsWith("npm:") && /\bnpm\b/.test(errorText)))
      ) {
        continue;
      }
      const line = source.slice(0, index).split("\n").length;
      const message = `${path}:${line} imports ${specifier}, but a drop-in plugin can import only files and ` +
        '`node:` modules; bundle the package into it, as "Packages" in docs/plugins.md shows';
      return new PluginError(type, message, { file: path, line }, { cause: error });
    }
  }
  return undefined;
}

/** Turns the runtime's import error into a message with the location in the file. */
function importError(type: string, file: string, href: string, error: unknown): PluginError {
  const text = stripVTControlCharacters(error instanceof Error ? error.message : String(error));
  const stack = stripVTControlCharacters(error instanceof Error ? error.stack ?? "" : "");
  const where = locationIn(`${text}\n${stack}`, href);
  const shown = where === undefined ? file : `${file}:${where.line}:${where.column}`;
  // A syntax error arrives as a TypeError whose text begins with the real name.
  const syntax = error instanceof SyntaxError || text.startsWith("SyntaxError: ");
  const errorText = (text.split("\n")[0] ?? "").replace(/^SyntaxError: /, "").replaceAll(href, file).replaceAll(
    "file://",
    "",
  );
  return new PluginError(
    type,
    `${shown} ${syntax ? "is not valid TypeScript or JavaScript" : "could not be loaded"}: ${errorText}`,
    { file, ...where },
    { cause: error },
  );
}

function locationIn(text: string, href: string): { line: number; column: number } | undefined {
  for (let at = text.indexOf(href); at >= 0; at = text.indexOf(href, at + 1)) {
    const match = /^:(\d+):(\d+)/.exec(text.slice(at + href.length));
    if (match !== null) return { line: Number(match[1]), column: Number(match[2]) };
  }
  return undefined;
}

/**
 * A type that can't be used. The message is one sentence for the operator: what is wrong, where, and what would be
 * right.
 */
export class PluginError extends Error {
  override name = "PluginError";
  constructor(
    /** The name of the type in `cluster.yaml`. */
    readonly type: string,
    message: string,
    /** The location in the file of a drop-in; lines and columns count from 1. */
    readonly place: { file?: string; line?: number; column?: number } = {},
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
