/**
 * The keys of `cluster.yaml` that had other names in the preview, the release before 0.1.0. Their values are the same.
 *
 * @module
 */

/** Maps the path of a key in the preview to the last segment of its current path. */
export const KEYS: ReadonlyMap<string, string> = new Map([
  ["selfFence", "emergencyStop"],
  ["timing.permit", "lease"],
]);

/** Returns the current name of `key`, which may be that of an earlier release. `parents` is the path above it. */
export function currentKey(parents: readonly string[], key: string): string {
  // A name that the user chooses may contain a dot.
  return key.includes(".") ? key : KEYS.get([...parents, key].join(".")) ?? key;
}

/**
 * Returns a warning for each old key in a configuration. Given a key's current path, `writtenAs` returns the path under
 * which the configuration has it.
 */
export function oldKeyWarnings(writtenAs: (path: readonly string[]) => string | undefined): string[] {
  return [...KEYS].flatMap(([old, key]) => {
    const path = [...old.split(".").slice(0, -1), key];
    return writtenAs(path) === old
      ? [`${path.join(".")}: your configuration uses ${old}, the old name of this key. The old name still works`]
      : [];
  });
}
