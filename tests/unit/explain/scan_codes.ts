/**
 * Scans the source code for the fault codes that it can produce: `FAULT_CODES.name`, and numeric literals in files that
 * may import nothing.
 *
 * @module
 */
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { blankComments, importsOf, lineAt } from "../source_scanner.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** A place in the source that uses a fault code. */
export interface CodeUse {
  path: string;
  line: number;
  /** `timeout`, or the digits. */
  name: string;
}

/** Returns all sources below the directories, without comments, by path. */
export async function sourcesBelow(...directories: string[]): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  const walk = async (directory: string) => {
    for await (const { name, isDirectory } of Deno.readDir(join(ROOT, directory))) {
      const path = `${directory}/${name}`;
      if (isDirectory) await walk(path);
      else if (name.endsWith(".ts")) found.set(path, blankComments(await Deno.readTextFile(join(ROOT, path))));
    }
  };
  for (const directory of directories) await walk(directory);
  return found;
}

/** Uses of `FAULT_CODES.name`. */
export function namedCodes(path: string, source: string): CodeUse[] {
  return [...source.matchAll(/\bFAULT_CODES\.(\w+)/g)].map((match) => ({
    path,
    line: lineAt(source, match.index),
    name: match[1]!,
  }));
}

/** Returns the faults and verdicts whose code is a numeric literal. */
export function literalCodes(path: string, source: string): CodeUse[] {
  const patterns = [/\bnew \w*Fault\(\s*(\d+)/g, /\bcode: (\d+)\b(?!\s*:)/g];
  return patterns.flatMap((pattern) =>
    [...source.matchAll(pattern)].map((match) => ({ path, line: lineAt(source, match.index), name: match[1]! }))
  );
}

/** Returns the verdict literals that are not normal and have no code, as `path:line`. */
export function unnumbered(path: string, source: string): string[] {
  const found: string[] = [];
  for (const match of source.matchAll(/\bstatus: "(?:error|warning|unknown)"/g)) {
    const literal = source.slice(openingBefore(source, match.index), closingAfter(source, match.index));
    // Skip type declarations, which list the statuses with bars. Only a verdict has a message.
    if (/\bmessage\b/.test(literal) && !/\bcode\b/.test(literal)) found.push(`${path}:${lineAt(source, match.index)}`);
  }
  return found;
}

/** Returns the file and all files that it imports at run time, transitively. */
export function reach(path: string, sources: ReadonlyMap<string, string>): Set<string> {
  const reached = new Set<string>();
  const waiting = [path];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const source = sources.get(next);
    if (source === undefined || reached.has(next)) continue;
    reached.add(next);
    for (const { specifier, typeOnly } of importsOf(source)) {
      if (!typeOnly && specifier.startsWith(".")) {
        waiting.push(posix.normalize(posix.join(posix.dirname(next), specifier)));
      }
    }
  }
  return reached;
}

function openingBefore(source: string, at: number): number {
  for (let depth = 0, index = at; index >= 0; index--) {
    if (source[index] === "}") depth++;
    else if (source[index] === "{" && depth-- === 0) return index;
  }
  return 0;
}

function closingAfter(source: string, at: number): number {
  for (let depth = 0, index = at; index < source.length; index++) {
    if (source[index] === "{") depth++;
    else if (source[index] === "}" && depth-- === 0) return index;
  }
  return source.length;
}
