/**
 * The batch files in the folder of a mirror. Each only starts `helper.ts`.
 *
 * @module
 */

/** The name of the file that WinDRBD starts. */
export const HANDLER_BATCH = "handler.cmd";

/**
 * The exit status with which the helper lets writes go on. DRBD does so after 3, 4, 5 and 7, and Windows has the same
 * numbers for "path not found" and "access denied". So the batch file says 4 only for a status that no accident has.
 */
export const GO_ON = 204;

/** Returns the handler for the file of DRBD. Throws a `RangeError` if the path would not survive Cygwin and `cmd`. */
export function handlerIn(folder: string): string {
  if (/^[a-z]:[\w\\.~-]+$/i.test(folder)) return `${folder}\\${HANDLER_BATCH}`.replaceAll("\\", "\\\\");
  throw new RangeError(
    `WinDRBD can't run Baton's handler script from the path ${folder}: set the state directory (key \`state\`) ` +
      "to a path that contains only letters, digits and ._-",
  );
}

/** Returns the text of the handler, which adds its arguments to `command`. */
export function handlerBatch(command: readonly string[]): string {
  return batch(`${line(command)} %1 %2`, `if %errorlevel%==${GO_ON} exit 4`, "if %errorlevel%==0 exit 0");
}

/** Returns the text of the program that takes the mirror from this server, and then removes itself. */
export function removalBatch(command: readonly string[]): string {
  return batch(line(command), 'if %errorlevel%==0 (del "%~f0" & exit 0)');
}

function batch(...lines: string[]): string {
  // The paths are in UTF-8.
  return ["@echo off", "rem Written by Baton.", "chcp 65001 >nul", ...lines, "exit 1", ""].join("\r\n");
}

/** The words are paths and options, which have no quotes. */
function line(command: readonly string[]): string {
  return command.map((word) => `"${word.replaceAll("%", "%%")}"`).join(" ");
}
