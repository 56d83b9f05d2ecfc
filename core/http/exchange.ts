/**
 * Handles one request to the agent's HTTP API: checks its `Host` header, identifies the caller, and passes it to the
 * app. The body is read only if the caller may operate, and never beyond the limit. A connection with unread data is
 * closed after the response.
 *
 * @module
 */
import { isIP } from "node:net";
import type { HttpRequest } from "../base/http_connection.ts";
import { type Caller, hasRight } from "./access.ts";
import { refusal, Refused } from "./refusal.ts";

/** The application behind a listener. */
export interface RequestHandler {
  answer(request: Request, caller: Caller): Response | Promise<Response>;
  /** Identifies the caller from a request's headers, source address and path. */
  callerOf(headers: Headers, from: string, path: string): Caller;
  /** The accepted host names, besides IP addresses. */
  names: ReadonlySet<string>;
}

/** The maximum size of a body: enough for the largest `cluster.yaml` (256 KiB) as a JSON string. */
export const MAX_BODY_BYTES = 520 * 1024;

/**
 * The paths of health checks. Load balancers request them under any host name, and they reveal only one word to a web
 * page.
 */
const HEALTH_CHECK = /^\/(?:healthz?|readyz|groups\/\w[\w.-]*\/active)(?:\?|$)/;

/** Methods that a `Request` can't have. */
const FORBIDDEN_METHODS: readonly string[] = ["CONNECT", "TRACE", "TRACK"];

/** Returns the response to one request. Calls `onRequestRead` once the request has been read. */
export async function exchange(
  request: HttpRequest,
  from: string,
  to: RequestHandler,
  onRequestRead: () => void,
): Promise<Response> {
  try {
    return await respond(request, from, to, onRequestRead);
  } catch (thrown) {
    return refusal(thrown);
  }
}

async function respond(
  request: HttpRequest,
  from: string,
  { answer, callerOf, names }: RequestHandler,
  onRequestRead: () => void,
): Promise<Response> {
  const { method, target, headers, isHttp10 } = request;
  const host = headers.get("Host");
  if (host === null && !isHttp10) throw new Refused(400, "an HTTP/1.1 request must have a Host header");
  const isHostAllowed = allowedHost(host ?? undefined, names);
  if (!isHostAllowed && !(HEALTH_CHECK.test(target) && (method === "GET" || method === "HEAD"))) throw misdirected();
  if (FORBIDDEN_METHODS.includes(method)) {
    throw new Refused(405, `the method ${method} is not supported`, { headers: { Allow: "GET, HEAD, POST" } });
  }
  const url = target.startsWith("/") ? URL.parse(`http://localhost${target}`) : null;
  if (url === null) throw new Refused(400, "the request target is not a path");
  let caller: Caller = isHostAllowed
    ? callerOf(headers, from, url.pathname)
    : { from, right: "none", token: "none", denial: misdirected };
  let body: Uint8Array<ArrayBuffer> | ReadableStream | null = null;
  if (request.hasBody && hasRight(caller, "operate")) {
    body = await request.body(MAX_BODY_BYTES) ?? tooLarge();
    // The token may have been revoked while the body was read.
    caller = callerOf(headers, from, url.pathname);
  }
  onRequestRead();
  const bodyInit = method !== "GET" && method !== "HEAD" ? { body } : {};
  return await answer(new Request(url, { method, headers, ...bodyInit }), caller);
}

function misdirected(): Refused {
  return new Refused(
    421,
    "unknown name in the Host header: use an IP address, localhost, or a name under `statusNames` in cluster.yaml",
  );
}

/** Returns a body that fails when it is read, so that the operation is recorded in the journal like any other. */
function tooLarge(): ReadableStream {
  return new ReadableStream({
    start: (controller) =>
      controller.error(new Refused(413, `the request body is larger than ${MAX_BODY_BYTES} bytes`)),
  });
}

// Protects against DNS rebinding: a web page can point its own name at this machine, and so make a browser here read
// the status, even from behind a firewall. The browser then sends the page's name in `Host`. So the API accepts only
// names that nobody else can own: IP addresses, `localhost`, and the names in the configuration. Only health checks are
// answered under any name.

/** The longest possible host name, in characters. */
const MAX_HOST = 255;

/** Returns the accepted host names besides IP addresses, normalized. */
export function hostNames(names: readonly string[]): ReadonlySet<string> {
  return new Set(["localhost", ...names.map(normalizeHost)]);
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
  return name !== undefined && (isIP(name) === 4 || names.has(normalizeHost(name)));
}

function normalizeHost(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}
