/**
 * Commands that change the files of a simulated machine, for its dead man's switch.
 *
 * @module
 */
import type { CommandLine } from "../exec.ts";
import { WRITE_FILES } from "../windows/last_resort.ts";

/** Returns a `cmd` command line that runs `command` with the file as its last argument, if that file exists. */
export function ifThere(file: string, ...command: string[]): CommandLine {
  return ["cmd.exe", "/d", "/c", "if", "exist", file, ...command, file];
}

/** Returns the command that removes a file, unless the file `unless` has something in it (on Windows: exists). */
export function removeCommand(file: string, unless?: string): CommandLine {
  if (Deno.build.os === "windows") {
    return ifThere(file, ...unless === undefined ? [] : ["if", "not", "exist", unless], "del");
  }
  return unless === undefined ? ["rm", "-f", file] : ["sh", "-c", 'test -s "$1" || rm -f "$2"', "remove", unless, file];
}

/**
 * Returns the command that writes files. The arguments alternate between a path and its text. It does nothing if the
 * first file already has its text. On Windows, it is a built-in command of the dead man's switch.
 */
export function writeCommand(...files: string[]): CommandLine {
  if (Deno.build.os === "windows") return [WRITE_FILES, ...files];
  const write = 'while [ $# -gt 0 ]; do printf %s "$2" >"$1" || exit; shift 2; done';
  return ["sh", "-c", `[ "$(cat "$1")" = "$2" ] || ${write}`, "write", ...files];
}
