import { measured } from "../base/durations.ts";
import { isTimeout } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { connectTcp } from "../base/connect.ts";

/**
 * Opens a TCP connection and closes it immediately. Returns the connect time in milliseconds. Throws a {@linkcode
 * Fault} if the connection is refused or times out; the fault is `uncertain` if this machine could not even try. Throws
 * the reason of `signal` if that aborts for a reason other than a deadline.
 */
export async function tcpConnect(host: string, port: number, signal: AbortSignal): Promise<number> {
  const startedAt = performance.now();
  (await tcpOpen(host, port, signal)).close();
  return performance.now() - startedAt;
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function hostAndPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Opens a TCP connection, which the caller closes. Throws as {@linkcode tcpConnect} does. */
export async function tcpOpen(host: string, port: number, signal: AbortSignal): Promise<Deno.TcpConn> {
  signal.throwIfAborted();
  const startedAt = performance.now();
  const endpoint = hostAndPort(host, port);
  try {
    return await connectTcp(host, port, signal);
  } catch (error) {
    if (signal.aborted && !isTimeout(signal.reason)) throw signal.reason;
    throw connectFault(endpoint, signal.aborted, performance.now() - startedAt, error);
  }
}

/** Returns the fault for the error of a connection. */
export function connectFault(endpoint: string, expired: boolean, elapsedMs: number, error: unknown): Fault {
  const message = error instanceof Error ? error.message : String(error);
  if (expired || error instanceof Deno.errors.TimedOut) {
    const remedy = "check that the host is running and that no firewall drops the packets";
    return new Fault(FAULT_CODES.timeout, `${endpoint} did not respond within ${measured(elapsedMs)}`, {
      symptom: "silent",
      remedy,
      cause: error,
    });
  }
  if (error instanceof Deno.errors.ConnectionRefused || error instanceof Deno.errors.ConnectionReset) {
    return new Fault(FAULT_CODES.requestFailed, `${endpoint} refuses connections`, {
      symptom: "connection-refused",
      remedy: "check that the service listens on this port",
      cause: error,
    });
  }
  // Windows localizes its error texts, so the error numbers are matched too.
  if (/unreachable|no route|os error (?:10051|10065)\b/i.test(message)) {
    return new Fault(FAULT_CODES.requestFailed, `${endpoint} is unreachable from this server: ${message}`, {
      symptom: "unreachable",
      remedy: "check the routes of this server",
      cause: error,
    });
  }
  // Name resolution, file descriptors, permissions: the remote end was never contacted.
  return new Fault(FAULT_CODES.requestFailed, `no connection to ${endpoint} could be attempted: ${message}`, {
    symptom: "unreachable",
    uncertain: true,
    cause: error,
  });
}
