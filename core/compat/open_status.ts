/**
 * Supports a `status` address that other machines can reach, which the preview (the release before 0.1.0) allowed. That
 * listener is not encrypted. So other machines can read only what the preview showed them, and tokens are accepted only
 * from this machine.
 *
 * @module
 */
import { isLoopback } from "../base/ip_address.ts";

/** The paths that anyone could read in the preview, and those that reveal no more than they do. */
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

/**
 * How long the list of addresses is cached. Reading the interfaces blocks the thread that renews leases, so
 * unauthenticated clients must not be able to trigger it more often.
 */
const ADDRESS_CACHE_TTL_MS = 5_000;
let own = { addresses: [] as string[], untilMs: -Infinity };

function ownAddresses(): string[] {
  if (performance.now() >= own.untilMs) {
    const addresses = Deno.networkInterfaces().map(({ address }) => address);
    own = { addresses, untilMs: performance.now() + ADDRESS_CACHE_TTL_MS };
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
