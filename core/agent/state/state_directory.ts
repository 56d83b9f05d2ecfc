/**
 * Protects the state directory: checks that no other account can write to it, and locks it against a second agent.
 *
 * @module
 */
import { join } from "node:path";
import { later } from "../../base/callbacks.ts";
import { accountName, exposedByMode, exposedOnWindows, findUnsafePermissions } from "../../base/ownership.ts";

/**
 * Checks the ownership and permissions of the state directory and everything in it, before anything is opened. An
 * account that could write to the directory may have put links there, and Baton's writes would follow them to another
 * place. Resolves with the first problem and the command that corrects it, as a message without a final period.
 */
export async function checkOwnership(dir: string): Promise<string | undefined> {
  const exposure = await findUnsafePermissions(dir);
  if (exposure !== undefined) return `the state directory can't be used: ${exposure.message}; ${exposure.remedy}`;
  for await (const { name } of Deno.readDir(dir)) {
    const path = join(dir, name);
    const info = await Deno.lstat(path).catch(ignoreNotFound);
    // A running agent has just removed the file. Taking the lock, which comes next, detects that agent.
    if (info === undefined) continue;
    if (info.isSymlink) {
      return `${path} is a symbolic link owned by ${accountName(info.uid)}, and Baton neither creates nor follows ` +
        `links in its state directory; find out who created the link, and run \`rm ${path}\``;
    }
    const foreign = Deno.build.os === "windows" ? await exposedOnWindows(path, "itself") : exposedByMode(path, info);
    if (foreign === undefined) continue;
    return `the state directory can't be used: ${foreign.message}; find out who created the file, or ` +
      foreign.remedy;
  }
  return undefined;
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}

/**
 * The time after which a lock that is not granted counts as held by another process. A released lock may last a moment
 * longer, because a child process has copies of all open files until it executes its program.
 */
const LOCK_TIMEOUT_MS = 500;
const LOCK_RETRY_DELAY_MS = 20;

/**
 * Takes the exclusive lock of a file, which lasts until the file is closed or the process is gone. Returns false if
 * another process has it.
 */
export async function lockFile(file: Deno.FsFile): Promise<boolean> {
  for (const startedMs = performance.now(); !await file.tryLock(true);) {
    if (performance.now() - startedMs >= LOCK_TIMEOUT_MS) return false;
    await new Promise<void>((resolve) => later("the wait for a lock", LOCK_RETRY_DELAY_MS, resolve));
  }
  return true;
}

/** A problem with the state directory that keeps the agent from starting. */
export class StateError extends Error {
  override name = "StateError";

  /** `what` describes the problem, and `remedy` the fix, unless `what` already includes it. */
  constructor(readonly what: string, readonly remedy = "") {
    super(remedy === "" ? what : `${what}; ${remedy}`);
  }
}
