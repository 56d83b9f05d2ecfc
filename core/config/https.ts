/**
 * `status` and `https`: where the agent answers requests. `status` is not encrypted, so it is meant for loopback.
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
    description: "the address and port for other machines, like 0.0.0.0:7712",
  },
  certificate: {
    type: "path",
    required: true,
    description:
      "PEM file with the certificate of this server, and those between it and its CA; read again when it changes",
  },
  key: { type: "path", required: true, description: "PEM file with the private key of the certificate" },
} as const satisfies ShapeKeys;

export const HTTPS_SHAPE: SectionShape<typeof KEYS> = {
  form: "section",
  description: "the status endpoint for other machines, with TLS and tokens; default: none",
  keys: KEYS,
};

/** Reads `https`. */
export function readHttps(at: Cursor | undefined, context: FileContext): HttpsConfig | undefined {
  if (at === undefined) return undefined;
  const { values: { listen, certificate, key } } = readSection(at, HTTPS_SHAPE, context);
  return listen && certificate !== undefined && key !== undefined ? { at: listen, certificate, key } : undefined;
}

/** Warns of a `status` that other machines can reach, and reports two listeners at one port. */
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
    problems.add(statusPlace, `the interconnect already uses port ${status.port} there, also for TCP; choose another`);
  } else if (statusPlace && !isLoopback(status.host)) {
    warnings.push(openStatusWarning(endpointText(status)));
  }
  const httpsPlace = written.get("https")?.get("listen")?.place;
  if (!https || !httpsPlace) return;
  const user = interconnect.some((one) => taken(https.at, one))
    ? "the interconnect"
    : taken(https.at, status) || taken(status, https.at)
    ? "status"
    : undefined;
  if (user !== undefined) problems.add(httpsPlace, `${user} already uses port ${https.at.port} there; choose another`);
}

/** Returns true when a listener at `host` also covers `address`. */
function covers(host: string, address: string): boolean {
  return host === address || host === "::" || (host === "0.0.0.0" && !address.includes(":"));
}
