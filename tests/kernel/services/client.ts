/**
 * A client that probes one address. It keeps its connection while the answers are prompt, because a new one makes
 * most services fork, which is slow in a guest. So every outage longer than its patience ends with a new connection.
 * While it waits for a first answer it tries further connections, because the waiting one may be in TCP's back-off.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { nowMs, sleep } from "../../lab/commands.ts";
import type { Protocol } from "./protocols.ts";

const PAUSE_MS = 200;
/** Short, so that the back-off of TCP does not add to the downtime. */
const CONNECT_MS = 300;
/** The least time between two connections that both wait. Each costs a stalled database one of its 100 backends. */
const ANOTHER_MS = 2_000;

/** The client. */
export class Client implements AsyncDisposable {
  /** The times of all good answers, by {@linkcode nowMs}. */
  readonly servedMs: number[] = [];
  readonly #running: Promise<void>;
  readonly #connections = new Set<Deno.Conn>();
  #ended = false;

  constructor(
    private readonly address: string,
    private readonly protocol: Protocol,
    private readonly patienceMs: number,
  ) {
    this.#running = this.#run();
  }

  /** Returns whether a good answer has come after `ms`. */
  servedSince(ms: number): boolean {
    return (this.servedMs.at(-1) ?? 0) > ms;
  }

  /** Abandons the current connections. */
  reconnect(): void {
    for (const connection of this.#connections) connection[Symbol.dispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    this.reconnect();
    await this.#running;
  }

  async #run(): Promise<void> {
    const talks = new Set<Promise<unknown>>();
    for (let openedMs = 0; !this.#ended; await sleep(PAUSE_MS)) {
      const recentMs = nowMs() - Math.max(ANOTHER_MS, this.patienceMs);
      if (talks.size > 0 && (openedMs > recentMs || this.servedSince(recentMs))) continue;
      const target = { hostname: this.address, port: this.protocol.port, signal: AbortSignal.timeout(CONNECT_MS) };
      const connection = await Deno.connect(target).catch(() => undefined);
      if (connection === undefined) continue;
      openedMs = nowMs();
      this.#connections.add(connection);
      const talk: Promise<unknown> = this.#talk(connection).catch(() => {}).finally(() => {
        connection[Symbol.dispose]();
        this.#connections.delete(connection);
        talks.delete(talk);
      });
      talks.add(talk);
    }
    await Promise.all(talks);
  }

  /** Throws when the service stops serving this connection. The first one that is served closes the others. */
  async #talk(connection: Deno.TcpConn): Promise<void> {
    const { firstMs, request, served, refused } = this.protocol;
    // If the address moves while an answer is pending, its new owner resets the connection.
    connection.setKeepAlive(true);
    for (let count = 0; !this.#ended; count++) {
      const withinMs = Math.max(this.patienceMs, count === 0 ? firstMs : 0);
      if (!served.test(await ask(connection, request(count), [served, refused], withinMs))) throw new Error("refused");
      this.servedMs.push(nowMs());
      for (const other of this.#connections) if (other !== connection) other[Symbol.dispose]();
      await sleep(PAUSE_MS);
    }
  }
}

/** Sends a short request, and reads until one of `ends` matches. Throws at the end of the connection or of the time. */
export async function ask(
  connection: Deno.Conn,
  request: Uint8Array,
  ends: readonly RegExp[],
  withinMs: number,
): Promise<string> {
  const deadline = setTimeout(() => connection[Symbol.dispose](), withinMs);
  try {
    await connection.write(request);
    const buffer = Buffer.alloc(4_096);
    let answer = "";
    while (!ends.some((end) => end.test(answer))) {
      const read = await connection.read(buffer);
      if (read === null) throw new Error("the connection has ended");
      answer += buffer.toString("latin1", 0, read);
    }
    return answer;
  } finally {
    clearTimeout(deadline);
  }
}
