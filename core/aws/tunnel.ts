/**
 * The HTTP agents for connections to AWS: direct, or tunnelled through an HTTP proxy (CONNECT), which sees only the
 * endpoint's host and port. A request gets its socket only once that is connected, so that the group's lease can be
 * checked right before the request is written (`lease.ts`). No library's proxy agent allows that.
 *
 * @module
 */
import { runNamed } from "../base/callbacks.ts";
import { duration } from "../base/durations.ts";
import { defined } from "../base/defined.ts";
import { Agent as HttpAgent, type ClientRequest } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { connect as tcpConnect, type Socket } from "node:net";
import { connect as tlsConnect, type TLSSocket } from "node:tls";
import { connectEventOf, deferSocket } from "./lease.ts";
import {
  type AwsWay,
  formatProxy,
  isDirect,
  type NamedProxy,
  type ProxySettings,
  proxySettings,
  trustedCertificates,
} from "./proxy_settings.ts";
import { hostOf, lastGoodLookup as lookup } from "../base/resolver.ts";

/**
 * The HTTP agents of an SDK client. They enforce the connect timeout, because the SDK's own timer would keep running
 * after a proxy has refused the connection.
 */
export interface Connections {
  httpAgent: HttpAgent;
  httpsAgent: HttpsAgent;
}

/** The time limit for a proxy's response. The proxy may have to resolve the host name first. */
const PROXY_TIMEOUT_MS = 3_000;
/** The maximum length of the headers in a proxy's response. */
const MAX_HEADER_LENGTH = 16_384;

/** Returns the HTTP agents for one client. Throws a `Fault` when a configured file or URL can't be used. */
export function connections(
  way: AwsWay | undefined,
  { connectMs, keepAlive, maxSockets }: { connectMs: number; keepAlive: boolean; maxSockets: number },
): Connections {
  const found = proxySettings(way);
  const ca = trustedCertificates(found);
  const options = { keepAlive, maxSockets, ...defined({ ca }) };
  const { proxy } = found;
  const httpsAgent = proxy === undefined
    ? new SecureAgent(options, connectMs)
    : new TunnelAgent(options, { ...found, proxy }, connectMs);
  return {
    httpAgent: new PlainAgent({ keepAlive, maxSockets }, connectMs),
    httpsAgent,
  };
}

/** Tests whether the proxy connects to an endpoint. Returns the milliseconds that it took. */
export async function tryTunnel(
  way: ProxySettings & { proxy: NamedProxy },
  host: string,
  port: number,
): Promise<number> {
  const startedMs = performance.now();
  await new Promise<void>((resolve, reject) => {
    openTunnel(way.proxy, trustedCertificates(way), host, port, (error, socket) => {
      if (socket === undefined) return reject(error);
      socket.destroy();
      resolve();
    });
  });
  return performance.now() - startedMs;
}

/** The parameters of a connection. */
interface ConnectOptions {
  host?: string;
  hostname?: string;
  port?: number | string;
  servername?: string;
  ca?: string[];
}

type ConnectCallback = (error: Error | null, socket?: Socket) => void;

interface AgentOptions {
  keepAlive: boolean;
  maxSockets: number;
  ca?: string[];
}

/** The method by which requests reach an agent; Node's types leave it out. */
type AddRequest = (this: unknown, request: ClientRequest, ...rest: unknown[]) => void;
const addRequest = (HttpAgent.prototype as unknown as { addRequest: AddRequest }).addRequest;

class PlainAgent extends HttpAgent {
  constructor(options: AgentOptions, private readonly connectMs: number) {
    super(options);
  }

  addRequest(request: ClientRequest, ...rest: unknown[]): void {
    deferSocket(request);
    addRequest.call(this, request, ...rest);
  }

  // deno-lint-ignore no-explicit-any -- Node's own types leave out that it may answer later, by the callback.
  override createConnection(options: any, connected: any): any {
    const socket = super.createConnection({ ...options, lookup }, connected) as Socket;
    return withConnectTimeout(socket, this.connectMs);
  }
}

class SecureAgent extends HttpsAgent {
  constructor(options: AgentOptions, protected readonly connectMs: number) {
    super(options);
  }

  addRequest(request: ClientRequest, ...rest: unknown[]): void {
    deferSocket(request);
    addRequest.call(this, request, ...rest);
  }

  // deno-lint-ignore no-explicit-any -- as above.
  override createConnection(options: any, connected: any): any {
    const socket = super.createConnection({ ...options, lookup }, connected) as Socket;
    return withConnectTimeout(socket, this.connectMs);
  }
}

class TunnelAgent extends SecureAgent {
  readonly #ca: string[] | undefined;

  constructor(options: AgentOptions, private readonly way: ProxySettings & { proxy: NamedProxy }, connectMs: number) {
    super(options, connectMs);
    this.#ca = options.ca;
  }

