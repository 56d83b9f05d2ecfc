/**
 * Removes the types from TypeScript, for compiled programs whose runtime imports only JavaScript from disk. The library
 * (the one inside Node, 4 MB) is loaded with the first such file.
 *
 * @module
 */
import { DISTRIBUTION } from "../base/own_command.ts";

/** The first version of Deno whose compiled programs import TypeScript from disk. */
const IMPORTS_TYPESCRIPT = [2, 8, 2] as const;

/** Returns true when this program can import a TypeScript file directly. */
export function importsTypeScript(
  standalone: boolean = Deno.build.standalone,
  version: string = Deno.version.deno,
): boolean {
  // The runtime of the npm package would keep the result in a cache, which may belong to another account.
  if (!standalone) return DISTRIBUTION !== "package";
  const parts = version.split(/[.+-]/).map(Number);
  for (const [index, least] of IMPORTS_TYPESCRIPT.entries()) {
    const part = parts[index] ?? 0;
    if (part !== least) return part > least;
  }
  return true;
}

/** An error of the library, which is not an `Error`. Lines count from 1; columns from 0, in terminal cells. */
interface StripError {
  code: "InvalidSyntax" | "UnsupportedSyntax";
  message: string;
  startLine: number;
  startColumn: number;
}

/**
 * Returns `source` as JavaScript. Removed types leave everything else in its place; enums, namespaces and parameter
 * properties are rewritten, so that later code may move. Throws a `SyntaxError` that ends with the location in `href`,
 * counted from 1.
 */
export async function stripTypes(source: string, href: string): Promise<string> {
  const { transformSync } = await import("./type_stripper.ts");
  const transform = (mode: "strip-only" | "transform") => transformSync(source, { mode }).code;
  try {
    try {
      return transform("strip-only");
    } catch (error) {
      if ((error as StripError).code !== "UnsupportedSyntax") throw error;
      return transform("transform");
    }
  } catch (error) {
    const { message, startLine, startColumn } = error as StripError;
    if (typeof startLine !== "number") throw error;
    const line = source.split(/\r?\n/)[startLine - 1] ?? "";
    throw new SyntaxError(`${message} at ${href}:${startLine}:${columnAt(line, startColumn)}`, { cause: error });
  }
}

/** Characters that take two cells in a terminal. */
const WIDE =
  /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6]|\p{Emoji_Presentation}/u;
/** Characters that take no cell: combining and invisible ones. */
const NARROW = /\p{Mn}|\p{Me}|\p{Cf}/u;

/** Returns the column after `cells` terminal cells, as the runtime and editors count: from 1, in UTF-16 units. */
function columnAt(line: string, cells: number): number {
  let units = 0;
  let passed = 0;
  for (const character of line) {
    if (passed >= cells) break;
    passed += cellsOf(character);
    units += character.length;
  }
  return units + 1;
}

/**
 * Returns the cells of a character as the library counts them: four for a tab, and one too many for a character outside
 * the basic plane.
 */
function cellsOf(character: string): number {
  if (character === "\t") return 4;
  const shown = WIDE.test(character) ? 2 : NARROW.test(character) ? 0 : 1;
  return shown + character.length - 1;
}
