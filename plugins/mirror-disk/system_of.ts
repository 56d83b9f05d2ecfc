import { LINUX } from "./linux/mod.ts";
import type { DrbdSystem, MirrorContext } from "./system.ts";
import { WINDOWS } from "./windows/mod.ts";

/** Returns DRBD as this server has it. */
export function systemOf({ os }: Pick<MirrorContext, "os">): DrbdSystem {
  return os.name === "windows" ? WINDOWS : LINUX;
}
