/**
 * The differences between Linux and Windows for tests that run on both.
 *
 * @module
 */

export const ON_WINDOWS: boolean = Deno.build.os === "windows";
/** The program of {@linkcode shellLine}. */
export const SHELL: string = ON_WINDOWS ? "cmd" : "sh";
/** A file that every server has, and that no drop-in may read unless it is allowed to. */
export const SYSTEM_FILE: string = ON_WINDOWS ? "C:/Windows/win.ini" : "/etc/hostname";

/** Returns the command for a line of `sh`, or for one of `cmd` without quotes. */
export function shellLine(sh: string, cmd = sh): [string, ...string[]] {
  return ON_WINDOWS ? [SHELL, "/d", "/c", ...cmd.split(" ")] : [SHELL, "-c", sh];
}

/** The same as JSON, for a file. */
export function shellText(sh: string, cmd = sh): string {
  return JSON.stringify(shellLine(sh, cmd));
}
