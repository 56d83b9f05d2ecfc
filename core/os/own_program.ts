/**
 * Keeps the running executable available, so that the agent can start it as a helper process. An update may replace the
 * file at its path (`mv`) with an incompatible version, or remove it.
 *
 * `/proc/PID/exe` is always the running program, and is enough for the plain runtime. But a compiled executable also
 * reads its embedded code from the path that it was started from. So the running file gets an additional name: a hard
 * link, or a copy if the directory is on another file system. On Windows, an update renames the running file. For the
 * npm package, the scripts are copied.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { access, cp, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { DISTRIBUTION, useScriptsIn } from "../base/own_command.ts";
import { copyExecutable } from "./windows/executable_copy.ts";

/** The prefix of the names; a fingerprint of the file follows. */
const PREFIX = "running-";
/** The subdirectory for the scripts of the npm package. */
const SCRIPTS = "scripts";
/**
 * The running program, whatever has happened to its path. Not `/proc/self`, because a wrapper such as `setsid` executes
 * this path (`os/session.ts`).
 */
const EXE = `/proc/${Deno.pid}/exe`;

let kept: string | undefined;
/** An agent that restarts within the same process must not copy the scripts of a later version. */
let hasScripts = false;

/** Returns the program to start. */
export function ownProgram(): string {
  if (kept !== undefined) return kept;
  return Deno.build.os === "linux" && !Deno.build.standalone ? EXE : Deno.execPath();
}

/**
 * Links or copies the running executable into `directory`, or else into its own directory, until {@linkcode
 * releaseOwnProgram}. Removes the leftovers of earlier runs from both. On failure, returns the reason, without a full
 * stop.
 */
export async function keepOwnProgram(
  directory: string,
  { exe = EXE, needed = Deno.build.standalone, hostname = Deno.hostname() } = {},
): Promise<string | undefined> {
  try {
    if (DISTRIBUTION === "package") await keepScripts(join(directory, SCRIPTS));
    if (kept !== undefined || !needed) return undefined;
    if (Deno.build.os === "windows") return void (kept = await copyExecutable(directory, "running"));
    const { dev, ino } = await Deno.stat(exe);
    const path = await Deno.readLink(exe);
    const inDirectory = join(directory, `${PREFIX}${dev}-${ino}`);
    await removeOthers(inDirectory, PREFIX);
    // Several agents, also of other machines, may share the executable's directory. Each removes only its own names.
    const owner = createHash("sha256").update(`${hostname}:${resolve(directory)}`).digest("hex").slice(0, 16);
    const ownPrefix = `.baton-${PREFIX}${owner}-`;
    const beside = join(dirname(path), `${ownPrefix}${dev}-${ino}`);
    await removeOthers(beside, ownPrefix).catch(() => {});
    const methods: (readonly [place: string, make: () => Promise<void>])[] = [
      [inDirectory, () => Deno.link(path, inDirectory)],
      [beside, () => Deno.link(path, beside)],
      [inDirectory, () => Deno.copyFile(exe, inDirectory)],
    ];
    let failure: string | undefined;
    for (const [place, make] of methods) {
      failure = await tryCreate(place, make, exe);
      if (failure !== undefined) continue;
      kept = place;
      return undefined;
    }
    return failure;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** The copies stay after the agent exits, because a dead man's switch may still need them. */
async function keepScripts(copy: string): Promise<void> {
  if (hasScripts) return;
  await rm(copy, { recursive: true, force: true });
  await cp(dirname(fileURLToPath(Deno.mainModule)), copy, { recursive: true });
  useScriptsIn(copy);
  hasScripts = true;
}

/** Removes the link or copy. */
export async function releaseOwnProgram(): Promise<void> {
  const path = kept;
  kept = undefined;
  if (path !== undefined) await Deno.remove(path).catch(() => {});
}

/** Creates a link or a copy. Returns the reason when it can't be used. */
async function tryCreate(place: string, make: () => Promise<void>, exe: string): Promise<string | undefined> {
  try {
    await Deno.remove(place).catch(() => {});
    await make();
    const [created, running] = await Promise.all([Deno.stat(place), Deno.stat(exe)]);
    // The file at the path may have been replaced meanwhile, so the result is compared with the running program.
    if (created.size !== running.size || (created.nlink! > 1 && created.ino !== running.ino)) {
      throw new Error(`${place} differs from the running executable`);
    }
    // This also fails on a `noexec` file system.
    await access(place, constants.X_OK);
    return undefined;
  } catch (error) {
    await Deno.remove(place).catch(() => {});
    return error instanceof Error ? error.message : String(error);
  }
}

/** Removes the names beside `own` that begin with `prefix`. */
async function removeOthers(own: string, prefix: string): Promise<void> {
  for await (const { name } of Deno.readDir(dirname(own))) {
    if (name.startsWith(prefix) && name !== basename(own)) await Deno.remove(join(dirname(own), name)).catch(() => {});
  }
}
