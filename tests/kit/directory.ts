import { removeDirectory } from "../../sandbox/demo/remove_directory.ts";

/** Runs `work` with a new temporary directory, and removes that afterwards. */
export async function inDirectory<T>(work: (directory: string) => T | Promise<T>): Promise<T> {
  const directory = await Deno.makeTempDir({ prefix: "baton-test-" });
  try {
    return await work(directory);
  } finally {
    await removeDirectory(directory);
  }
}
