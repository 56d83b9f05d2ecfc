/**
 * Checks that a request was meant for this endpoint. A web page can let its own name point to this machine (DNS
 * rebinding), and so make a browser here read the status, even from behind a firewall. The browser then sends the
 * page's name in `Host`. So the endpoint answers only to names that nobody else can own: addresses, `localhost`, and
 * the names in the file. Only health checks are answered by any name (`exchange.ts`).
 *
 * @module
 */
import { isIP } from "node:net";

/** The longest possible host name, in characters. */
const MAX_HOST = 255;

/** Returns the accepted names besides addresses, in one spelling. */
export function hostNames(names: readonly string[]): ReadonlySet<string> {
  return new Set(["localhost", ...names.map(plain)]);
}

/**
 * Returns true when the `Host` header is an address or one of `names`, with or without a port. The header may be
 * missing (HTTP/1.0): load balancers send such requests, browsers never do.
 */
export function allowedHost(header: string | undefined, names: ReadonlySet<string>): boolean {
  if (header === undefined || header === "") return true;
  if (header.length > MAX_HOST) return false;
  const [, address, name] = /^(?:\[([^\]]*)\]|([^:]*))(?::\d{1,5})?$/.exec(header) ?? [];
  if (address !== undefined) return isIP(address) === 6;
  return name !== undefined && (isIP(name) === 4 || names.has(plain(name)));
}

function plain(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}
