/**
 * Sets environment variables for a test. All test files in a process share them, so only the tests in this directory
 * and in `tests/interop/independent`, which run one file at a time, may set them.
 *
 * @module
 */

/** Runs `work` with these variables (null unsets one), then restores the previous values. */
export async function withEnv<T>(values: Readonly<Record<string, string | null>>, work: () => Promise<T>): Promise<T> {
  const restore = setEnv(values);
  try {
    return await work();
  } finally {
    restore();
  }
}

/** Sets these variables (null unsets one). Returns a function that restores the previous values. */
export function setEnv(values: Readonly<Record<string, string | null>>): () => void {
  const before = Object.keys(values).map((name) => [name, Deno.env.get(name)] as const);
  const put = (name: string, value: string | null | undefined) =>
    value === null || value === undefined ? Deno.env.delete(name) : Deno.env.set(name, value);
  for (const [name, value] of Object.entries(values)) put(name, value);
  return () => {
    for (const [name, value] of before) put(name, value);
  };
}
