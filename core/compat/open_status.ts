/**
 * A `status` that other machines can reach, as the preview allowed it. Nothing is encrypted there, so they can read
 * what the preview showed them, and no token counts unless it comes from this machine.
 *
 * @module
 */
import { isLoopback } from "../base/ip_address.ts";

/** The paths that the preview let everybody read, and those that tell no more than they do. */
const READABLE = /^\/(?:|status|metrics|healthz?|groups\/[^/]+\/active|api(?:\/v1\/(?:status|summary))?)$/;

/** Returns true when other machines may read this path without encryption. */
export function isReadable(path: string): boolean {
  return READABLE.test(path);
}

/** Returns true when a connection to or from `host` does not leave this machine. */
export function isThisMachine(host: string): boolean {
  const address = host.replace(/^::ffff:(?=\d+\.)/, "");
  return isLoopback(reachableHost(address)) || ownAddresses().includes(address);
}

/** Reading the interfaces blocks the thread that renews leases, so strangers can't cause it more often. In milliseconds. */
const OWN_ADDRESSES_MS = 5_000;
let own = { addresses: [] as string[], untilMs: -Infinity };

function ownAddresses(): string[] {
  if (performance.now() >= own.untilMs) {
    const addresses = Deno.networkInterfaces().map(({ address }) => address);
    own = { addresses, untilMs: performance.now() + OWN_ADDRESSES_MS };
  }
  return own.addresses;
}

/** Returns the host by which this machine reaches a listener. Windows can't connect to "all addresses". */
export function reachableHost(host: string): string {
  return host === "0.0.0.0" ? "127.0.0.1" : host === "::" ? "::1" : host;
}

/** Returns the warning for such an address. */
export function openStatusWarning(address: string): string {
  return `status: other machines can read the cluster's state at ${address} without a token or encryption, but can't ` +
    "change anything. Restrict that port with a firewall, or configure `https` instead";
}
