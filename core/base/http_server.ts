/**
 * An HTTP server that limits what unauthenticated clients can use: connections per second, open connections, and the
 * time for each step of a request. At the connection limit, a new connection evicts the oldest idle one, so idle
 * connections can't lock anyone out.
 *
 * The HTTP API and the RPC channel between agents need this because they share the thread that renews leases.
 * `Deno.serve` has none of these limits, and `node:http` reads everything that has arrived at once, so 20 connections
 * can block it for seconds.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import { bind } from "./bind.ts";
import { later, runNamed } from "./callbacks.ts";
import { EVENTS_TYPE, HttpConnection, type HttpRequest } from "./http_connection.ts";
import { elapsed } from "./deadline.ts";
import { TokenBucket } from "./token_bucket.ts";

/** The limits for all clients together. */
export interface HttpLimits {
  /** The maximum number of open connections. */
  connections: number;
  /** The average rate of accepted connections, and the burst size. Further connections wait in the kernel. */
  perSecond: number;
  atOnce: number;
  /** The maximum size of a request's headers. */
  headBytes: number;
  /** The timeouts for receiving the headers (from the connect or the previous response), and for the body. */
  headMs: number;
  bodyMs: number;
  /** The timeout for producing the response. */
  workMs: number;
  /** The time within which a client must read some part of a response. */
  sendMs: number;
}

/** The delay before the next attempt to accept a connection. */
const ACCEPT_DELAY_MS = 10;
/** Closing a connection with unread data would discard the response in transit, so it stays open for this long. */
const LINGER_MS = 1_000;
/** The time that responses in progress get when the server closes. */
const CLOSE_GRACE_MS = 1_000;

/** A certificate chain and its private key, in PEM. */
export interface Certificate {
  cert: string;
  key: string;
}

/** The settings and callbacks of a server. */
export interface HttpServerParts {
  at: readonly { host: string; port: number }[];
  /** Absent: without TLS. */
  certificate?: Certificate;
  limits: HttpLimits;
  /** True when a connection may have more than one request. */
  keepAlive: boolean;
  /** Returns true if connections from an address are accepted. Absent: all are. */
  admits?(host: string): boolean;
  /**
   * Handles a request. Calls `markBusy` once it has accepted the request: from then on the connection can't be evicted.
   * `markBusy` throws if a limit has closed the connection, because the client may then send the request again.
   */
  answer(request: HttpRequest, from: string, markBusy: () => void): Promise<Response>;
}

/** An address can't be bound. */
export class BindError extends Error {
  override name = "BindError";
  constructor(readonly at: { host: string; port: number }, cause: unknown) {
    super((cause as Error).message, { cause });
  }
}

type Socket = Deno.TcpConn | Deno.TlsConn;
type Listener = Deno.TcpListener | Deno.TlsListener;

interface Client {
  socket: Socket;
  /** True while its request is being handled. */
  busy: boolean;
  /** A read that had already succeeded can still deliver a request after the close. */
  isClosed: boolean;
  timer: ReturnType<typeof setTimeout> | undefined;
  ended: Promise<void>;
}

/** The sockets of one server. */
export class HttpServer {
  readonly #listeners: Listener[] = [];
  readonly #accepting: Promise<void>[] = [];
  /** The oldest first. */
  readonly #clients = new Set<Client>();
  readonly #closed = new AbortController();
  readonly #acceptRate: TokenBucket;

  private constructor(private readonly parts: HttpServerParts) {
    this.#acceptRate = new TokenBucket(parts.limits.perSecond, parts.limits.atOnce);
  }

