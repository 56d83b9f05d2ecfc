import { LINUX } from "./linux/mod.ts";
import type { DrbdSystem, MirrorContext } from "./system.ts";
import { WINDOWS } from "./windows/mod.ts";

/** Returns the DRBD implementation for this server's operating system. */
export function systemOf({ os }: Pick<MirrorContext, "os">): DrbdSystem {
  return os.name === "windows" ? WINDOWS : LINUX;
}
