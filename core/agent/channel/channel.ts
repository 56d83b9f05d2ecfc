/**
 * The channel between agents, for everything that is not a heartbeat: HTTP over TCP, at the addresses and ports of the
 * interconnect, sealed with the cluster's key. No decision about the carrier of a group depends on it.
 *
 * A new question is a declaration (`question.ts`), a handler that is given to {@linkcode Channel.open}, and a call of
 * {@linkcode Channel.ask}.
 *
 * @module
 */
import type { Trouble } from "../../cluster/reasons/happening.ts";
import { type HttpLimits, HttpServer } from "../../base/http_server.ts";
import type { Endpoint } from "../../plugin/options.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { createChannelApp } from "./app.ts";
import { Client, type HeldConnection, MAX_QUESTION_BYTES } from "./client.ts";
import type { Handler, Question } from "./question.ts";
import { Sealer } from "./sealer.ts";

/** The settings of a channel. */
export interface ChannelSettings {
  cluster: string;
  me: string;
  keys: Pick<KeyRing, "for" | "accepted">;
  /** The addresses at which this server listens, the preferred one first. */
  own: readonly Endpoint[];
  /** The addresses at which the other servers listen. */
  peers: ReadonlyMap<string, readonly Endpoint[]>;
  handlers: readonly Handler[];
  /** Reports a refusal. Anybody may cause one, any number of times; `from` is the address of the request. */
  refused(trouble: Trouble, from: string): void;
  /** Returns whether a drill isolates this server: it takes no connection. If absent, none does. */
  isolated?: () => boolean;
  limits?: Partial<HttpLimits>;
}

/** The limits for every connection. */
const LIMITS: HttpLimits = {
  connections: 64,
  perSecond: 250,
  atOnce: 100,
  headBytes: 2_048,
  headMs: 3_000,
  bodyMs: 10_000,
  workMs: 60_000,
  sendMs: 10_000,
};

/** The number of addresses outside of the file that are let in. */
const MOST_GUESTS = 4;

/** The channel of one agent. */
export class Channel {
  private constructor(
    private readonly client: Client,
    private readonly server: HttpServer,
    private readonly stop: AbortController,
    private readonly guests: string[],
  ) {}

  /** Takes connections from an address that the file does not have. Its questions need the key like any other. */
  invite(host: string): void {
    if (!this.guests.includes(host) && this.guests.push(host) > MOST_GUESTS) this.guests.shift();
  }

  /** Listens at all own addresses. Throws a `BindError` for the first one that can't be bound. */
  static async open(settings: ChannelSettings): Promise<Channel> {
    const stop = new AbortController();
    const sealer = new Sealer();
    const app = createChannelApp({ ...settings, sealer, signal: stop.signal });
    const guests: string[] = [];
    const isPeer = (from: string) => [...settings.peers.values()].some((all) => all.some(({ host }) => host === from));
    const server = await HttpServer.open({
      at: settings.own,
      limits: { ...LIMITS, ...settings.limits },
      keepAlive: false,
      // Anybody may be on the machines of the others, so an address proves nothing. But a sender without one of these
      // addresses is a stranger.
      admits: (from) => {
        if (settings.isolated?.()) return false;
        if (isPeer(from) || guests.includes(from)) return true;
        settings.refused({ kind: "traffic-refused", what: "connection", why: { kind: "no-peer-address" } }, from);
        return false;
      },
      answer: async ({ method, target, headers, body }, from, work) => {
        // The client sends a whole URL, which RFC 9112 allows in section 3.2.2.
        const url = URL.parse(target.startsWith("/") ? `http://agent${target}` : target);
        if (url?.protocol !== "http:" || url.username + url.password !== "") return new Response(null, { status: 400 });
        return await app.fetch(new Request(url, { method, headers }), {
          from,
          work,
          body: () => body(MAX_QUESTION_BYTES),
        });
      },
    });
    return new Channel(new Client({ ...settings, sealer }), server, stop, guests);
  }

  /**
   * Asks another server, until `signal` aborts. Rejects with the refusal, or with the reason why the server can't be
   * reached. The other server handles a question at most once.
   */
  ask<Asked, Answered>(
    server: string,
    question: Question<Asked, Answered>,
    asked: Asked,
    signal: AbortSignal,
  ): Promise<Answered> {
    return this.client.ask(server, question, asked, AbortSignal.any([signal, this.stop.signal]));
  }

  /** Keeps a connection to another server; see {@linkcode Client.hold}. */
  hold(server: string, question: Question<null, null>, signal: AbortSignal): Promise<HeldConnection> {
    return this.client.hold(server, question, AbortSignal.any([signal, this.stop.signal]));
  }

  /** Closes the channel and rejects open questions. */
  async close(): Promise<void> {
    this.stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await this.server.close();
  }
}
