/**
 * A client that measures when one address serves. It keeps its connection while it is served. Once the address is
 * unreachable it reconnects, so that TCP's back-off on the old connection does not count as downtime.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { connectTcp } from "../../../core/base/connect.ts";
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import { PROMPT_MS } from "./measures.ts";
import type { Protocol } from "./protocols.ts";

/** Nothing listens here, so the kernel that has the address refuses at once, whatever the service does. */
const CLOSED_PORT = 9;
/** Longer than any event. */
export const LONG_TIMEOUT_MS = 600_000;

/** How closely a client follows the service. In milliseconds. */
export interface Pace {
  /** The interval between two requests. */
  pauseMs: number;
  /** The connection timeout. It is short, so that the back-off of TCP does not add to the downtime. */
  connectMs: number;
  /** The response timeout, after which the client reconnects. */
  answerMs: number;
  /** A longer wait between two answers is an outage. */
  outageMs: number;
}

/** For services at native speed. */
export const QUICK: Pace = { pauseMs: 20, connectMs: 50, answerMs: 250, outageMs: 150 };
/** It waits for a paused service. A new connection makes most services fork, which would keep a slow guest slow. */
export const SLOW: Pace = { pauseMs: 200, connectMs: 300, answerMs: LONG_TIMEOUT_MS, outageMs: PROMPT_MS };

/** The client. */
export class Client implements AsyncDisposable {
  /** The times of all good answers, by {@linkcode nowMs}. */
  readonly servedMs: number[] = [];
  readonly #running: Promise<unknown>;
  #connection: Deno.Conn | undefined;
  #ended = false;

  constructor(private readonly address: string, private readonly protocol: Protocol, readonly pace: Pace) {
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
    return connectTcp(this.address, port, AbortSignal.timeout(withinMs));
  }

  async #watchAddress(): Promise<void> {
    const isWaiting = () => !this.servedSince(nowMs() - PROMPT_MS);
    for (; !this.#ended; await sleep(this.pace.pauseMs)) {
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
    for (; !this.#ended; await sleep(this.pace.pauseMs)) {
      await this.#exchange().catch(() => this.#connection = undefined);
    }
  }

  /** Throws when the service stops serving this connection. */
  async #exchange(): Promise<void> {
    const { port, request, served, refused } = this.protocol;
    using connection = await this.#connect(port, this.pace.connectMs);
    // If the address moves while an answer is pending, its new owner resets the connection.
    connection.setKeepAlive(true);
    this.#connection = connection;
    for (let count = 0; !this.#ended; count++) {
      if (!served.test(await ask(connection, request(count), [served, refused], this.pace.answerMs))) {
        throw new Error("refused");
      }
      this.servedMs.push(nowMs());
      await sleep(this.pace.pauseMs);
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
