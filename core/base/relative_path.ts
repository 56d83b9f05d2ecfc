import { win32 } from "node:path";

/**
 * Returns whether a program's path depends on the working directory. The result is the same on Linux and Windows,
 * because each server validates the options of all servers.
 */
export function isRelativePath(program: string): boolean {
  return /[/\\]/.test(program) && !win32.isAbsolute(program);
}
