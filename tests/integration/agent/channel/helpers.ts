/**
 * Helpers for testing the channel (the encrypted RPC connection between agents) in one process, and a tampering relay.
 */
import type { TrafficError } from "../../../../core/cluster/reasons/journal_events.ts";
import * as z from "zod/mini";
import { Channel, type ChannelSettings } from "../../../../core/agent/channel/channel.ts";
import { type Handler, handler, type Rpc } from "../../../../core/agent/channel/rpc.ts";
import { KeyRing } from "../../../../core/agent/keys/key_ring.ts";
import type { Endpoint } from "../../../../core/plugin/options.ts";
import { freePorts } from "../../../unit/agent/helpers.ts";

export const KEY = new TextEncoder().encode("k".repeat(64));

/** An RPC that returns its argument. */
export const echo: Rpc<string, string> = { name: "echo", asked: z.string(), answered: z.string() };

/** Returns a timeout that no passing test reaches. */
export const soon = (): AbortSignal => AbortSignal.timeout(60_000);

export const at = (port: number): Endpoint => ({ host: "127.0.0.1", port });

/** A channel of one server, with the defaults of these tests. */
export function open(
  me: string,
  own: readonly Endpoint[],
  peers: Readonly<Record<string, readonly Endpoint[]>>,
  more: Partial<ChannelSettings> = {},
): Promise<Channel> {
  return Channel.open({
    cluster: "c",
    me,
    keys: new KeyRing([KEY]),
    own,
    peers: new Map(Object.entries(peers)),
    handlers: [],
    refused: () => {},
    ...more,
  });
}

/**
 * Runs a test with a calling server and a responding one. `way` maps the responder's address to the one that the caller
 * dials.
 */
export async function pair(
  handlers: readonly Handler[],
  work: (caller: Channel, responder: Channel, at: Endpoint, refused: TrafficError[]) => Promise<void>,
  more: { one?: Partial<ChannelSettings>; two?: Partial<ChannelSettings>; way?: (to: Endpoint) => Endpoint } = {},
): Promise<void> {
  const [a, b] = freePorts(2).map(at) as [Endpoint, Endpoint];
  const refused: TrafficError[] = [];
  const two = await open("server2", [b], { server1: [a] }, {
    handlers,
    refused: (trouble) => refused.push(trouble),
    ...more.two,
  });
  const one = await open("server1", [a], { server2: [more.way?.(b) ?? b] }, more.one);
  try {
    await work(one, two, b, refused);
  } finally {
    await Promise.all([one.close(), two.close()]);
  }
}

export const echoing = handler(echo, (text) => text);

/** A relay on loopback that records the traffic, and can alter or cut it. */
export class Relay {
  /** One entry for each connection: what the client has sent, and what came back. */
  readonly passed: { out: Uint8Array[]; back: Uint8Array[] }[] = [];
  /** Alters a chunk in either direction. Returning undefined closes the connection. */
  alter: (part: Uint8Array, direction: "out" | "back", connection: number) => Uint8Array | undefined = (part) => part;
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #work: Promise<void>[] = [];
  readonly #open = new Set<Deno.Conn>();

  constructor(private readonly to: () => Endpoint) {
    this.#work.push(this.#accept());
  }

  get at(): Endpoint {
    return at(this.#listener.addr.port);
  }

  /**
   * Returns the protocol step of a connection. Its index does not tell: on a busy machine the client abandons a slow
   * hello and sends another.
   */
  stepOf(connection: number): "hello" | "question" {
    return this.passed[connection]!.out[0]?.[0] === "P".charCodeAt(0) ? "question" : "hello";
  }

  /** All bytes that passed, in any direction. */
  text(): string {
    return this.passed.flatMap(({ out, back }) => [...out, ...back]).map((part) =>
      new TextDecoder("latin1").decode(part)
    )
      .join("");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    for (const conn of this.#open) quietly(() => conn.close());
    await Promise.all(this.#work);
  }

  async #accept(): Promise<void> {
    try {
      for await (const client of this.#listener) this.#work.push(this.#pass(client));
    } catch {
      // It was closed.
    }
  }

  async #pass(client: Deno.Conn): Promise<void> {
    const { host, port } = this.to();
    const seen = { out: [] as Uint8Array[], back: [] as Uint8Array[] };
    const connection = this.passed.push(seen) - 1;
    this.#open.add(client);
    try {
      const server = await Deno.connect({ hostname: host, port });
      this.#open.add(server);
      const pipe = async (from: Deno.Conn, to: Deno.Conn, direction: "out" | "back") => {
        const buffer = new Uint8Array(65_536);
        try {
          for (let read = await from.read(buffer); read !== null; read = await from.read(buffer)) {
            seen[direction].push(buffer.slice(0, read));
            const part = this.alter(buffer.slice(0, read), direction, connection);
            if (!part) break;
            for (let done = 0; done < part.length;) done += await to.write(part.subarray(done));
          }
        } catch {
          // One end has closed the connection.
        }
        quietly(() => client.close());
        quietly(() => server.close());
      };
      await Promise.all([pipe(client, server, "out"), pipe(server, client, "back")]);
    } catch {
      quietly(() => client.close());
    }
  }
}

function quietly(work: () => void): void {
  try {
    work();
  } catch {
    // It is closed already.
  }
}

/** A pair whose server1 reaches server2 over a relay. */
export async function overRelay(
  handlers: readonly Handler[],
  work: (caller: Channel, relay: Relay, responder: Channel, at: Endpoint) => Promise<void>,
): Promise<void> {
  let behind = at(0);
  await using relay = new Relay(() => behind);
  const way = (to: Endpoint) => {
    behind = to;
    return relay.at;
  };
  await pair(handlers, (one, two, to) => work(one, relay, two, to), { way });
}

/** Sends `bytes` on a connection of its own; resolves with all that comes back until it ends. */
export async function sendRaw({ host, port }: Endpoint, ...bytes: readonly Uint8Array[]): Promise<string> {
  using conn = await Deno.connect({ hostname: host, port });
  const buffer = new Uint8Array(65_536);
  let answer = "";
  try {
    for (const part of bytes) await conn.write(part);
    for (let read = await conn.read(buffer); read !== null; read = await conn.read(buffer)) {
      answer += new TextDecoder("latin1").decode(buffer.subarray(0, read));
    }
  } catch {
    // The other side closed the connection.
  }
  return answer;
}
