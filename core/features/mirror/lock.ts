/**
 * The lock that keeps the agent and `baton mirror` from setting up one mirror at the same time. The operating system
 * releases it when its holder dies.
 *
 * @module
 */
import { join } from "node:path";
import { lockFile } from "../../agent/state/state_directory.ts";

/** Runs `work` under the lock of the mirror in `directory`. Throws the signal's reason if it aborts before that. */
export async function withMirrorLock(directory: string, signal: AbortSignal, work: () => Promise<void>): Promise<void> {
  const path = join(directory, "lock");
  // Opening it for reading also works on a file system that is frozen or read-only.
  using file = await Deno.open(path).catch(async () => {
    await Deno.mkdir(directory, { recursive: true, mode: 0o700 });
    return await Deno.open(path, { create: true, write: true, mode: 0o600 });
  });
  while (!await lockFile(file)) signal.throwIfAborted();
  await work();
}
