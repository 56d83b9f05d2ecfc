/**
 * Builds Windows command lines, and finds programs. Windows passes a program one string, not a list of arguments.
 *
 * @module
 */
import { delimiter, isAbsolute, resolve } from "node:path";
import { systemFile } from "./library.ts";

/** The longest lines of `CreateProcessW` and of `cmd`, in characters. */
const [MAX_LINE, MAX_BATCH_LINE] = [32_766, 8_191];

/** Where the interpreters of scripts are, relative to the system directory. */
export const INTERPRETERS = { batch: "cmd.exe", powershell: "WindowsPowerShell\\v1.0\\powershell.exe" } as const;

/**
 * Returns the line that runs `file` with `args`, and the interpreter if `file` is a script. Throws a `RangeError` if
 * Windows could not pass the arguments on as they are.
 */
export function commandLine(file: string, args: readonly string[]): { interpreter?: string; line: string } {
  if (args.some((word) => word.includes("\0"))) throw new RangeError("an argument contains a NUL character");
  if (/\.(?:bat|cmd)[. ]*$/i.test(file)) {
    const line = `cmd.exe /d /v:off /s /c "${[file, ...args].map(forBatch).join(" ")}"`;
    return { interpreter: INTERPRETERS.batch, line: checkLength(MAX_BATCH_LINE, line) };
  }
  const line = [file, ...args].map(quoted).join(" ");
  if (!/\.ps1$/i.test(file)) return { line: checkLength(MAX_LINE, line) };
  const start = "powershell.exe -NoLogo -NoProfile -NonInteractive -ExecutionPolicy Bypass -File";
  return { interpreter: INTERPRETERS.powershell, line: checkLength(MAX_LINE, `${start} ${line}`) };
}

/** Quotes a word by Microsoft's "Parsing C command-line arguments". */
function quoted(word: string): string {
  if (/^[^\s"]+$/.test(word)) return word;
  return `"${word.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, "$&$&")}"`;
}

/**
 * Quotes an argument for a batch file. Rejects the characters with which `cmd` could run commands despite any quoting.
 */
function forBatch(word: string): string {
  if (/["%\r\n]/.test(word)) throw new RangeError(`batch file arguments can't contain ", % or a line break: ${word}`);
  return /^[\w\\:.-]+$/.test(word) ? word : `"${word}"`;
}

function checkLength(maxLength: number, line: string): string {
  if (line.length <= maxLength) return line;
  throw new RangeError(`the command line has ${line.length} characters, but Windows allows only ${maxLength}`);
}

/** The kinds of files that Baton starts, in the order of the search. */
const EXTENSIONS = [".exe", ".com", ".bat", ".cmd", ".ps1"];

/**
 * Returns the file of a program, or undefined. A bare name is looked up in the system directory and in `path`. Unlike
 * `cmd`, this never searches the working directory, where others may have put a program.
 */
export async function findProgram(
  program: string,
  path = Deno.env.get("PATH") ?? "",
  cwd = ".",
): Promise<string | undefined> {
  const directories = /[/\\]/.test(program) ? [cwd] : [systemFile(""), ...path.split(delimiter).filter(isAbsolute)];
  const endings = EXTENSIONS.includes(program.slice(-4).toLowerCase()) ? [""] : EXTENSIONS;
  for (
    const file of directories.flatMap((directory) => endings.map((ending) => resolve(directory, program + ending)))
  ) {
    if ((await Deno.stat(file).catch(() => undefined))?.isFile) return file;
  }
  return undefined;
}
