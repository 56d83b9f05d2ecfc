/**
 * Copies a file, its key and the executable to where the service finds them, and nobody else can change them.
 *
 * @module
 */
import { dirname, join, relative, sep } from "node:path";
import { FAULT_CODES } from "../../base/fault.ts";
import { rename } from "../../base/held_files.ts";
import { writePrivate } from "../../base/private_files.ts";
import { UsageError, WorkError } from "../../cli/command.ts";
import { neighbourOf, openConfig } from "../../cli/config_file.ts";
import { SYSTEM_FILE } from "../../cli/options.ts";
import { readIfThere } from "../../os/machine_files.ts";

const HOME = dirname(SYSTEM_FILE);
/** The places of the executable; the first is for one that no package has brought. */
const EXECUTABLES = Deno.build.os === "windows"
  ? [join(HOME, "baton.exe")]
  : ["/usr/local/bin/baton", "/usr/bin/baton"];

/** Copies the file at `path` and its key. Returns the originals. Replaces nothing. */
export async function placeFile(path: string): Promise<string[]> {
  const from = dirname(path);
  if (await isSame(path, SYSTEM_FILE)) return [];
  const config = await openConfig(path);
  const other = await neighbourOf(config);
  if (other !== undefined && from !== HOME) {
    throw new UsageError(
      `${path} depends on ${other}, which this command does not copy. Copy ${path} and all the files ` +
        `that it uses to ${HOME}, then run the command again in ${HOME}`,
    );
  }
  const key = relative(from, config.keyFile);
  const files: [source: string, target: string][] = [[path, SYSTEM_FILE]];
  if (!key.includes(sep)) files.push([config.keyFile, join(HOME, key)]);
  const missing: [path: string, text: string][] = [];
  for (const [source, target] of files) {
    const [text, there] = await Promise.all([readIfThere(source), readIfThere(target).catch(notAllowed)]);
    if (text === undefined) {
      throw new UsageError(`${source} is missing; copy it from the machine where you ran baton init`);
    }
    if (there === undefined) missing.push([target, text]);
    else if (there !== text) {
      throw new WorkError(
        `${target} already exists and differs from ${source}. To change an existing cluster, run baton apply; to ` +
          `start over, remove ${target}`,
        FAULT_CODES.output,
      );
    }
  }
  await Deno.mkdir(HOME, { recursive: true, mode: 0o755 }).catch(notAllowed);
  for (const [target, text] of missing) await writePrivate(target, text, { createNew: true }).catch(notAllowed);
  const apart = await Promise.all(files.map(async ([source, target]) => await isSame(source, target) ? [] : [source]));
  return apart.flat();
}

/** Returns whether two paths lead to one file, also through links. */
async function isSame(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((path) => Deno.realPath(path).catch(() => path)));
  return relative(a!, b!) === "";
}

/** Copies this executable, unless it is in its place. Returns the place. */
export async function placeExecutable(): Promise<string> {
  const [own, place] = [Deno.execPath(), EXECUTABLES[0]!];
  if (EXECUTABLES.some((one) => relative(one, own) === "")) return own;
  await Deno.mkdir(dirname(place), { recursive: true }).catch(notAllowed);
  // Written anew, because a copy on Windows would bring the rights of the original.
  await Deno.writeFile(`${place}.new`, (await Deno.open(own)).readable, { mode: 0o755 }).catch(notAllowed);
  // Windows can rename a running program, but not replace it.
  if (Deno.build.os === "windows") await rename(place, join(HOME, "baton.old")).catch(() => {});
  await rename(`${place}.new`, place);
  if (isHiddenFromSudo(await readIfThere("/etc/sudoers").catch(() => undefined) ?? "")) {
    await Deno.symlink(place, EXECUTABLES[1]!).catch(() => {});
  }
  return place;
}

/** Returns whether sudo does not search /usr/local/bin, as in the family of RHEL. */
export function isHiddenFromSudo(sudoers: string): boolean {
  const path = /^Defaults\s+secure_path\s*=\s*"?([^"\s]+)/m.exec(sudoers)?.[1];
  return path !== undefined && !path.split(":").includes("/usr/local/bin");
}

function notAllowed(thrown: unknown): never {
  if (!(thrown instanceof Deno.errors.PermissionDenied)) throw thrown;
  throw new WorkError(`${thrown.message}; run the command as root or as an administrator`, FAULT_CODES.output);
}
