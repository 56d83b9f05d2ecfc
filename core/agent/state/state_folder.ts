import { join } from "node:path";
import { later } from "../../base/callbacks.ts";
import { accountName, exposed, exposedAs, exposedOnWindows } from "../../base/ownership.ts";

/**
 * Checks that the folder and everything in it belong to us, before anything is opened. An account that could write into
 * the folder may have put links there, and what Baton writes would follow them to another place. Resolves with the
 * first problem and the command that corrects it, as a sentence without its full stop.
 */
export async function strangersIn(dir: string): Promise<string | undefined> {
  const open = await exposed(dir);
  if (open !== undefined) return `the state directory can't be used: ${open.message}; ${open.remedy}`;
  for await (const { name } of Deno.readDir(dir)) {
    const path = join(dir, name);
    const info = await Deno.lstat(path).catch(missing);
    // The agent that has the folder is at work. The next step finds that out.
    if (info === undefined) continue;
    if (info.isSymlink) {
      return `${path} is a symbolic link owned by ${accountName(info.uid)}, and Baton neither creates nor follows ` +
        `links in its state directory; find out who created the link, and run \`rm ${path}\``;
    }
    const foreign = Deno.build.os === "windows" ? await exposedOnWindows(path, "itself") : exposedAs(path, info);
    if (foreign === undefined) continue;
    return `the state directory can't be used: ${foreign.message}; find out who created the file, or ` +
      foreign.remedy;
  }
  return undefined;
}

function missing(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}

/**
 * The time after which a lock that is not granted counts as held by another process. A lock that was given back may
 * last a moment longer: a program that is being started has copies of all open files until it begins.
 */
const GRANT_MS = 500;
/** The pause between two tries. */
const PAUSE_MS = 20;

/**
 * Takes the exclusive lock of a file, which lasts until the file is closed or the process is gone. Returns false if
 * another process has it.
 */
export async function lockFile(file: Deno.FsFile): Promise<boolean> {
  for (const startedMs = performance.now(); !await file.tryLock(true);) {
    if (performance.now() - startedMs >= GRANT_MS) return false;
    await new Promise<void>((resolve) => later("the wait for a lock", PAUSE_MS, resolve));
  }
  return true;
}

/** A problem with the state folder that keeps the agent from starting. */
export class StateError extends Error {
  override name = "StateError";

  /** `what` is wrong, and the `remedy`, if the message does not have it already. */
  constructor(readonly what: string, readonly remedy = "") {
    super(remedy === "" ? what : `${what}; ${remedy}`);
  }
}
