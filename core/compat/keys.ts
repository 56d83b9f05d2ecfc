/**
 * The keys of `cluster.yaml` that the preview called otherwise. Their values are the same.
 *
 * @module
 */

/** The path of a key in the preview, and the last part of its path today. */
export const KEYS: ReadonlyMap<string, string> = new Map([
  ["selfFence", "emergencyStop"],
  ["timing.permit", "lease"],
]);

/** Returns today's name of the key at a path, which may be that of an earlier release. */
export function presentKey(above: readonly string[], key: string): string {
  // A name that the user chooses may contain a dot.
  return key.includes(".") ? key : KEYS.get([...above, key].join(".")) ?? key;
}

/**
 * Returns a warning for each old key of a file. `writtenAs` returns the path with which the file has a key of today.
 */
export function oldKeyWarnings(writtenAs: (path: readonly string[]) => string | undefined): string[] {
  return [...KEYS].flatMap(([old, key]) => {
    const path = [...old.split(".").slice(0, -1), key];
    return writtenAs(path) === old
      ? [`${path.join(".")}: your configuration uses ${old}, the old name of this key. The old name still works`]
      : [];
  });
}
