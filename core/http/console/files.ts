/**
 * Serves the static files of the web console, which `packaging/console.ts` builds from `core/console`.
 *
 * @module
 */
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import built from "./built.json" with { type: "json" };

const TYPES: Readonly<Record<string, string>> = {
  html: "text/html",
  js: "text/javascript",
  css: "text/css",
  svg: "image/svg+xml",
};

/**
 * The Content Security Policy: only files from this agent, no inline scripts, and no framing. Further `connect-src`
 * entries are appended to it.
 */
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'";

const FILES = new Map(
  await Promise.all(
    Object.entries(built).map(async ([name, text]) => {
      return [name, { text, packed: new Uint8Array(await promisify(gzip)(text)) }] as const;
    }),
  ),
);

/**
 * Returns the response for a file; undefined if there is none with this name. `others` are the URLs of the other
 * servers' consoles, which the page may probe.
 */
export function fileResponse(
  name: string,
  requestHeaders: Headers,
  others: readonly string[] = [],
): Response | undefined {
  const file = FILES.get(name);
  if (file === undefined) return undefined;
  // This file needs no token, so the policy must not reveal host names.
  const icons = others.map((url) => new URL(url)).map(({ protocol, port }) =>
    `${protocol}//*${port && `:${port}`}/console/icon.svg`
  );
  const headers = {
    "Content-Type": `${TYPES[name.split(".").at(-1)!]}; charset=utf-8`,
    "Content-Security-Policy": [POLICY, ...new Set(icons)].join(" "),
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "same-origin",
    "Cache-Control": "no-cache",
    "Vary": "Accept-Encoding",
  };
  if (!/\bgzip\b/.test(requestHeaders.get("Accept-Encoding") ?? "")) return new Response(file.text, { headers });
  return new Response(file.packed, { headers: { ...headers, "Content-Encoding": "gzip" } });
}
