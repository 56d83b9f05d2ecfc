/**
 * The client side of the RPC channel between agents. An RPC first gets a single-use ticket from the other agent, and
 * then posts the encrypted request with that ticket (`app.ts`).
 *
 * The client tries the agent's addresses one after the other, in rounds, until the caller's deadline, because a
 * restarting agent is back in a moment. It seals a request only once, with one ticket. So it can resend the request
 * when a connection breaks, and the other agent still executes it at most once. If an address stops responding right
 * after it has issued the ticket, the client waits there until the deadline, because that looks like a slow response.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { directFetch, ResponseTooLarge } from "../../base/direct_request.ts";
import type { Endpoint } from "../../plugin/options.ts";
import { elapsed } from "../../base/deadline.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { digest, type Reply, STATUS } from "./app.ts";
import { Declined, type Rpc } from "./rpc.ts";
import type { Sealer } from "./sealer.ts";

/** The dependencies of a client. */
export interface ClientParts {
  cluster: string;
  me: string;
  keys: Pick<KeyRing, "for">;
  own: readonly Endpoint[];
  /** The addresses at which the others listen, the preferred one first. */
  peers: ReadonlyMap<string, readonly Endpoint[]>;
  sealer: Sealer;
}

/** How long the client waits for a ticket before it tries the next address. The timeout grows with each round. */
const TICKET_TIMEOUT_MS = 500;
/** The same for a held connection. No caller waits for it, and a new attempt only adds load to a slow server. */
const HOLD_TICKET_TIMEOUT_MS = 10_000;
/** The delay between two rounds. */
const RETRY_DELAY_MS = 200;
/** The maximum size of a sealed request. */
export const MAX_REQUEST_BYTES: number = 2 * 1024 * 1024;
/** The maximum size of a sealed response. Larger results are requested in parts. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;

/** The outcome of a held connection. `unreached`: no connection was made, or the time ran out. */
export type HeldConnection = "answered" | "closed" | "unreached";

/** A failure that a retry would not change. */
class PermanentError extends Error {}

/** Sends the RPCs of one server. */
export class Client {
  constructor(private readonly parts: ClientParts) {}

  /**
   * Sends an RPC to `server`; `asked` is its payload. Rejects with a {@linkcode Declined} if the server refuses, with
   * the reason why it can't be reached if `signal` times out, or with the reason of `signal` if that aborts otherwise.
   */
  async ask<Req, Res>(
    server: string,
    rpc: Rpc<Req, Res>,
    asked: Req,
    signal: AbortSignal,
  ): Promise<Res> {
    const { name } = rpc;
    const reply = await this.#send(server, { name, asked }, signal);
    if (!reply.ok) throw new Declined(reply.error);
    const answered = rpc.answered.safeParse(reply.answer);
    if (!answered.success) {
      throw new Error(
        `the servers run different versions of Baton, so the response (request type "${name}") can't be parsed`,
      );
    }
    return answered.data;
  }

  /**
   * Sends an RPC once, only to hold a connection open. Resolves with the outcome: the other end has responded, or has
   * closed the connection without a response. Never rejects.
   */
  async hold(server: string, { name }: Rpc<null, null>, signal: AbortSignal): Promise<HeldConnection> {
    const key = this.parts.keys.for(server);
    for (const [path, endpoint] of (this.parts.peers.get(server) ?? []).entries()) {
      const to = {
        server,
        endpoint,
        from: this.#sourceAddressFor(endpoint, path),
        ticketTimeoutMs: HOLD_TICKET_TIMEOUT_MS,
      };
      let sealedRequest: SealedRequest;
      try {
        sealedRequest = await this.#sealRequest(to, key, { name, asked: null }, signal);
      } catch {
        if (signal.aborted) break;
        continue;
      }
      try {
        await this.#post(to, key, sealedRequest, signal);
        return "answered";
      } catch (error) {
        if (signal.aborted) break;
        return error instanceof PermanentError ? "answered" : "closed";
      }
    }
    return "unreached";
  }

