/**
 * HTTP requests that never use a proxy. `fetch` obeys `HTTP_PROXY`, and so does `node:http` with `NODE_USE_ENV_PROXY`.
 * A proxy would read the token for this server's own agent, would ask the metadata service of its own machine, and
 * could reach a tie-breaker from the other side of a partition. The house test finds requests that don't go through
 * this module.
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
  // An empty environment for proxies, instead of that of this process.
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

// A plain HTTP request to an address, without a proxy and without `node:net`. Deno 2.7 never frees a socket of
// `node:net`, and agents ask each other all day. Above are the requests that need names, TLS or the moment of the
// connection.

/** A request. */
interface Fetched extends Pick<RequestInit, "method" | "headers" | "body"> {
  /** The local address to connect from. Undefined: the kernel chooses. */
  from: string | undefined;
  /** Most bytes in the body of the answer. */
  maxBytes: number;
  signal: AbortSignal;
}

/** The body of an answer has more bytes than the caller takes. */
export class TooLarge extends Error {}

/**
 * Sends a request on a connection of its own, and reads the whole answer. Redirects are not followed. Rejects with the
 * reason of `signal`, with {@linkcode TooLarge}, or with an error that says what became of the connection.
 */
export async function directFetch(
  { host, port }: { host: string; port: number },
  path: string,
  { from, maxBytes, ...request }: Fetched,
): Promise<{ status: number; bytes: Uint8Array<ArrayBuffer> }> {
  const hostname = host.includes(":") ? `[${host}]` : host;
  using client = clientFor(hostname, port, from);
  const options = { ...request, client, redirect: "manual" as const };
  try {
    // The URL has no port, because `fetch` refuses those that browsers must not use.
    const response = await fetch(`http://${hostname}${path}`, options);
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const part of response.body ?? []) {
      length += part.length;
      if (length > maxBytes) throw new TooLarge(`the response is larger than ${maxBytes} bytes`);
      parts.push(part);
    }
    return { status: response.status, bytes: Uint8Array.from(Buffer.concat(parts)) };
  } catch (error) {
    request.signal.throwIfAborted();
    throw error instanceof TooLarge ? error : new Error(fateOf(error as Error), { cause: error });
  }
}

function clientFor(hostname: string, port: number, from: string | undefined): Deno.HttpClient {
  try {
    // Despite its name, this is no proxy: it fixes the other end of the connection, so the environment has no say.
    return Deno.createHttpClient({ proxy: { transport: "tcp", hostname, port }, ...defined({ localAddress: from }) });
  } catch (cause) {
    // The runtime reads its certificates also for a client that needs none.
    const remedy = "correct DENO_CERT or DENO_TLS_CA_STORE in the environment of the local agent";
    throw new Error(`the local server can't send requests (${(cause as Error).message}); ${remedy}`, { cause });
  }
}

/** `fetch` has no codes. Its message is a chain of causes, with the system's number of the error at its end. */
function fateOf({ message, cause }: Error): string {
  const chain = cause instanceof Error ? cause.message : message;
  if (/os error (111|10061)\b/.test(chain)) return "no process is listening on that port";
  if (!chain.includes("(Connect)")) return "the connection was interrupted";
  return chain.split(": ").at(-1)!.replace(/ \(os error \d+\)$/, "");
}
