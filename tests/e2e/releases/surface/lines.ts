/**
 * The public surface as sorted lines `path: type | type`, and the breaking changes between two releases' surfaces.
 *
 * A type is a word (`string`, `object`, `null`, `absent`, ...) or a value in JSON. In a path, `[]` is an element of a
 * list, `*` a name that the user chooses, `<type>` the options of a type, `(1)` an argument and `()` a result.
 *
 * @module
 */

/** The types that each path can have. */
export class Surface extends Map<string, Set<string>> {
  /** Reads the lines of a snapshot. */
  static parse(text: string): Surface {
    const surface = new Surface();
    for (const line of text.split("\n").filter((line) => line !== "")) {
      const at = line.indexOf(": ");
      surface.add(line.slice(0, at), ...line.slice(at + 2).split(" | "));
    }
    return surface;
  }

  add(path: string, ...types: string[]): void {
    this.set(path, new Set([...this.get(path) ?? [], ...types]));
  }

  override toString(): string {
    return [...this].map(([path, types]) => `${path}: ${[...types].sort().join(" | ")}\n`).sort().join("");
  }
}

/** The type of a value whose form is not declared. */
export const ANY = "any";

/** The end of the path of the value that a key has when it is left out. */
export const DEFAULT = " (default)";

/** Paths of values that users give to Baton. A later release may accept more types for them. */
const GIVEN = /^(?:file|command|request) |^plugin (?:\w*Plugin|OptionSpec)\b/;

/** Returns a line for each promise of `earlier` that `later` does not keep. */
export function breakingChanges(earlier: Surface, later: Surface): string[] {
  const found: string[] = [];
  for (const [path, before] of earlier) {
    const now = later.get(path);
    if (now === undefined) found.push(`${path}: is gone`);
    else if (!before.has(ANY)) found.push(...changes(path, before, now).map((change) => `${path}: ${change}`));
  }
  for (const [path, types] of later) {
    const parent = GIVEN.test(path) ? /^(.*)\.\w+$/.exec(path)?.[1] : undefined;
    const required = parent !== undefined && earlier.has(parent) && !earlier.has(path) && !types.has("absent");
    if (required) found.push(`${path}: is new and required`);
  }
  return found;
}

function changes(path: string, before: ReadonlySet<string>, now: ReadonlySet<string>): string[] {
  const given = GIVEN.test(path);
  const kinds = new Set([...before].map(kindOf));
  // An answer may stop being null or absent; a program that reads it is ready for the rest.
  const needed = [...before].filter((type) =>
    given || path.startsWith("plugin ") || !["null", "absent"].includes(type)
  );
  const lost = needed.filter((type) => !now.has(type) && !now.has(kindOf(type)) && !(given && now.has(ANY)));
  const gained = given ? [] : [...now].filter((type) => !kinds.has(kindOf(type)));
  return [...lost.map((type) => `is no longer ${type}`), ...gained.map((type) => `can now be ${type}`)];
}

/** Returns the type of a value, so that a new member of an enum is no change. */
function kindOf(type: string): string {
  if (type.startsWith('"')) return "string";
  if (type === "true" || type === "false") return "boolean";
  return type === "integer" || /^-?\d/.test(type) ? "number" : type;
}
