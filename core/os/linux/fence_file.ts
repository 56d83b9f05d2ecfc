/**
 * The files in memory through which the agent tells a dead man's switch how to fence a resource (`ServiceFence.file`).
 * One has the lines for the shell. A second one beside it has the state of the fence as JSON, for the supervisor.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { unlessGone } from "./freezer.ts";
import { FENCING_DIR } from "./run_directory.ts";

/** A supervisor may outlive an upgrade of the agent, and ignores a state that has another format. */
const FORMAT = 1;

/** Returns the path of the file for the resource with this mark. */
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
