/**
 * The server side of the RPC channel between agents. An RPC takes two HTTP requests, and each message is sealed
 * (encrypted and authenticated, `sealer.ts`):
 *
 * 1. `GET /` sends a hello, and gets a single-use ticket.
 * 2. `POST /` sends the ticket and the request, and gets the result, cryptographically bound to that request.
 *
 * The body is read only if the ticket is valid. A message that can't be decrypted was not sealed with a key of this
 * cluster; it gets a status code and no body.
 *
 * @module
 */
import { type Context, Hono } from "hono";
import { Buffer } from "node:buffer";
import { createHash, randomBytes, randomUUID } from "node:crypto";
import type { TrafficError, TrafficRefusal } from "../../cluster/reasons/journal_events.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import type { Handler } from "./rpc.ts";
import type { Sealer } from "./sealer.ts";

/** The HTTP statuses of refusals. */
export const STATUS = {
  /** The message is not sealed with a key that is accepted here. */
  key: 401,
  /** The sender is not in this server's configuration. */
  unauthenticated: 403,
  /** The ticket was already used or has expired. The request may have been executed. */
  ticket: 409,
} as const;

/** The result of an RPC. */
export type Reply = { ok: true; answer: unknown } | { ok: false; error: string };

/** The dependencies of the HTTP app. */
export interface AppParts {
  cluster: string;
  me: string;
  keys: Pick<KeyRing, "accepted">;
  peers: ReadonlyMap<string, unknown>;
  sealer: Sealer;
  handlers: readonly Handler[];
  /** Aborts when the agent stops. */
  signal: AbortSignal;
  /** Reports a refusal; `from` is the address of the request. */
  refused(trouble: TrafficError, from: string): void;
}

/** The values that the HTTP server provides with each request. */
export interface Bindings {
  /** The address of the sender. */
  from: string;
  /** Reads the body; undefined if it is too long. */
  body(): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** Called once the sender is authenticated, before the handler runs. Throws if the connection is closed by then. */
  work(): void;
}

/** Creates the app. */
export function createChannelApp(parts: AppParts): Hono<{ Bindings: Bindings }> {
  const { cluster, me, keys, peers, sealer, signal, refused } = parts;
  const tickets = new Tickets(sealer);
  const handlers = new Map(parts.handlers.map((handler) => [handler.name, handler]));
  const app = new Hono<{ Bindings: Bindings }>();
  const refuse = (context: Context<{ Bindings: Bindings }>, status: number, why: TrafficRefusal) => {
    refused({ kind: "traffic-refused", what: "question", why }, context.env.from);
    return new Response(null, { status });
  };
  const opened = async (purpose: "hello" | "question", associatedData: string[], message: Uint8Array<ArrayBuffer>) => {
    for (const key of keys.accepted) {
      const content = await sealer.open(key, purpose, associatedData, message);
      if (content !== undefined) return { key, content };
    }
    return undefined;
  };
  const sealed = async (key: Uint8Array, purpose: "greeting" | "answer", associatedData: string[], content: unknown) =>
    new Response(await sealer.seal(key, purpose, associatedData, content));

  app.get("/", async (context) => {
    const message = Uint8Array.from(Buffer.from(context.req.header("Authorization") ?? "", "base64url"));
    const hello = await opened("hello", [cluster, me], message);
    if (!hello) return refuse(context, STATUS.key, { kind: "no-key" });
    const { from } = hello.content as { from: string };
    if (!peers.has(from)) return refuse(context, STATUS.unauthenticated, { kind: "no-peer", peer: from });
    return await sealed(hello.key, "greeting", [cluster, me, from, digest(message)], await tickets.issue(from));
  });

  app.post("/", async (context) => {
    const ticketText = context.req.header("Authorization") ?? "";
    const ticket = await tickets.read(ticketText);
    if (!ticket) return new Response(null, { status: STATUS.ticket });
    const { from } = ticket;
    const message = await context.env.body();
    if (!message) return new Response(null, { status: 413 });
    const rpc = await opened("question", [cluster, from, me, ticketText], message);
    if (!rpc) return refuse(context, STATUS.key, { kind: "not-sealed" });
    if (!tickets.use(ticket)) return new Response(null, { status: STATUS.ticket });
    try {
      context.env.work();
    } catch {
      // The connection is closed, so the response could not be delivered.
      return new Response(null, { status: 408 });
    }
    const { name, asked } = rpc.content as { name: string; asked: unknown };
    let reply: Reply;
    try {
      const handler = handlers.get(name);
      if (!handler) throw new Error(`the Baton version on ${me} does not support requests of type "${name}"`);
      reply = { ok: true, answer: await handler.answer(asked, { server: from, signal }) };
    } catch (error) {
      reply = { ok: false, error: error instanceof Error ? error.message : String(error) };
    }
    return await sealed(rpc.key, "answer", [cluster, me, from, digest(message)], reply);
  });
  app.notFound(() => new Response(null, { status: 404 }));
  return app;
}

/** Returns the digest that binds a response to its request. */
export function digest(message: Uint8Array): string {
  return createHash("sha256").update(message).digest("base64url");
}

// Tickets prevent replays. A request needs a ticket from the server that it is sent to, and a ticket is valid for one
// request and a short time. So a replayed request has no effect, regardless of the clocks, and neither has a request
// from an earlier run of either agent.
//
// The server stores nothing when it issues a ticket: the ticket holds all data, sealed with a secret that only this
// process has. The server remembers used tickets until they expire; only a holder of the cluster key can use one.

/** The time allowed from issuing a ticket to receiving the last byte of the request. */
export const TICKET_TTL_MS = 30_000;
/** The maximum number of used, unexpired tickets. Further requests are refused. */
export const MAX_USED_TICKETS = 10_000;

/** The content of a ticket. */
interface Ticket {
  id: string;
  /** The server to which it was issued. */
  from: string;
  issuedMs: number;
}

/** Issues and validates the tickets of one run of the agent. */
export class Tickets {
  readonly #secret = randomBytes(32);
  /** The used tickets: id -> when it was issued, the earliest use first. */
  readonly #used = new Map<string, number>();

  constructor(private readonly sealer: Sealer, private readonly nowMs: () => number = () => performance.now()) {}

  /** Issues a ticket for `from`, in the form in which it is sent. */
  async issue(from: string): Promise<string> {
    const ticket: Ticket = { id: randomUUID(), from, issuedMs: this.nowMs() };
    return Buffer.from(await this.sealer.seal(this.#secret, "ticket", [], ticket)).toString("base64url");
  }

  /** Decodes a ticket. Returns undefined if this process did not issue it, or if it has expired. */
  async read(text: string): Promise<Ticket | undefined> {
    const ticket = await this.sealer.open(this.#secret, "ticket", [], Uint8Array.from(Buffer.from(text, "base64url")));
    return ticket !== undefined && this.#isUnexpired(ticket as Ticket) ? ticket as Ticket : undefined;
  }

  /** Uses a ticket. Returns false if it was used before, has become too old, or too many were used lately. */
  use(ticket: Ticket): boolean {
    for (const [id, issuedMs] of this.#used) {
      if (this.nowMs() - issuedMs <= TICKET_TTL_MS) break;
      this.#used.delete(id);
    }
    if (!this.#isUnexpired(ticket) || this.#used.has(ticket.id) || this.#used.size >= MAX_USED_TICKETS) return false;
    this.#used.set(ticket.id, ticket.issuedMs);
    return true;
  }

  #isUnexpired({ issuedMs }: Ticket): boolean {
    return this.nowMs() - issuedMs <= TICKET_TTL_MS;
  }
}
