/**
 * Windows gives a program one line, not a list of words. This builds the line. Pure.
 *
 * @module
 */

/** The longest lines of `CreateProcessW` and of `cmd`, in characters. */
const [MAX_LINE, MAX_BATCH_LINE] = [32_766, 8_191];

/** Where the interpreters of scripts are, below the system folder. */
export const INTERPRETERS = { batch: "cmd.exe", powershell: "WindowsPowerShell\\v1.0\\powershell.exe" } as const;

/**
 * Returns the line that runs `file` with `args`, and the interpreter if `file` is a script. Throws a `RangeError` if
 * Windows could not pass the arguments on as they are.
 */
export function commandLine(file: string, args: readonly string[]): { interpreter?: string; line: string } {
  if (args.some((word) => word.includes("\0"))) throw new RangeError("an argument contains the character 0");
  if (/\.(?:bat|cmd)[. ]*$/i.test(file)) {
    const line = `cmd.exe /d /v:off /s /c "${[file, ...args].map(forBatch).join(" ")}"`;
    return { interpreter: INTERPRETERS.batch, line: within(MAX_BATCH_LINE, line) };
  }
  const line = [file, ...args].map(quoted).join(" ");
  if (!/\.ps1$/i.test(file)) return { line: within(MAX_LINE, line) };
  const start = "powershell.exe -NoLogo -NoProfile -NonInteractive -ExecutionPolicy Bypass -File";
  return { interpreter: INTERPRETERS.powershell, line: within(MAX_LINE, `${start} ${line}`) };
}

/** Quotes a word by Microsoft's "Parsing C command-line arguments". */
function quoted(word: string): string {
  if (/^[^\s"]+$/.test(word)) return word;
  return `"${word.replace(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, "$&$&")}"`;
}

/** No quoting keeps `cmd` from reading commands into these characters. */
function forBatch(word: string): string {
  if (/["%\r\n]/.test(word)) throw new RangeError(`a batch file can't get ", % or a line break, as in ${word}`);
  return /^[\w\\:.-]+$/.test(word) ? word : `"${word}"`;
}

function within(most: number, line: string): string {
  if (line.length <= most) return line;
  throw new RangeError(`its command line has ${line.length} characters, and Windows allows ${most}`);
}
