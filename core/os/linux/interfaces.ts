/**
 * Lists the network interfaces, and remembers the result until the kernel announces a change. Monitors ask every few
 * seconds, and on a server that is short of memory each start of `ip` takes pages that the service needs.
 *
 * @module
 */
import { sharedRead } from "../../base/shared_read.ts";
import { checked } from "../exec.ts";
import type { Nic } from "../machine_state.ts";
import { showAddresses } from "./commands.ts";
import { parseIpAddr } from "./ip_output.ts";
import { watchInterfaces } from "./netlink.ts";

/** A kernel without memory may fail to announce a change. */
const MAX_AGE_MS = 60_000;
/** Enough for thousands of interfaces, as on a host of containers. */
const MAX_LISTING_BYTES = 4 * 1024 * 1024;

/** Undefined until somebody asks for a remembered listing. */
let hasChanged: (() => boolean) | undefined;
let changes = 0;
/** The latest listing, with the count of changes and the time from before it began. */
let latest: { nics: Nic[]; changes: number; atMs: number } | undefined;

/** Returns the network interfaces. */
export const readNics: (signal: AbortSignal) => Promise<Nic[]> = sharedRead(async (signal) => {
  const before = hasChanged && { changes: countChanges(), atMs: performance.now() };
  const output = await checked(showAddresses(), { env: { LC_ALL: "C" }, signal, brief: "query" }, MAX_LISTING_BYTES);
  const nics = parseIpAddr(output);
  if (before) latest = { ...before, nics };
  return nics;
});

/** `Os.recentNics` documents this. */
export function recentNics(): readonly Nic[] | undefined {
  hasChanged ??= watchInterfaces();
  return latest?.changes === countChanges() && performance.now() < latest.atMs + MAX_AGE_MS ? latest.nics : undefined;
}

function countChanges(): number {
  return hasChanged?.() ? ++changes : changes;
}
