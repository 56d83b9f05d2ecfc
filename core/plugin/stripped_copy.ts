/**
 * Imports a drop-in when the runtime does not support TypeScript. The file and everything that it imports by relative
 * paths are copied without types, under the same names, to a temporary directory, and imported from there.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import { dirname, join, parse, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { stripTypes } from "./strip_types.ts";

/** The maximum number of files in a drop-in. More indicate a mistake, such as an import of a whole project. */
const MAX_FILES = 200;

const TYPESCRIPT = /\.m?ts$/;
const SCRIPT = /\.m?[jt]s$/;
/**
 * May match text that only looks like an import; that costs a needless copy. The specifiers themselves stay unchanged.
 */
const RELATIVE_IMPORT = /\b(?:from|import)\s*\(?\s*(["'])(\.{1,2}\/[^"'\n]+)\1/g;

/** A file to copy. */
interface Copied {
  /** The URL of the original, for messages. */
  href: string;
  content: string | Uint8Array;
  /** Characters that are inserted before the first line. */
  shift: number;
}

/**
 * Imports the drop-in at `url`. Errors name the original files. The copies are in `scratch` meanwhile; absent: in the
 * system's temporary directory.
 */
export async function importStripped(url: URL, scratch?: string): Promise<Record<string, unknown>> {
  const files = await gather(url);
  // Plain JavaScript needs no copy.
  if (![...files.keys()].some((path) => TYPESCRIPT.test(path))) return await import(url.href);
  const directory = await Deno.makeTempDir({
    prefix: "baton-dropin-",
    ...defined({ dir: scratch }),
  });
  const copies = new Map<string, Copied>();
  try {
    for (const [path, file] of files) {
      const { root } = parse(path);
      // The copy keeps the whole path, so that "../" leads to the right copy; a drive letter becomes a directory.
      const copy = join(directory, root.replaceAll(/[^a-z]/gi, ""), relative(root, path));
      await Deno.mkdir(dirname(copy), { recursive: true });
      if (typeof file.content === "string") await Deno.writeTextFile(copy, file.content);
      else await Deno.writeFile(copy, file.content);
      copies.set(pathToFileURL(copy).href, file);
    }
    const [first] = copies.keys();
    return await import(first!);
  } catch (error) {
    throw withOriginalLocations(error, copies, pathToFileURL(directory).href);
  } finally {
    await Deno.remove(directory, { recursive: true }).catch(() => {});
  }
}

/** Returns the drop-in and all files that it imports by relative paths, to detect changes. */
export async function importedFiles(file: string): Promise<string[]> {
  const files = new Set<string>([file]);
  for (const path of files) {
    if (files.size > MAX_FILES) break;
    // Only regular files: a pipe may never end, and the drop-in may be untrusted.
    if (!SCRIPT.test(path) || !await isFile(path)) continue;
    const source = await Deno.readTextFile(path).catch(() => "");
    for (const match of source.matchAll(RELATIVE_IMPORT)) {
      files.add(fileURLToPath(new URL(match[2]!, pathToFileURL(path))));
    }
  }
  return [...files].slice(0, MAX_FILES);
}

function isFile(path: string): Promise<boolean> {
  return Deno.stat(path).then((info) => info.isFile, () => false);
}

/** Returns the file and its imports, each once, in the order in which they are found. */
async function gather(url: URL): Promise<Map<string, Copied>> {
  const files = new Map<string, Copied>();
  const waiting = [url];
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const path = fileURLToPath(next);
    if (files.has(path)) continue;
    if (files.size === MAX_FILES) throw new Error(`it imports more than ${MAX_FILES} files`);
    const copied = await read(path, next);
    if (copied === undefined) continue;
    files.set(path, copied);
    if (typeof copied.content !== "string") continue;
    for (const match of copied.content.matchAll(RELATIVE_IMPORT)) waiting.push(new URL(match[2]!, next));
  }
  return files;
}

async function read(path: string, url: URL): Promise<Copied | undefined> {
  try {
    if (!SCRIPT.test(path)) return { href: url.href, content: await Deno.readFile(path), shift: 0 };
    const source = await Deno.readTextFile(path);
    const code = TYPESCRIPT.test(path) ? await stripTypes(source, url.href) : source;
    // `import.meta` names the original, because a drop-in finds the files beside it that way.
    const meta = { url: url.href, filename: path, dirname: dirname(path) };
    const prefix = `Object.assign(import.meta, ${JSON.stringify(meta)});`;
    return { href: url.href, content: prefix + code, shift: prefix.length };
  } catch (error) {
    // The import itself reports a missing file, if this was an import at all.
    if (error instanceof Deno.errors.NotFound || error instanceof Deno.errors.IsADirectory) return undefined;
    throw error;
  }
}

/** Returns the error with the files, lines and columns of the originals. */
function withOriginalLocations(error: unknown, copies: ReadonlyMap<string, Copied>, directory: string): unknown {
  if (!(error instanceof Error)) return error;
  const original = (text: string) => {
    for (const [copy, { href, shift }] of copies) {
      const [start, ...rest] = text.split(copy);
      text = start + rest.map((after) => href + after.replace(/^:1:(\d+)/, (_, at) => `:1:${at - shift}`)).join("");
    }
    // A missing file was not copied.
    return text.replaceAll(directory, "file://");
  };
  const stack = original(error.stack ?? "");
  error.message = original(error.message);
  error.stack = stack;
  return error;
}
