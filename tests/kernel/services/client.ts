/**
 * A client that probes one address. It keeps its connection for as long as the address is reachable: a new one makes
 * most services fork, and a client that reconnects to a slow guest keeps it slow. Once the address is unreachable it
 * connects anew, so that TCP's back-off on the old connection does not count as downtime.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { nowMs, sleep } from "../../lab/commands.ts";
import { PROMPT_MS } from "./measures.ts";
import type { Protocol } from "./protocols.ts";

const PAUSE_MS = 200;
/** Short, so that the back-off of TCP does not add to the downtime. */
const CONNECT_MS = 300;
/** Nothing listens here, so the kernel that has the address refuses at once, whatever the service does. */
const CLOSED_PORT = 9;
/** Longer than any event. */
export const PATIENCE_MS = 600_000;

/** The client. */
export class Client implements AsyncDisposable {
  /** The times of all good answers, by {@linkcode nowMs}. */
  readonly servedMs: number[] = [];
  readonly #running: Promise<unknown>;
  #connection: Deno.Conn | undefined;
  #ended = false;

  constructor(private readonly address: string, private readonly protocol: Protocol) {
    this.#running = Promise.all([this.#run(), this.#watchAddress()]);
  }

  /** Returns whether a good answer has come after `ms`. */
  servedSince(ms: number): boolean {
    return (this.servedMs.at(-1) ?? 0) > ms;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    this.#connection?.[Symbol.dispose]();
    await this.#running;
  }

  #connect(port: number, withinMs: number): Promise<Deno.TcpConn> {
    return Deno.connect({ hostname: this.address, port, signal: AbortSignal.timeout(withinMs) });
  }

  async #watchAddress(): Promise<void> {
    const isWaiting = () => !this.servedSince(nowMs() - PROMPT_MS);
    for (; !this.#ended; await sleep(PAUSE_MS)) {
      const connection = this.#connection;
      if (connection === undefined || !isWaiting()) continue;
      try {
        (await this.#connect(CLOSED_PORT, PROMPT_MS)).close();
      } catch (error) {
        if (!(error instanceof Deno.errors.ConnectionRefused) && isWaiting()) connection[Symbol.dispose]();
      }
    }
  }

  async #run(): Promise<void> {
    for (; !this.#ended; await sleep(PAUSE_MS)) await this.#talk().catch(() => this.#connection = undefined);
  }

  /** Throws when the service stops serving this connection. */
  async #talk(): Promise<void> {
    const { port, request, served, refused } = this.protocol;
    using connection = await this.#connect(port, CONNECT_MS);
    // If the address moves while an answer is pending, its new owner resets the connection.
    connection.setKeepAlive(true);
    this.#connection = connection;
    for (let count = 0; !this.#ended; count++) {
      if (!served.test(await ask(connection, request(count), [served, refused], PATIENCE_MS))) {
        throw new Error("refused");
      }
      this.servedMs.push(nowMs());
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
