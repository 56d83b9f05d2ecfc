/**
 * The clock of this boot, which all processes of a machine share. It goes on while the machine is suspended.
 *
 * @module
 */
import { kernel32 } from "./windows/win32/kernel32.ts";

/** Returns the time since the boot in milliseconds, to some hundredths of a second; NaN if the system does not tell. */
export function uptimeMs(): number {
  if (Deno.build.os === "windows") return Number(kernel32().GetTickCount64());
  try {
    return Number.parseFloat(Deno.readTextFileSync("/proc/uptime")) * 1_000;
  } catch {
    return NaN;
  }
}
