/**
 * Finds unused exports. An export looks as if it were needed elsewhere, so a dead one would be maintained for years.
 *
 * @module
 */
import { posix } from "node:path";
import { bareCode, blankComments } from "./source_scanner.ts";

const EXPORT =
  /^export\s+(?:declare\s+)?(?:async\s+)?(?:abstract\s+)?(?:const|let|function\*?|class|interface|type|enum)\s+([\w$]+)/gm;
const STATIC = /^[ \t]*(?:import|export)\b([^;"'`]*?)\bfrom\s*["'](\.[^"'\n]+)["']/gm;
const DYNAMIC = /\bimport\(\s*["'](\.[^"'\n]+)["']/g;

/** Stands for every export of a file: a file that imports all of it may use any of them. */
const WHOLE = "*";

/** Maps a file's path to its exported names, and each name to the files that import it. */
type Importers = Map<string, Map<string, string[]>>;

/**
 * Returns the unused exports of `sources` (path -> text), as `path: name`. A test counts as a user only of exports from
 * the tests, or of exports that their own file uses too: code that only a test calls is dead in the program.
 */
export function deadExports(sources: ReadonlyMap<string, string>): string[] {
  const taken: Importers = new Map();
  for (const [path, source] of sources) noteImports(path, blankComments(source), taken);
  return [...sources].flatMap(([path, source]) => {
    if (path.endsWith(".d.ts")) return [];
    const code = bareCode(source);
    return [...code.matchAll(EXPORT)].map((match) => match[1] ?? "")
      .filter((name) => !usedInOwnFile(code, name) && !usedElsewhere(path, name, taken))
      .map((name) => `${path}: ${name}`);
  });
}

function usedInOwnFile(code: string, name: string): boolean {
  let uses = 0;
  for (let at = code.indexOf(name); at >= 0; at = code.indexOf(name, at + name.length)) {
    if (!/[\w$]/.test(code.charAt(at - 1) + code.charAt(at + name.length)) && ++uses > 1) return true;
  }
  return false;
}

function usedElsewhere(path: string, name: string, taken: Importers): boolean {
  const users = [name, WHOLE].flatMap((each) => taken.get(path)?.get(each) ?? []);
  return users.some((user) => path.startsWith("tests/") || !isTest(user));
}

/** The simulator counts as a program of its own, although it is in `tests`. */
function isTest(path: string): boolean {
  return path.startsWith("tests/") && !/^tests\/sim\/(?:mutations\/)?[^/]+$/.test(path);
}

function noteImports(path: string, source: string, taken: Importers): void {
  const note = (specifier: string, names: readonly string[]) => {
    const target = posix.join(posix.dirname(path), specifier);
    const of = taken.get(target) ?? new Map<string, string[]>();
    taken.set(target, of);
    for (const name of names) of.set(name, [...of.get(name) ?? [], path]);
  };
  for (const [, clause = "", specifier = ""] of source.matchAll(STATIC)) {
    const braces = /\{([^}]*)\}/.exec(clause)?.[1];
    note(specifier, braces === undefined ? [WHOLE] : braces.split(",").map(importedName));
  }
  for (const [, specifier = ""] of source.matchAll(DYNAMIC)) note(specifier, [WHOLE]);
}

/** Returns the `a` of `type a as b`. */
function importedName(item: string): string {
  return item.trim().replace(/^type\s+/, "").split(/\s+as\s+/)[0] ?? "";
}
