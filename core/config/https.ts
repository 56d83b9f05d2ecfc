/**
 * Parses and checks the keys `status` and `https`: the addresses on which the agent serves HTTP requests. `status` is
 * not encrypted, so it is meant for loopback.
 *
 * @module
 */
import { isLoopback } from "../base/ip_address.ts";
import { openStatusWarning } from "../compat/open_status.ts";
import type { Endpoint } from "../plugin/options.ts";
import type { HttpsConfig } from "./config.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { endpointText } from "./servers.ts";
import { readSection } from "./shape/read.ts";
import type { SectionShape, ShapeKeys } from "./shape/shape.ts";

const KEYS = {
  listen: {
    type: "endpoint",
    required: true,
    description: "address and port on which to listen for HTTPS requests, such as 0.0.0.0:7712",
  },
  certificate: {
    type: "path",
    required: true,
    description:
      "PEM file with this server's TLS certificate and any intermediate certificates; reloaded when it changes",
  },
  key: { type: "path", required: true, description: "PEM file with the private key of the TLS certificate" },
} as const satisfies ShapeKeys;

export const HTTPS_SHAPE: SectionShape<typeof KEYS> = {
  form: "section",
  description: "serves the status endpoint to other machines, with TLS and token authentication; default: disabled",
  keys: KEYS,
};

/** Reads `https`. */
export function readHttps(at: Cursor | undefined, context: FileContext): HttpsConfig | undefined {
  if (at === undefined) return undefined;
  const { values: { listen, certificate, key } } = readSection(at, HTTPS_SHAPE, context);
  return listen && certificate !== undefined && key !== undefined ? { at: listen, certificate, key } : undefined;
}

/** Warns if other machines can reach `status`, and reports two listeners on the same port. */
export function checkListeners(
  status: Endpoint,
  https: HttpsConfig | undefined,
  interconnect: readonly Endpoint[],
  written: ReadonlyMap<string, Cursor>,
  { problems, warnings }: FileContext,
): void {
  const statusPlace = written.get("status")?.place;
  const taken = (one: Endpoint, other: Endpoint) => one.port === other.port && covers(one.host, other.host);
  if (statusPlace && interconnect.some((one) => taken(status, one))) {
    problems.add(
      statusPlace,
      `the interconnect already uses port ${status.port} (UDP and TCP) on that address; choose another port`,
    );
  } else if (statusPlace && !isLoopback(status.host)) {
    warnings.push(openStatusWarning(endpointText(status)));
  }
  const httpsPlace = written.get("https")?.get("listen")?.place;
  if (!https || !httpsPlace) return;
  const user = interconnect.some((one) => taken(https.at, one))
    ? "the interconnect"
    : taken(https.at, status) || taken(status, https.at)
    ? "the status endpoint"
    : undefined;
  if (user !== undefined) {
    problems.add(httpsPlace, `${user} already uses port ${https.at.port} on that address; choose another port`);
  }
}

/** Returns true when a listener at `host` also covers `address`. */
function covers(host: string, address: string): boolean {
  return host === address || host === "::" || (host === "0.0.0.0" && !address.includes(":"));
}
