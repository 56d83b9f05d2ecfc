/**
 * Finds the line and column of a key in a valid `cluster.yaml`, for warnings that are produced after parsing.
 *
 * @module
 */
import { type Cursor, parseYaml } from "./document.ts";
import { type Place, Problems } from "./problem.ts";

/** Caches the text that was parsed last, because a thousand warnings may each need a location in the same text. */
let latest: { text: string; top: Cursor | undefined } | undefined;

/**
 * Returns the location of the key at the end of `keyPath`. If the text lacks that key, falls back to its nearest
 * ancestor, then to `near`, then to the first line. The `keyPath` of the result says which key was found. A name with
 * dots may be one key or several.
 */
export function placeOf(text: string, keyPath: readonly string[], near: readonly string[] = []): Place {
  if (latest?.text !== text) latest = { text, top: parseYaml(text, new Problems("")) };
  const { top } = latest;
  for (const path of [keyPath, near]) {
    if (top === undefined) break;
    const { at, left } = deepest(top, path);
    if (left < path.length) return at.keyPlace;
  }
  return { line: 1, column: 1, keyPath: "" };
}

/** A value on the way to a key, and the number of remaining parts of the path. */
interface Reached {
  at: Cursor;
  left: number;
}

/** Follows `path` as far as possible, and returns the value reached. */
function deepest(at: Cursor, path: readonly string[]): Reached {
  let best: Reached = { at, left: path.length };
  for (let parts = 1; parts <= path.length && best.left > 0; parts++) {
    // A path from text was split at every dot, even at the dots of a name.
    const next = at.get(path.slice(0, parts).join("."));
    if (next === undefined) continue;
    const reached = deepest(next, path.slice(parts));
    if (reached.left < best.left) best = reached;
  }
  return best;
}
