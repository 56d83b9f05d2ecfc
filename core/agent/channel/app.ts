/**
 * Answers the requests of the channel, in two steps. `GET /` carries a sealed hello, and is answered with a sealed
 * ticket. `POST /` carries the ticket and a sealed question, and is answered with the outcome, sealed and bound to the
 * question. The app reads a body only for a good ticket. A message that can't be opened was not sealed with a key of
 * this cluster; it gets a status and no text.
 *
 * @module
 */
import { type Context, Hono } from "hono";
import { Buffer } from "node:buffer";
import { createHash, randomBytes, randomUUID } from "node:crypto";
import type { Refusal, Trouble } from "../../cluster/reasons/happening.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import type { Handler } from "./question.ts";
import type { Sealer } from "./sealer.ts";

/** The HTTP statuses of refusals. */
export const STATUS = {
  /** The message is not sealed with a key that is accepted here. */
  key: 401,
  /** The sender is no server of the file here. */
  stranger: 403,
  /** The ticket was used or is too old. The question may have been handled. */
  ticket: 409,
} as const;

/** The outcome of a question. */
export type Reply = { ok: true; answer: unknown } | { ok: false; error: string };

/** The parts of the app. */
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
  refused(trouble: Trouble, from: string): void;
}

/** The connection's side of a request. */
export interface Bindings {
  /** The address of the sender. */
  from: string;
  /** Reads the body; undefined if it is too long. */
  body(): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** Called once the sender is known as a server of the cluster. Throws if the connection is closed by then. */
  work(): void;
}

/** Creates the app. */
export function createChannelApp(parts: AppParts): Hono<{ Bindings: Bindings }> {
  const { cluster, me, keys, peers, sealer, signal, refused } = parts;
  const tickets = new Tickets(sealer);
  const handlers = new Map(parts.handlers.map((handler) => [handler.name, handler]));
  const app = new Hono<{ Bindings: Bindings }>();
  const refuse = (context: Context<{ Bindings: Bindings }>, status: number, why: Refusal) => {
    refused({ kind: "traffic-refused", what: "question", why }, context.env.from);
    return new Response(null, { status });
  };
  const opened = async (purpose: "hello" | "question", belongsTo: string[], message: Uint8Array<ArrayBuffer>) => {
    for (const key of keys.accepted) {
      const content = await sealer.open(key, purpose, belongsTo, message);
      if (content !== undefined) return { key, content };
    }
    return undefined;
  };
  const sealed = async (key: Uint8Array, purpose: "greeting" | "answer", belongsTo: string[], content: unknown) =>
    new Response(await sealer.seal(key, purpose, belongsTo, content));

  app.get("/", async (context) => {
    const message = Uint8Array.from(Buffer.from(context.req.header("Authorization") ?? "", "base64url"));
    const hello = await opened("hello", [cluster, me], message);
    if (!hello) return refuse(context, STATUS.key, { kind: "no-key" });
    const { from } = hello.content as { from: string };
    if (!peers.has(from)) return refuse(context, STATUS.stranger, { kind: "no-peer", peer: from });
    return await sealed(hello.key, "greeting", [cluster, me, from, digest(message)], await tickets.issue(from));
  });

  app.post("/", async (context) => {
    const written = context.req.header("Authorization") ?? "";
    const ticket = await tickets.read(written);
    if (!ticket) return new Response(null, { status: STATUS.ticket });
    const { from } = ticket;
    const message = await context.env.body();
    if (!message) return new Response(null, { status: 413 });
    const question = await opened("question", [cluster, from, me, written], message);
    if (!question) return refuse(context, STATUS.key, { kind: "not-sealed" });
    if (!tickets.use(ticket)) return new Response(null, { status: STATUS.ticket });
    try {
      context.env.work();
    } catch {
      // Nobody would get the answer.
      return new Response(null, { status: 408 });
    }
    const { name, asked } = question.content as { name: string; asked: unknown };
    let reply: Reply;
    try {
      const handler = handlers.get(name);
      if (!handler) throw new Error(`the Baton version on ${me} does not support requests of type "${name}"`);
      reply = { ok: true, answer: await handler.answer(asked, { server: from, signal }) };
    } catch (error) {
      reply = { ok: false, error: error instanceof Error ? error.message : String(error) };
    }
    return await sealed(question.key, "answer", [cluster, me, from, digest(message)], reply);
  });
  app.notFound(() => new Response(null, { status: 404 }));
  return app;
}

/** Returns the digest to which an answer is bound. */
export function digest(message: Uint8Array): string {
  return createHash("sha256").update(message).digest("base64url");
}

// Issues and checks tickets. A question needs a ticket of the server that it is for, and a ticket is good for one
// question and a short time. So a recorded question has no effect when it is sent again, whatever the clocks say, nor
// has one from an earlier life of either end.
//
// The server keeps nothing about a ticket that it has issued: the ticket itself holds everything, sealed with a secret
// that only this process has. The server remembers used tickets for as long as they would be good; only a holder of the
// cluster's key can use one.

/** The time from the ticket to the last byte of the question. */
export const TICKET_MS = 30_000;
/** The number of used tickets that are remembered. More questions within their time are refused. */
export const MAX_USED = 10_000;

/** The content of a ticket. */
interface Ticket {
  id: string;
  /** The server to which it was issued. */
  from: string;
  issuedMs: number;
}

/** The tickets of one life of a server. */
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

  /** Reads a ticket. Returns undefined if it is not of this process, or too old. */
  async read(text: string): Promise<Ticket | undefined> {
    const ticket = await this.sealer.open(this.#secret, "ticket", [], Uint8Array.from(Buffer.from(text, "base64url")));
    return ticket !== undefined && this.#isGood(ticket as Ticket) ? ticket as Ticket : undefined;
  }

  /** Uses a ticket. Returns false if it was used before, has become too old, or too many were used lately. */
  use(ticket: Ticket): boolean {
    for (const [id, issuedMs] of this.#used) {
      if (this.nowMs() - issuedMs <= TICKET_MS) break;
      this.#used.delete(id);
    }
    if (!this.#isGood(ticket) || this.#used.has(ticket.id) || this.#used.size >= MAX_USED) return false;
    this.#used.set(ticket.id, ticket.issuedMs);
    return true;
  }

  #isGood({ issuedMs }: Ticket): boolean {
    return this.nowMs() - issuedMs <= TICKET_MS;
  }
}
