/**
 * Finds syntax errors in a drop-in script (a monitor in the user's `plugins` directory) with the parser of its own
 * interpreter. The script does not run.
 *
 * @module
 */
import { basename, extname } from "node:path";
import type { RunParser } from "../../core/plugin/script_types.ts";

/** The exit status with which the parsers below report a syntax error. A shell uses 1 or 2. */
const INVALID = 3;

/** A line that hands the script to another interpreter, or exits; and how many such lines are tried. */
const [LAST_COMMAND, MAX_ENDS] = [/^(?!\s*#).*\bexec\b.*\$\{?0|^exit\b/, 5];

const PYTHON = `import sys
try: compile(open(sys.argv[1], "rb").read(), sys.argv[1], "exec")
except SyntaxError as e: sys.stderr.write("%s: line %s: %s" % (e.filename, e.lineno, e.msg)); sys.exit(${INVALID})`;

const POWERSHELL = "$e = $null; " +
  "[void][Management.Automation.Language.Parser]::ParseFile($env:BATON_SCRIPT, [ref]$null, [ref]$e); " +
  "if ($e) { [Console]::Error.Write($env:BATON_SCRIPT + ': line ' + $e[0].Extent.StartLineNumber + ': ' + " +
  `$e[0].Message); exit ${INVALID} }`;

/**
 * Returns the syntax error, or undefined if there is none or no parser is available. `interpreter` is the command that
 * runs the script.
 */
export async function syntaxErrorOf(
  interpreter: readonly string[],
  file: string,
  run: RunParser,
): Promise<string | undefined> {
  const parser = parserOf(interpreter, file);
  if (parser === undefined) return undefined;
  const result = await run(parser.command, { env: { BATON_SCRIPT: file } }).catch(() => undefined);
  if (result === undefined || !parser.invalid.some((status) => status === result.status)) return undefined;
  if (parser.isShell && await endsBeforeError(parser.command.slice(0, -1), file, run)) return undefined;
  return result.stderr.trim().split("\n")[0] || `${file} has a syntax error`;
}

/** A shell parses only as far as it runs, so another language or data may follow its last command. */
async function endsBeforeError(parser: readonly string[], file: string, run: RunParser): Promise<boolean> {
  const lines = (await Deno.readTextFile(file).catch(() => "")).split("\n");
  const ends = lines.flatMap((line, index) => LAST_COMMAND.test(line) ? [index + 1] : []);
  for (const count of ends.slice(0, MAX_ENDS)) {
    const result = await run(["sh", "-c", `head -n ${count} <"$0" | "$@"`, file, ...parser], { env: {} }).catch(
      () => {},
    );
    if (result?.status === 0) return true;
  }
  return false;
}

function parserOf(
  interpreter: readonly string[],
  file: string,
): { command: [string, ...string[]]; invalid: readonly number[]; isShell?: true } | undefined {
  const [first = "powershell", second = ""] = interpreter;
  const program = basename(first) === "env" ? second : first;
  const name = basename(program);
  // A script may turn extended patterns on, which `-n` would not notice.
  if (name === "bash") return { command: [program, "-O", "extglob", "-n", file], invalid: [1, 2], isShell: true };
  if (/^(?:a|da|k)?sh$/.test(name)) return { command: [program, "-n", file], invalid: [1, 2], isShell: true };
  if (/^python[\d.]*$/.test(name)) return { command: [program, "-I", "-c", PYTHON, file], invalid: [INVALID] };
  if (name === "py") return { command: [program, "-3", "-I", "-c", PYTHON, file], invalid: [INVALID] };
  if (extname(file) !== ".ps1" || !/^(?:pwsh|powershell)$/.test(name)) return undefined;
  return { command: [program, "-NoProfile", "-NonInteractive", "-Command", POWERSHELL], invalid: [INVALID] };
}