  // deno-lint-ignore no-explicit-any -- as above.
  override createConnection(options: any, connected: any): any {
    const target = options as ConnectOptions;
    const host = target.host ?? target.hostname ?? "";
    const port = Number(target.port ?? 443);
    if (isDirect(this.way, host, port)) return super.createConnection(options, connected);
    openTunnel(this.way.proxy, this.#ca, host, port, (error, socket) => {
      if (socket === undefined) return (connected as ConnectCallback)(error);
      startTls(socket, options, host, this.connectMs, connected as ConnectCallback);
    });
    return undefined;
  }
}

/** Starts TLS with the endpoint itself: the proxy only forwards it. */
function startTls(socket: Socket, options: object, host: string, connectMs: number, connected: ConnectCallback): void {
  const name = (options as ConnectOptions).servername || host;
  const secure: TLSSocket = tlsConnect({ ...options, socket, servername: name });
  withConnectTimeout(secure, connectMs);
  const failed = (error: Error) => connected(error);
  secure.once("error", failed);
  secure.once("secureConnect", () => {
    secure.removeListener("error", failed);
    connected(null, secure);
  });
}

/**
 * Destroys the socket if it is not connected within `ms`, with the same error as the SDK's own connect timeout. Returns
 * the socket.
 */
function withConnectTimeout<Kind extends Socket>(socket: Kind, ms: number): Kind {
  const onTimeout = () =>
    runNamed("the deadline of a connection to AWS", () => {
      const error = new Error(`did not establish a connection within ${ms} ms`);
      socket.destroy(Object.assign(error, { code: "ETIMEDOUT" }));
    });
  socket.setTimeout(ms, onTimeout);
  socket.once(connectEventOf(socket), () => {
    socket.setTimeout(0);
    // Remove only this listener: the HTTP agent has its own for idle connections.
    socket.removeListener("timeout", onTimeout);
  });
  return socket;
}

/**
 * Opens a connection to `host` through the proxy. Calls `callback` exactly once, with the socket or with an error whose
 * code is `EPROXY`.
 */
function openTunnel(
  proxy: NamedProxy,
  ca: string[] | undefined,
  host: string,
  port: number,
  callback: ConnectCallback,
): void {
  const shown = formatProxy(proxy);
  const socket = connectTo(proxy.url, ca);
  const fail = (problem: string, cause?: Error) => {
    socket.removeAllListeners();
    // Errors after the connection was abandoned don't matter.
    socket.on("error", () => {});
    socket.destroy();
    const error = new Error(`the proxy ${shown} ${problem}`, cause === undefined ? undefined : { cause });
    callback(Object.assign(error, { code: "EPROXY" }));
  };
  let head = "";
  const onData = (part: Uint8Array) => {
    head += new TextDecoder("latin1").decode(part);
    const length = head.indexOf("\r\n\r\n");
    if (length < 0) {
      return head.length > MAX_HEADER_LENGTH ? fail("sent response headers that are too long") : undefined;
    }
    const line = head.slice(0, head.indexOf("\r\n"));
    if (!/^HTTP\/1\.\d 2\d\d\b/.test(line)) {
      return fail(`did not open a tunnel to ${host}:${port}: ${line.replace(/[^ -~]/g, "?").slice(0, 200)}`);
    }
    if (head.length > length + 4) return fail("sent unexpected data before the TLS handshake");
    socket.removeAllListeners();
    socket.setTimeout(0);
    callback(null, socket);
  };
  const onTimeout = () => fail(`did not respond within ${duration(PROXY_TIMEOUT_MS)}`);
  socket.setTimeout(PROXY_TIMEOUT_MS, () => runNamed("the deadline of a proxy", onTimeout));
  socket.on("error", (error: Error) => fail(`can't be reached: ${error.message}`, error));
  socket.on("close", () => fail("closed the connection"));
  socket.on("data", onData);
  socket.once(proxy.url.protocol === "https:" ? "secureConnect" : "connect", () => {
    socket.write(requestFor(proxy.url, host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`));
  });
}

function connectTo(url: URL, ca: string[] | undefined): Socket {
  const host = hostOf(url);
  const port = Number(url.port || (url.protocol === "https:" ? 443 : 80));
  if (url.protocol === "http:") return tcpConnect({ host, port, lookup });
  return tlsConnect({ host, port, lookup, servername: host, ...defined({ ca }) });
}

function requestFor(url: URL, target: string): string {
  const lines = [`CONNECT ${target} HTTP/1.1`, `Host: ${target}`];
  if (url.username !== "") {
    const pair = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
    const bytes = new TextEncoder().encode(pair);
    lines.push(`Proxy-Authorization: Basic ${btoa(String.fromCharCode(...bytes))}`);
  }
  return `${lines.join("\r\n")}\r\n\r\n`;
}
