import { delimiter, isAbsolute, resolve } from "node:path";
import { systemFile } from "./library.ts";

/** The kinds of files that Baton starts, in the order of the search. */
const EXTENSIONS = [".exe", ".com", ".bat", ".cmd", ".ps1"];

/**
 * Returns the file of a program, or undefined. A bare name is looked up in the system folder and in `path`. Unlike
 * `cmd`, this never looks in the present folder, where others may have put a program.
 */
export async function findProgram(
  program: string,
  path = Deno.env.get("PATH") ?? "",
  cwd = ".",
): Promise<string | undefined> {
  const folders = /[/\\]/.test(program) ? [cwd] : [systemFile(""), ...path.split(delimiter).filter(isAbsolute)];
  const endings = EXTENSIONS.includes(program.slice(-4).toLowerCase()) ? [""] : EXTENSIONS;
  for (const file of folders.flatMap((folder) => endings.map((ending) => resolve(folder, program + ending)))) {
    if ((await Deno.stat(file).catch(() => undefined))?.isFile) return file;
  }
  return undefined;
}
