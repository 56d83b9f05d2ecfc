/**
 * The RPC channel between agents, for everything that is not a heartbeat: HTTP over TCP, on the addresses and ports of
 * the interconnect, encrypted with the cluster key. No decision about where a group runs depends on it.
 *
 * To add an RPC, declare it (`rpc.ts`), pass its handler to {@linkcode Channel.open}, and call
 * {@linkcode Channel.ask}.
 *
 * @module
 */
import type { TrafficError } from "../../cluster/reasons/journal_events.ts";
import { type HttpLimits, HttpServer } from "../../base/http_server.ts";
import type { Endpoint } from "../../plugin/options.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { createChannelApp } from "./app.ts";
import { Client, type HeldConnection, MAX_REQUEST_BYTES } from "./client.ts";
import type { Handler, Rpc } from "./rpc.ts";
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
  /** Reports a refusal. Any sender can cause one, any number of times; `from` is the source address. */
  refused(trouble: TrafficError, from: string): void;
  /** Returns whether a drill isolates this server, which then accepts no connections. Default: never. */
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

/** The maximum number of allowed source addresses that are not in the configuration. */
const MAX_EXTRA_HOSTS = 4;

/** The channel of one agent. */
export class Channel {
  private constructor(
    private readonly client: Client,
    private readonly server: HttpServer,
    private readonly stop: AbortController,
    private readonly extraHosts: string[],
  ) {}

  /** Accepts connections from an address that is not in the configuration. Its requests still need the cluster key. */
  allowHost(host: string): void {
    if (!this.extraHosts.includes(host) && this.extraHosts.push(host) > MAX_EXTRA_HOSTS) this.extraHosts.shift();
  }

  /** Listens on all local addresses. Throws a `BindError` for the first one that can't be bound. */
  static async open(settings: ChannelSettings): Promise<Channel> {
    const stop = new AbortController();
    const sealer = new Sealer();
    const app = createChannelApp({ ...settings, sealer, signal: stop.signal });
    const extraHosts: string[] = [];
    const isPeer = (from: string) => [...settings.peers.values()].some((all) => all.some(({ host }) => host === from));
    const server = await HttpServer.open({
      at: settings.own,
      limits: { ...LIMITS, ...settings.limits },
      keepAlive: false,
      // A known address proves nothing, because any program may run on a peer's machine. But a sender with an unknown
      // address can be rejected at once.
      admits: (from) => {
        if (settings.isolated?.()) return false;
        if (isPeer(from) || extraHosts.includes(from)) return true;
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
          body: () => body(MAX_REQUEST_BYTES),
        });
      },
    });
    return new Channel(new Client({ ...settings, sealer }), server, stop, extraHosts);
  }

  /**
   * Sends an RPC to another server, and retries until `signal` aborts. Rejects with the server's refusal, or with the
   * reason why it can't be reached. The other server executes the request at most once.
   */
  ask<Req, Res>(
    server: string,
    rpc: Rpc<Req, Res>,
    asked: Req,
    signal: AbortSignal,
  ): Promise<Res> {
    return this.client.ask(server, rpc, asked, AbortSignal.any([signal, this.stop.signal]));
  }

  /** Holds a connection to another server open; see {@linkcode Client.hold}. */
  hold(server: string, rpc: Rpc<null, null>, signal: AbortSignal): Promise<HeldConnection> {
    return this.client.hold(server, rpc, AbortSignal.any([signal, this.stop.signal]));
  }

  /** Closes the channel and rejects pending RPCs. */
  async close(): Promise<void> {
    this.stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await this.server.close();
  }
}
