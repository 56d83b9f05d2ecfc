/**
 * The files in /run in which the agent publishes how to fence a resource if it dies or hangs (`ServiceFence.file`). One
 * has instructions for the dead man's switch, which is a shell script. A second one has the state of the fence as JSON,
 * for the supervisor (`supervisor_main.ts`).
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { unlessGone } from "./freezer.ts";
import { FENCING_DIR } from "./run_directory.ts";

/** A supervisor may outlive an upgrade of the agent, and ignores a state that has another format. */
const FORMAT = 1;

/** Returns the path of the file for the resource that `mark` identifies. */
export function fenceFileOf(mark: string, service = ""): string {
  return join(FENCING_DIR, `${createHash("sha256").update(`${mark}\n${service}`).digest("hex").slice(0, 24)}.fence`);
}

/** Replaces both files. One without content is removed, and so is one that can't be written. Never throws. */
export function publishFence(file: string, lines: readonly string[] | undefined, state: object | undefined): void {
  replace(file, lines?.map((line) => `${line}\n`).join(""));
  replace(`${file}.json`, state && JSON.stringify({ format: FORMAT, ...state }));
}

/** Returns the state that was published for a file; undefined if there is none. */
export function publishedState<State>(file: string | undefined): State | undefined {
  try {
    const state = file === undefined ? undefined : JSON.parse(Deno.readTextFileSync(`${file}.json`));
    return state?.format === FORMAT ? state : undefined;
  } catch {
    return undefined;
  }
}

function replace(path: string, text: string | undefined): void {
  try {
    if (text === undefined) return unlessGone(() => Deno.removeSync(path));
    Deno.mkdirSync(FENCING_DIR, { recursive: true, mode: 0o755 });
    Deno.writeTextFileSync(`${path}.new`, text, { mode: 0o644 });
    Deno.renameSync(`${path}.new`, path);
  } catch {
    // /run is full or read-only. An outdated file must not stay.
    if (text !== undefined) replace(path, undefined);
  }
}
