/**
 * Opens TCP connections to host names, using the shared resolver (`resolver.ts`).
 *
 * @module
 */
import { isIP } from "node:net";
import { atMost, until } from "./deadline.ts";
import { addressesOf, mayResolve } from "./resolver.ts";

/** The head start of an address before the next one is tried in parallel (RFC 8305). */
const ATTEMPT_DELAY_MS = 250;

/** Connects to the first address of `host` that answers. Rejects with the error of the first address. */
export async function connectTcp(host: string, port: number, signal: AbortSignal): Promise<Deno.TcpConn> {
  signal.throwIfAborted();
  if (isIP(host) || !mayResolve()) return await connect(host, port, signal);
  return await connectToAny(await until(addressesOf(host), signal), port, signal);
}

/** Like {@linkcode connectTcp}, for addresses that are already resolved. */
export async function connectToAny(
  addresses: readonly string[],
  port: number,
  signal: AbortSignal,
): Promise<Deno.TcpConn> {
  const won = new AbortController();
  const racing = AbortSignal.any([signal, won.signal]);
  const attempts: Promise<Deno.TcpConn>[] = [];
  for (const address of addresses) {
    if (racing.aborted) break;
    const attempt = connect(address, port, racing).then((connection) => {
      won.abort();
      return connection;
    });
    attempts.push(attempt);
    await atMost(ATTEMPT_DELAY_MS, attempt);
  }
  const results = await Promise.allSettled(attempts);
  const [first, ...others] = results.flatMap((result) => result.status === "fulfilled" ? [result.value] : []);
  for (const connection of others) connection.close();
  if (first) return first;
  signal.throwIfAborted();
  return await attempts[0]!;
}

function connect(hostname: string, port: number, signal: AbortSignal): Promise<Deno.TcpConn> {
  // Deno 2.9 calls `throwIfAborted` after it has opened the connection, which would leak the connection.
  return Deno.connect({ hostname, port, signal: Object.assign(AbortSignal.any([signal]), { throwIfAborted() {} }) });
}
