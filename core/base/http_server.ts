/**
 * TCP sockets for HTTP, with limits for strangers: on the connections per second, on their number, and on the time of
 * each step of a request. When all places are taken, a new connection replaces the oldest idle one, so that idle
 * connections keep nobody out.
 *
 * The endpoint and the channel need this because they share the thread that renews leases. `Deno.serve` has none of
 * these limits, and `node:http` reads all that has arrived at once, so 20 connections can block it for seconds.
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
  /** Most connections at the same time. */
  connections: number;
  /** Connections that are accepted in a second, on average and at once. The others wait in the kernel. */
  perSecond: number;
  atOnce: number;
  /** Most bytes in the headers of a request. */
  headBytes: number;
  /**
   * The time from the connection, or the previous answer, to the end of the headers; also the time for the body. In
   * milliseconds.
   */
  headMs: number;
  bodyMs: number;
  /** The time for preparing the answer, in milliseconds. */
  workMs: number;
  /** The time in which a client has to read some part of an answer, in milliseconds. */
  sendMs: number;
}

/** The pause before another connection is accepted, in milliseconds. */
const PAUSE_MS = 10;
/**
 * Closing a connection with unread data would destroy the answer on its way, so the connection stays open for this
 * time. In milliseconds.
 */
const LINGER_MS = 1_000;
/** The time that answers in progress get when the server closes, in milliseconds. */
const CLOSE_MS = 1_000;

/** A certificate with those that vouch for it, and its private key, in PEM. */
export interface Certificate {
  cert: string;
  key: string;
}

/** The parts of a server. */
export interface HttpServerParts {
  at: readonly { host: string; port: number }[];
  /** Absent: without TLS. */
  certificate?: Certificate;
  limits: HttpLimits;
  /** True when a connection may have more than one request. */
  keepAlive: boolean;
  /** Returns true when requests from an address are read. Absent: from all addresses. */
  admits?(host: string): boolean;
  /**
   * Answers a request. Calls `work` once the request deserves an answer: from then on the connection keeps its place.
   * `work` throws if a limit has closed the connection, because the client may then send the request again.
   */
  answer(request: HttpRequest, from: string, work: () => void): Promise<Response>;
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

interface Guest {
  socket: Socket;
  /** True while its request is being answered. */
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
  readonly #guests = new Set<Guest>();
  readonly #closed = new AbortController();
  readonly #allowance: TokenBucket;

  private constructor(private readonly parts: HttpServerParts) {
    this.#allowance = new TokenBucket(parts.limits.perSecond, parts.limits.atOnce);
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
   * Uses another certificate for new connections. Rejects when it can't be used; then the earlier one stays. Rejects
   * also when the port can't be opened again; call it again then.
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

  /** Closes all connections. Answers in progress get a moment to finish. */
  async close(): Promise<void> {
    this.#closed.abort();
    for (const socket of this.#listeners.splice(0)) socket.close();
    await Promise.all(this.#accepting);
    for (const guest of this.#guests) {
      if (guest.busy) this.#within(guest, CLOSE_MS);
      else end(guest);
    }
    await Promise.all([...this.#guests].map(({ ended }) => ended));
  }

  async #accept(listener: Listener): Promise<void> {
    const { signal } = this.#closed;
    while (this.#listeners.includes(listener)) {
      if (!this.#allowance.take(performance.now())) {
        await elapsed(PAUSE_MS, signal);
        continue;
      }
      try {
        const socket = await listener.accept();
        runNamed("a connection", () => this.#admit(socket));
      } catch {
        // The listener is closed, or this process has too many open files, which will change.
        await elapsed(PAUSE_MS, signal);
      }
    }
  }

  #admit(socket: Socket): void {
    if (this.parts.admits?.(socket.remoteAddr.hostname) === false) return socket.close();
    const guest: Guest = { socket, busy: false, isClosed: false, timer: undefined, ended: Promise.resolve() };
    this.#guests.add(guest);
    guest.ended = this.#serve(guest).finally(() => {
      end(guest);
      this.#guests.delete(guest);
    });
    if (this.#guests.size > this.parts.limits.connections) {
      const oldest = this.#guests.values().find(({ busy }) => !busy) ?? guest;
      this.#guests.delete(oldest);
      end(oldest);
    }
  }

  /** Never rejects: a client that is gone gets nothing. */
  async #serve(guest: Guest): Promise<void> {
    const { headBytes, headMs, bodyMs, workMs, sendMs } = this.parts.limits;
    const connection = new HttpConnection(guest.socket, headBytes);
    const from = guest.socket.remoteAddr.hostname;
    try {
      for (let stays = true; stays && !this.#closed.signal.aborted; guest.busy = false) {
        this.#within(guest, headMs);
        const request = await connection.next();
        if (!request) return;
        this.#within(guest, bodyMs);
        const response = await this.parts.answer(request, from, () => {
          if (guest.isClosed) throw new Error("the connection is closed");
          guest.busy = true;
          this.#within(guest, workMs);
        });
        if (response.headers.get("Content-Type") === EVENTS_TYPE && request.method !== "HEAD") {
          // It may wait for long, and a new connection may take its place.
          guest.busy = false;
          return await connection.respondOn(
            response,
            () => this.#within(guest, sendMs),
            () => clearTimeout(guest.timer),
          );
        }
        const taken = () => this.#within(guest, this.#closed.signal.aborted ? CLOSE_MS : sendMs);
        taken();
        stays = await connection.respond(response, taken, this.parts.keepAlive);
        if (request.hasBody) await elapsed(LINGER_MS, this.#closed.signal);
        // Lets other code run: a client may have sent many requests at once.
        if (stays) await new Promise<void>((resolve) => void setImmediate(resolve));
      }
    } catch {
      // The other end, or a limit, has ended the connection.
    }
  }

  /** Ends the connection after `ms`, unless it is called again. */
  #within(guest: Guest, ms: number): void {
    clearTimeout(guest.timer);
    guest.timer = later("a connection timeout", ms, () => end(guest));
  }
}

function listen(hostname: string, port: number, certificate: Certificate | undefined): Listener {
  return certificate ? Deno.listenTls({ hostname, port, ...certificate }) : Deno.listen({ hostname, port });
}

function end(guest: Guest): void {
  guest.isClosed = true;
  clearTimeout(guest.timer);
  close(guest.socket);
}

function close(socket: Socket | Listener): void {
  try {
    socket.close();
  } catch {
    // It is closed already.
  }
}