  /** Listens at all addresses. Throws a {@linkcode BindError} for the first one where that fails. */
  static async open(parts: HttpServerParts): Promise<HttpServer> {
    const server = new HttpServer(parts);
    for (const { host, port } of parts.at) {
      try {
        server.#listeners.push(await bind(() => listen(host, port, parts.certificate)));
      } catch (error) {
        await server.close();
        throw new BindError({ host, port }, error);
      }
    }
    for (const socket of server.#listeners) server.#accepting.push(server.#accept(socket));
    return server;
  }

  /** The actual ports (port 0 selects a free one). */
  get ports(): number[] {
    return this.#listeners.map(({ addr }) => addr.port);
  }

  /**
   * Uses another certificate for new connections. Rejects if it is unusable, and keeps the previous one. Also rejects
   * if the port can't be reopened; the caller must then retry.
   */
  async renew(certificate: Certificate): Promise<void> {
    listen("127.0.0.1", 0, certificate).close();
    await this.#reopen(undefined, certificate);
  }

  /** Listens on another address with the same port. Open connections stay. After a rejection, nothing listens. */
  move(host: string): Promise<void> {
    return this.#reopen(host, this.parts.certificate);
  }

  async #reopen(host: string | undefined, certificate: Certificate | undefined): Promise<void> {
    for (const [index, former] of this.#listeners.entries()) {
      const { hostname, port } = former.addr;
      close(former);
      const listener = await bind(() => listen(host ?? hostname, port, certificate));
      if (this.#closed.signal.aborted) return listener.close();
      this.#listeners[index] = listener;
      this.#accepting.push(this.#accept(listener));
    }
  }

  /** Closes all connections. Responses in progress get a moment to finish. */
  async close(): Promise<void> {
    this.#closed.abort();
    for (const socket of this.#listeners.splice(0)) socket.close();
    await Promise.all(this.#accepting);
    for (const client of this.#clients) {
      if (client.busy) this.#setDeadline(client, CLOSE_GRACE_MS);
      else disconnect(client);
    }
    await Promise.all([...this.#clients].map(({ ended }) => ended));
  }

  async #accept(listener: Listener): Promise<void> {
    const { signal } = this.#closed;
    while (this.#listeners.includes(listener)) {
      if (!this.#acceptRate.take(performance.now())) {
        await elapsed(ACCEPT_DELAY_MS, signal);
        continue;
      }
      try {
        const socket = await listener.accept();
        runNamed("a connection", () => this.#admit(socket));
      } catch {
        // The listener is closed, or this process has too many open files, which is temporary.
        await elapsed(ACCEPT_DELAY_MS, signal);
      }
    }
  }

  #admit(socket: Socket): void {
    if (this.parts.admits?.(socket.remoteAddr.hostname) === false) return socket.close();
    const client: Client = { socket, busy: false, isClosed: false, timer: undefined, ended: Promise.resolve() };
    this.#clients.add(client);
    client.ended = this.#serve(client).finally(() => {
      disconnect(client);
      this.#clients.delete(client);
    });
    if (this.#clients.size > this.parts.limits.connections) {
      const oldest = this.#clients.values().find(({ busy }) => !busy) ?? client;
      this.#clients.delete(oldest);
      disconnect(oldest);
    }
  }

  /** Serves one connection. Never rejects, even if the client has disconnected. */
  async #serve(client: Client): Promise<void> {
    const { headBytes, headMs, bodyMs, workMs, sendMs } = this.parts.limits;
    const connection = new HttpConnection(client.socket, headBytes);
    const from = client.socket.remoteAddr.hostname;
    try {
      for (let isReusable = true; isReusable && !this.#closed.signal.aborted; client.busy = false) {
        this.#setDeadline(client, headMs);
        const request = await connection.next();
        if (!request) return;
        this.#setDeadline(client, bodyMs);
        const response = await this.parts.answer(request, from, () => {
          if (client.isClosed) throw new Error("the connection is closed");
          client.busy = true;
          this.#setDeadline(client, workMs);
        });
        if (response.headers.get("Content-Type") === EVENTS_TYPE && request.method !== "HEAD") {
          // A stream may be idle for a long time, so a new connection may evict it.
          client.busy = false;
          return await connection.respondStreaming(
            response,
            () => this.#setDeadline(client, sendMs),
            () => clearTimeout(client.timer),
          );
        }
        const onProgress = () => this.#setDeadline(client, this.#closed.signal.aborted ? CLOSE_GRACE_MS : sendMs);
        onProgress();
        isReusable = await connection.respond(response, onProgress, this.parts.keepAlive);
        if (request.hasBody) await elapsed(LINGER_MS, this.#closed.signal);
        // Lets other code run: a client may have sent many requests at once.
        if (isReusable) await new Promise<void>((resolve) => void setImmediate(resolve));
      }
    } catch {
      // The client or a limit has closed the connection.
    }
  }

  /** Closes the connection after `ms`. Replaces the previous timeout. */
  #setDeadline(client: Client, ms: number): void {
    clearTimeout(client.timer);
    client.timer = later("a connection timeout", ms, () => disconnect(client));
  }
}

function listen(hostname: string, port: number, certificate: Certificate | undefined): Listener {
  return certificate ? Deno.listenTls({ hostname, port, ...certificate }) : Deno.listen({ hostname, port });
}

function disconnect(client: Client): void {
  client.isClosed = true;
  clearTimeout(client.timer);
  close(client.socket);
}

function close(socket: Socket | Listener): void {
  try {
    socket.close();
  } catch {
    // It is closed already.
  }
}