  async #send(server: string, content: unknown, signal: AbortSignal): Promise<Reply> {
    const endpoints = this.parts.peers.get(server);
    if (!endpoints) throw new Error(`${server} is not one of the other servers in ${this.parts.me}'s cluster.yaml`);
    const key = this.parts.keys.for(server);
    let sealedRequest: SealedRequest | undefined;
    let lastFailure: string | undefined;
    for (let round = 1; !signal.aborted; round++) {
      for (const [path, endpoint] of endpoints.entries()) {
        const to = {
          server,
          endpoint,
          from: this.#sourceAddressFor(endpoint, path),
          ticketTimeoutMs: TICKET_TIMEOUT_MS * round,
        };
        try {
          if (sealedRequest) await this.#checkReachable(to, key, signal);
          else sealedRequest = await this.#sealRequest(to, key, content, signal);
          return await this.#post(to, key, sealedRequest, signal);
        } catch (error) {
          if (error instanceof PermanentError) throw error;
          if (signal.aborted) break;
          lastFailure = `${server} can't be reached over TCP at ${endpoint.host}, port ${endpoint.port}: ${
            describeError(error)
          }`;
        }
      }
      await elapsed(RETRY_DELAY_MS, signal);
    }
    throw lastFailure !== undefined && signal.reason?.name === "TimeoutError" ? new Error(lastFailure) : signal.reason;
  }

  /** Returns a new ticket. */
  async #fetchTicket(to: Destination, key: Uint8Array, signal: AbortSignal): Promise<string> {
    const { cluster, me, sealer } = this.parts;
    const { server } = to;
    const hello = await sealer.seal(key, "hello", [cluster, server], { from: me });
    const authorization = Buffer.from(hello).toString("base64url");
    const timeout = AbortSignal.any([signal, AbortSignal.timeout(to.ticketTimeoutMs)]);
    const greeting = await request(me, to, "GET", authorization, null, timeout);
    const ticket = await sealer.open(key, "greeting", [cluster, server, me, digest(hello)], greeting);
    if (typeof ticket !== "string") throw new PermanentError(FORGED);
    return ticket;
  }

  /**
   * Rejects if the address does not respond in time. The RPC itself can't test that, because its response may take
   * long. A refusal counts as a response: only resending the RPC can show whether it was executed before.
   */
  async #checkReachable(to: Destination, key: Uint8Array, signal: AbortSignal): Promise<void> {
    try {
      await this.#fetchTicket(to, key, signal);
    } catch (error) {
      if (!(error instanceof PermanentError)) throw error;
    }
  }

  /** Gets a ticket, and seals the request with it. */
  async #sealRequest(to: Destination, key: Uint8Array, content: unknown, signal: AbortSignal): Promise<SealedRequest> {
    const { cluster, me, sealer } = this.parts;
    const ticket = await this.#fetchTicket(to, key, signal);
    const sealed = await sealer.seal(key, "question", [cluster, me, to.server, ticket], content);
    if (sealed.length > MAX_REQUEST_BYTES) {
      throw new PermanentError(
        `the request has ${sealed.length} bytes; the limit between servers is ${MAX_REQUEST_BYTES}`,
      );
    }
    return { ticket, sealed };
  }

  async #post(
    to: Destination,
    key: Uint8Array,
    { ticket, sealed }: SealedRequest,
    signal: AbortSignal,
  ): Promise<Reply> {
    const { cluster, me, sealer } = this.parts;
    const answer = await request(me, to, "POST", ticket, sealed, signal);
    const reply = await sealer.open(key, "answer", [cluster, to.server, me, digest(sealed)], answer);
    if (reply === undefined) throw new PermanentError(FORGED);
    return reply as Reply;
  }

  /**
   * Returns the local address with the same path index, or else the last one of the same IP family. The other server
   * accepts connections from no other address.
   */
  #sourceAddressFor({ host }: Endpoint, path: number): string | undefined {
    const sameFamily = this.parts.own.map((own, rank) => ({ host: own.host, rank }))
      .filter((own) => own.host.includes(":") === host.includes(":"));
    return (sameFamily.find(({ rank }) => rank === path) ?? sameFamily.at(-1))?.host;
  }
}

/** A request in the form in which it is sent. */
interface SealedRequest {
  ticket: string;
  sealed: Uint8Array<ArrayBuffer>;
}

interface Destination {
  server: string;
  endpoint: Endpoint;
  from: string | undefined;
  ticketTimeoutMs: number;
}

const FORGED = "the response was not encrypted with this cluster's key, or was modified in transit";
const refusals = (me: string, server: string): Readonly<Record<number, string>> => ({
  [STATUS.key]: `${server} rejects the cluster key of ${me}: the key files differ`,
  [STATUS.unauthenticated]: `${server} rejects the request, because its cluster.yaml does not list ${me}`,
  [STATUS.ticket]: "the connection broke before a response arrived, so the request may or may not have been executed",
});

/** Sends a request. Resolves with the body of a 200. */
async function request(
  me: string,
  { server, endpoint, from }: Destination,
  method: "GET" | "POST",
  authorization: string,
  body: Uint8Array<ArrayBuffer> | null,
  signal: AbortSignal,
): Promise<Uint8Array<ArrayBuffer>> {
  const asked = { method, headers: { Authorization: authorization }, body, signal };
  const { status, bytes } = await directFetch(endpoint, "/", { ...asked, from, maxBytes: MAX_RESPONSE_BYTES })
    .catch((error) =>
      Promise.reject(
        error instanceof ResponseTooLarge
          ? new PermanentError(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`)
          : error,
      )
    );
  if (status !== 200) {
    throw new PermanentError(refusals(me, server)[status] ?? `${server} responded with HTTP status ${status}`);
  }
  return bytes;
}

function describeError(error: unknown): string {
  const { name, message } = error as Error;
  return name === "TimeoutError" || name === "AbortError" ? "no response" : message;
}
