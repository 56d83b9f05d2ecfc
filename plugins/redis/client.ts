/**
 * Logged-in access to one Redis. It keeps a connection between calls, so that Baton can still read and change the role
 * when Redis has reached `maxclients`, or when the password has changed.
 *
 * @module
 */
import { isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { duration } from "../../core/base/durations.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { hostAndPort } from "../../core/plugin/tcp.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import { Password } from "../lib/password.ts";
import { Connection, ErrorReply } from "./connection.ts";
import type { LoginOptions } from "./options.ts";

export const REQUEST_TIMEOUT_MS = 2_000;

/** Sends a command. All commands of one {@linkcode Work} reach the same Redis process. */
export type Send = (...words: string[]) => Promise<string>;
type Work<Result> = (send: Send) => Promise<Result>;

const CLIENTS = new ClientCache<Client>();

/** Returns the client for the local Redis, or for the one on `host`. */
export function clientOf(context: PluginContext<LoginOptions>, host = context.options.host): Client {
  const { port, user, password } = context.options;
  return CLIENTS.of(
    context.memory,
    [host, port, user, password],
    () => new Client(host, port, user, password === undefined ? undefined : new Password(password, context)),
  );
}

/** Returns a caught fault as a value, and rethrows anything else, such as an abort. */
export function asFault(thrown: unknown): Fault {
  if (thrown instanceof Fault) return thrown;
  throw thrown;
}

export class Client {
  readonly label: string;
  #idle: Connection | undefined;

  constructor(
    private readonly host: string,
    private readonly port: number,
    private readonly user: string | undefined,
    private readonly password: Password | undefined,
  ) {
    this.label = `Redis at ${hostAndPort(host, port)}`;
  }

  /** Runs `work`. If the kept connection turns out to be dead, runs it again from its beginning on a new one. */
  use<Result>(signal: AbortSignal, work: Work<Result>, timeoutMs = REQUEST_TIMEOUT_MS): Promise<Result> {
    return this.#within(signal, timeoutMs, async (within) => {
      const kept = this.#idle;
      this.#idle = undefined;
      try {
        if (kept?.isOpen) return await this.#run(kept, within, work);
      } catch (error) {
        if (within.aborted || kept?.isOpen) throw error;
      }
      return await this.#run(await this.#open(within), within, work);
    });
  }

  /** Resolves if a new client can connect and log in. */
  admits(signal: AbortSignal, timeoutMs: number): Promise<void> {
    return this.#within(signal, timeoutMs, async (within) => (await this.#open(within)).close());
  }

  async #run<Result>(connection: Connection, signal: AbortSignal, work: Work<Result>): Promise<Result> {
    try {
      return await work((...words) => connection.send(signal, ...words));
    } finally {
      if (this.#idle?.isOpen) connection.close();
      else this.#idle = connection;
    }
  }

  async #open(signal: AbortSignal): Promise<Connection> {
    const read = this.password && (await this.password.read(signal) ?? { problem: "the password is still being read" });
    // Connect even without the password, whose absence must not hide a dead or hung Redis.
    const connection = new Connection(this.host, this.port, this.label);
    try {
      if (read && "text" in read) await connection.logIn(signal, this.user, read.text);
      else await connection.send(signal, "INFO", "server");
      return connection;
    } catch (error) {
      connection.close();
      if (!read || !(error instanceof ErrorReply) || error.symptom !== "login-refused") throw error;
      if ("problem" in read) throw new ErrorReply(error.code, `can't log in to Redis: ${read.problem}`, error.details);
      this.password?.forget();
      throw error;
    }
  }

  async #within<Result>(
    signal: AbortSignal,
    timeoutMs: number,
    work: (within: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    signal.throwIfAborted();
    try {
      return await withDeadline(signal, timeoutMs, work);
    } catch (error) {
      signal.throwIfAborted();
      if (!isTimeout(error)) throw error;
      const message = `${this.label} did not respond within ${duration(timeoutMs)}`;
      throw new Fault(FAULT_CODES.timeout, message, { symptom: "silent" });
    }
  }
}
