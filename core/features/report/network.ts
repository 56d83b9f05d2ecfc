/**
 * The part of `baton report` about the network: that of this server, and the paths between the servers.
 *
 * @module
 */
import type { AllStatuses } from "../../agent/statuses.ts";
import { measured } from "../../base/durations.ts";
import type { Os } from "../../os/os.ts";

/** The time limit, in milliseconds. */
const LIMIT_MS = 5_000;

/** Returns the interfaces and the routes of this server. */
export async function networkText(os: Pick<Os, "nics" | "routes">): Promise<string> {
  const signal = AbortSignal.timeout(LIMIT_MS);
  const nics = await os.nics(signal);
  const routes = await os.routes?.(signal).catch((error: Error) => `The routes are not available: ${error.message}`);
  return [
    ...nics.map(({ name, mac, addresses }) =>
      [name, mac, ...addresses.map(({ ip, prefix }) => `${ip}/${prefix}`)].join(" ")
    ),
    ...(routes === undefined ? [] : ["", routes.trimEnd()]),
  ].join("\n");
}

/** Returns the paths of the interconnect, as each server sees them. */
export function pathsText({ statuses }: AllStatuses): string {
  return Object.values(statuses).flatMap(({ server: me, paths }) =>
    paths.map(({ server, path, address, silentMs, down }) => {
      const heard = silentMs === null ? "nothing has come from there" : `heard ${measured(silentMs)} ago`;
      return `${me} - ${server}, path ${path + 1}, ${address}: ${down ? "down, " : ""}${heard}`;
    })
  ).join("\n");
}
