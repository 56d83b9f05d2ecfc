/**
 * Generates the batch files in a mirror's directory on Windows: WinDRBD's event handler, and the removal script. Each
 * only runs Baton's helper command (`helper.ts`).
 *
 * @module
 */

/** The name of the handler that WinDRBD runs. */
export const HANDLER_BATCH = "handler.cmd";

/**
 * The helper's exit status for "writes may resume". DRBD resumes after 3, 4, 5 and 7, but Windows uses the same numbers
 * for "path not found" and "access denied". So the helper uses a status that can't occur by accident, and the batch
 * file translates it to 4.
 */
export const RESUME_WRITES_STATUS = 204;

/**
 * Returns the handler command for DRBD's resource file. Throws a `RangeError` if the path would not survive Cygwin and
 * `cmd`.
 */
export function handlerIn(directory: string): string {
  if (/^[a-z]:[\w\\.~-]+$/i.test(directory)) return `${directory}\\${HANDLER_BATCH}`.replaceAll("\\", "\\\\");
  throw new RangeError(
    `WinDRBD can't run Baton's handler script from the path ${directory}: set the state directory (key \`state\`) ` +
      "to a path that contains only letters, digits and ._-",
  );
}

/** Returns the text of the handler, which adds its arguments to `command`. */
export function handlerBatch(command: readonly string[]): string {
  return batch(
    `${line(command)} %1 %2`,
    `if %errorlevel%==${RESUME_WRITES_STATUS} exit 4`,
    "if %errorlevel%==0 exit 0",
  );
}

/** Returns the text of the script that tears the mirror down on this server, and then deletes itself. */
export function removalBatch(command: readonly string[]): string {
  return batch(line(command), 'if %errorlevel%==0 (del "%~f0" & exit 0)');
}

function batch(...lines: string[]): string {
  // The paths are in UTF-8.
  return ["@echo off", "rem Written by Baton.", "chcp 65001 >nul", ...lines, "exit 1", ""].join("\r\n");
}

/** Quotes a command for a batch file. Its words are paths and options, which contain no quotes. */
function line(command: readonly string[]): string {
  return command.map((word) => `"${word.replaceAll("%", "%%")}"`).join(" ");
}
