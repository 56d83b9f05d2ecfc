/** Returns the first line of a thrown value. For a `ConfigError` that is its first problem, with the line number. */
export function firstLineOf(thrown: unknown): string {
  return (thrown instanceof Error ? thrown.message : String(thrown)).split("\n")[0]!;
}
