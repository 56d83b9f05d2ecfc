/**
 * Reaches notification receivers at their last good addresses while DNS fails. `fetch` and the mail library resolve
 * names by themselves, and accept no resolver.
 *
 * @module
 */
import { rootCertificates } from "node:tls";
import { connectToAny } from "../../../base/connect.ts";
import { until } from "../../../base/deadline.ts";
import { directRequest } from "../../../base/direct_request.ts";
import { hostOf, resolver, withLastGoodAddresses } from "../../../base/resolver.ts";

/** How long to wait for DNS before falling back. A notification can afford an ordinary uncached lookup. */
const LOOKUP_TIMEOUT_MS = 1_000;

export interface Post {
  headers: Record<string, string>;
  body: string;
  signal: AbortSignal;
}

/** Resolves the host of a webhook in the background, long before its first notification. */
export function watchWebhook(text: string): void {
  const url = URL.parse(text);
  if (url?.hostname && !mayUseProxy()) resolver.watch(hostOf(url));
}

/** Returns a last good address that accepts connections. Undefined while DNS works, or if there is none. */
export async function fallbackAddress(host: string, port: number, signal: AbortSignal): Promise<string | undefined> {
  const addresses = await staleAddresses(host, signal);
  if (addresses.length <= 1) return addresses[0];
  using connection = await connectToAny(addresses, port, signal).catch(() => undefined);
  return connection?.remoteAddr.hostname;
}

/**
 * Posts to a last good address, and returns the response status. Undefined while DNS works, behind a proxy, or if the
 * old addresses fail.
 */
export async function postWithoutDns(
  url: URL,
  { body, ...post }: Post,
  caCerts: readonly string[],
): Promise<Pick<Response, "ok" | "status" | "statusText" | "body"> | undefined> {
  if (mayUseProxy() || (await staleAddresses(hostOf(url), post.signal)).length === 0) return undefined;
  const trust = caCerts.length > 0 ? { ca: [...rootCertificates, ...caCerts].join("\n") } : {};
  return await withLastGoodAddresses(() =>
    new Promise((resolve) => {
      const request = directRequest(url, { ...post, ...trust, method: "POST" }, (response) => {
        const { statusCode: status = 0, statusMessage: statusText = "" } = response.on("error", () => {});
        resolve({ ok: status >= 200 && status < 300, status, statusText, body: null });
        request.destroy();
      });
      request.on("error", () => resolve(undefined)).end(body);
    })
  );
}

async function staleAddresses(host: string, signal: AbortSignal): Promise<readonly string[]> {
  const resolved = await until(resolver.lastGood(host, LOOKUP_TIMEOUT_MS).catch(() => undefined), signal);
  return resolved?.isStale ? resolved.addresses : [];
}

function mayUseProxy(): boolean {
  return ["http_proxy", "https_proxy", "all_proxy"].some((name) =>
    Deno.env.get(name) || Deno.env.get(name.toUpperCase())
  );
}
