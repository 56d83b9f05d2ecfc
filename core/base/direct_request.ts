/**
 * HTTP requests that never use a proxy. `fetch` obeys `HTTP_PROXY`, and so does `node:http` with `NODE_USE_ENV_PROXY`.
 * A proxy would read the token for this server's own agent, would ask the metadata service of its own machine, and
 * could reach a tie-breaker from the other side of a partition. The house test finds requests that go neither through
 * this module nor through `direct_fetch.ts`.
 *
 * @module
 */
import { Agent, type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import type { RequestOptions } from "node:http";
import { Agent as SecureAgent, request as httpsRequest } from "node:https";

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
  const shared = { keepAlive: false, proxyEnv: {} };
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
