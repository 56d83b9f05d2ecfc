/**
 * One connection of a `mysql` or `postgresql` check. It owns the sockets, so that no driver can leave one open.
 *
 * @module
 */
import { Socket } from "node:net";
import { atMost, remainingMs, until } from "../../core/base/deadline.ts";
import { sharedLookup } from "../../core/base/resolver.ts";

/** How long the server gets to close the connection after a logout. */
const LOGOUT_TIMEOUT_MS = 200;

/** The time that is reserved for the server's report of a canceled query: a share of the time left, up to a limit. */
const CANCEL_RESERVE = { share: 0.2, mostMs: 1_000 } as const;
/** A lock wait ends at this share of the query's limit, so that the server names the lock as the cause. */
const LOCK_SHARE = 0.9;
/** With a strict timeout, the query is canceled this long after the check. MySQL limits lock waits in whole seconds. */
const CLEANUP_DELAY_MS = 1_100;

export type Role = "primary" | "replica";

/** The times after which the server must cancel a query, and a wait for a lock. */
export interface QueryLimits {
  queryMs: number;
  lockMs: number;
}

/** Thrown if the server has sent its greeting, and then deliberately delays its response to the login. */
export class LoginDelayed extends Error {}

export class Session implements Disposable {
  /** Errors after the login are those of a query. */
  isLoggedIn = false;
  /** Read before the configured query, so it is known even if that fails. */
  role: Role | undefined;
  /** Not yet connected. Its `connect` takes a path, or a port and a host. */
  readonly socket: Socket = new Socket();
  readonly #sockets = new Set<Socket>();
  readonly #failed = new AbortController();
  readonly #closed = Promise.withResolvers<void>();
  readonly #signal: AbortSignal;

  constructor(private readonly deadline: AbortSignal, private readonly hasStrictTimeout = false) {
    this.#signal = AbortSignal.any([deadline, this.#failed.signal]);
    this.adopt(this.socket);
    // The drivers have no option for the resolver.
    const connect = this.socket.connect.bind(this.socket);
    Object.assign(this.socket, {
      connect: (port: number | string, host: string): Socket =>
        connect(typeof port === "string" ? { path: port } : { host, port, lookup: sharedLookup }),
    });
  }

  /** Ends the current wait, and all later ones, with `error`. */
  readonly fail = (error: unknown): void => this.#failed.abort(error);

  /** Takes ownership of a socket, such as the one that a driver creates for TLS. */
  adopt(socket: Socket): void {
    if (this.#sockets.has(socket)) return;
    this.#sockets.add(socket);
    socket.on("error", this.fail).on("close", () => this.#closed.resolve());
    // A driver's parser throws inside its listener on input that it does not know. Uncaught, that would crash the
    // agent.
    const emit = socket.emit.bind(socket) as (...args: unknown[]) => boolean;
    socket.emit = (...args: unknown[]): boolean => {
      try {
        return emit(...args);
      } catch (error) {
        this.fail(error);
        return true;
      }
    };
  }

  /** Returns the limits for a query that is sent now. A server that keeps them is busy, and any other is silent. */
  queryLimits(): QueryLimits {
    const leftMs = Math.max(1, remainingMs(this.deadline) ?? 0);
    if (this.hasStrictTimeout) {
      const limitMs = Math.ceil(leftMs) + CLEANUP_DELAY_MS;
      return { queryMs: limitMs, lockMs: limitMs };
    }
    const queryMs = Math.ceil(leftMs - Math.min(CANCEL_RESERVE.mostMs, CANCEL_RESERVE.share * leftMs));
    return { queryMs, lockMs: Math.ceil(LOCK_SHARE * queryMs) };
  }

  /** Waits for a step of the driver, until the deadline or a failure of the connection. */
  wait<T>(step: Promise<T>): Promise<T> {
    return until(step, this.#signal);
  }

  /** Waits briefly for the end of a logout, because servers log connections that are cut. Never rejects. */
  async closed(): Promise<void> {
    await atMost(LOGOUT_TIMEOUT_MS, this.wait(this.#closed.promise));
  }

  /** Passes the ownership of the sockets to the caller. They no longer keep the process alive. */
  detach(): Disposable {
    const sockets = [...this.#sockets].reverse();
    this.#sockets.clear();
    for (const socket of sockets) socket.unref();
    return { [Symbol.dispose]: () => sockets.forEach((socket) => socket.destroy()) };
  }

  [Symbol.dispose](): void {
    this.detach()[Symbol.dispose]();
  }
}
