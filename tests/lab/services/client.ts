/**
 * A client that measures when one address serves. It keeps its connection while it is served. Once the address is
 * unreachable it reconnects, so that TCP's back-off on the old connection does not count as downtime.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { ask } from "../../kit/ask.ts";
import { Client } from "../../kit/client.ts";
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

/** The client. It begins at once. */
export class TcpClient extends Client {
  #connection: Deno.Conn | undefined;

  constructor(private readonly address: string, private readonly protocol: Protocol, readonly pace: Pace) {
    super(pace.outageMs);
    this.loops.signal.addEventListener("abort", () => this.#connection?.[Symbol.dispose]());
    this.loops.repeat(pace.pauseMs, () => this.#exchange().catch(() => this.#connection = undefined));
    this.loops.repeat(pace.pauseMs, () => this.#closeIfUnreachable());
  }

  #connect(port: number, withinMs: number): Promise<Deno.TcpConn> {
    return connectTcp(this.address, port, AbortSignal.timeout(withinMs));
  }

  async #closeIfUnreachable(): Promise<void> {
    const isWaiting = () => !this.servedSince(nowMs() - PROMPT_MS);
    const connection = this.#connection;
    if (connection === undefined || !isWaiting()) return;
    try {
      (await this.#connect(CLOSED_PORT, PROMPT_MS)).close();
    } catch (error) {
      if (!(error instanceof Deno.errors.ConnectionRefused) && isWaiting()) connection[Symbol.dispose]();
    }
  }

  /** Throws when the service stops serving this connection. */
  async #exchange(): Promise<void> {
    const { port, request, served, refused } = this.protocol;
    using connection = await this.#connect(port, this.pace.connectMs);
    // If the address moves while an answer is pending, its new owner resets the connection.
    connection.setKeepAlive(true);
    this.#connection = connection;
    for (let count = 0; !this.loops.signal.aborted; count++) {
      if (!served.test(await ask(connection, request(count), [served, refused], this.pace.answerMs))) {
        throw new Error("refused");
      }
      this.answers.push({ atMs: nowMs() });
      await sleep(this.pace.pauseMs);
    }
  }
}
