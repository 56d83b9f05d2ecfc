/**
 * HTTP requests that never use a proxy. `fetch` obeys `HTTP_PROXY`, and so does `node:http` with `NODE_USE_ENV_PROXY`.
 * A proxy would see the API token for the local agent, would query the metadata service of its own machine, and could
 * reach a tie-breaker from the other side of a partition. An architecture test finds requests that bypass this module.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import {
  Agent,
  type ClientRequest,
  type IncomingMessage,
  request as httpRequest,
  type RequestOptions,
} from "node:http";
import { Agent as SecureAgent, request as httpsRequest } from "node:https";
import { defined } from "./defined.ts";
import { mayResolve, sharedLookup } from "./resolver.ts";

/** Options of a request, with the local address to connect from; `ca`, `cert` and `key` are PEM text, for `https:`. */
export interface DirectOptions extends Pick<RequestOptions, "method" | "headers" | "signal" | "localAddress"> {
  ca?: string;
  cert?: string;
  key?: string;
}

/**
 * Starts a request, as `request` of `node:http` does: the caller writes the body and ends it. Each request has its own
 * connection. Redirects are not followed.
 */
export function directRequest(
  url: string | URL,
  { ca, cert, key, ...options }: DirectOptions,
  onResponse: (response: IncomingMessage) => void,
): ClientRequest {
  // An empty `proxyEnv` overrides the proxy variables of this process.
  const shared = { keepAlive: false, proxyEnv: {}, ...mayResolve() && { lookup: sharedLookup } };
  if (!String(url).startsWith("https:")) {
    return httpRequest(url, { ...options, agent: new Agent(shared) }, onResponse);
  }
  const tls = {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
  };
  // In both places, because some versions of the runtime read the client's certificate from the agent only.
  return httpsRequest(url, { ...options, ...tls, agent: new SecureAgent({ ...shared, ...tls }) }, onResponse);
}

// Plain HTTP requests to an IP address, without `node:net`. Deno 2.7 leaks every `node:net` socket, and agents send
// each other requests all day. The function above is for requests that need name resolution, TLS, or a hook at connect
// time.

interface FetchOptions extends Pick<RequestInit, "method" | "headers" | "body"> {
  /** The local address to connect from. Undefined: the kernel chooses. */
  from: string | undefined;
  /** The maximum size of the response body. */
  maxBytes: number;
  signal: AbortSignal;
}

/** The response body exceeds `maxBytes`. */
export class ResponseTooLarge extends Error {}

/**
 * Sends a request on a new connection, and reads the whole response. Redirects are not followed. Rejects with the
 * reason of `signal`, with {@linkcode ResponseTooLarge}, or with an error that describes how the connection failed.
 */
export async function directFetch(
  { host, port }: { host: string; port: number },
  path: string,
  { from, maxBytes, ...request }: FetchOptions,
): Promise<{ status: number; bytes: Uint8Array<ArrayBuffer> }> {
  const hostname = host.includes(":") ? `[${host}]` : host;
  using client = clientFor(hostname, port, from);
  const options = { ...request, client, redirect: "manual" as const };
  try {
    // The URL has no port, because `fetch` refuses the ports that browsers block.
    const response = await fetch(`http://${hostname}${path}`, options);
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const part of response.body ?? []) {
      length += part.length;
      if (length > maxBytes) throw new ResponseTooLarge(`the response is larger than ${maxBytes} bytes`);
      parts.push(part);
    }
    return { status: response.status, bytes: Uint8Array.from(Buffer.concat(parts)) };
  } catch (error) {
    request.signal.throwIfAborted();
    throw error instanceof ResponseTooLarge ? error : new Error(describeFetchError(error as Error), { cause: error });
  }
}

function clientFor(hostname: string, port: number, from: string | undefined): Deno.HttpClient {
  try {
    // Despite the option's name, this is not a proxy: it pins the remote endpoint, so proxy variables are ignored.
    return Deno.createHttpClient({ proxy: { transport: "tcp", hostname, port }, ...defined({ localAddress: from }) });
  } catch (cause) {
    // The runtime loads its CA certificates even for a client that needs none.
    const remedy = "correct DENO_CERT or DENO_TLS_CA_STORE in the environment of the local agent";
    throw new Error(`the local server can't send requests (${(cause as Error).message}); ${remedy}`, { cause });
  }
}

/** Describes a `fetch` error. These have no codes, only a chain of causes that ends with the OS error number. */
function describeFetchError({ message, cause }: Error): string {
  const chain = cause instanceof Error ? cause.message : message;
  if (/os error (111|10061)\b/.test(chain)) return "no process is listening on that port";
  if (!chain.includes("(Connect)")) return "the connection was interrupted";
  return chain.split(": ").at(-1)!.replace(/ \(os error \d+\)$/, "");
}
