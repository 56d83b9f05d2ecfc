/**
 * The long-lived connections of an application. Of every ten, one keeps sending during an event, two hold a
 * transaction open (if the protocol has any), and the rest are idle. They wait for as long as TCP does.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { ask } from "../../kit/ask.ts";
import { happensWithin, sleep } from "../../kit/wait.ts";
import { LONG_TIMEOUT_MS } from "./client.ts";
import type { Protocol } from "./protocols.ts";

export const SESSIONS = 50;
const SEND_EVERY_MS = 1_000;
const OPEN_MS = 60_000;

/** The requests of the sessions. */
export interface Workload {
  protocol: Protocol;
  /** Returns the first request of a session, which warms the service up. */
  open(index: number): Uint8Array;
  transaction?: { begin: Uint8Array; commit: Uint8Array };
}

/** The sessions. Those that survive an event are used for the next one. */
export class Sessions implements Disposable {
  readonly #open = new Map<number, Deno.Conn>();
  #running: Promise<void>[] = [];
  #ending = Promise.withResolvers<false>();

  constructor(private readonly address: string, private readonly workload: Workload) {}

  /** Opens the missing connections, begins the transactions, and starts to send. Throws unless all are served. */
  async begin(): Promise<void> {
    const { protocol: { port, request }, open, transaction } = this.workload;
    this.#ending = Promise.withResolvers();
    this.#running = [];
    for (let index = 0; index < SESSIONS; index++) {
      if (!this.#open.has(index)) {
        this.#open.set(
          index,
          await connectTcp(this.address, port, AbortSignal.timeout(OPEN_MS)),
        );
        await this.#ask(index, open(index), OPEN_MS);
      }
      const held = index % 5 === 1 ? transaction : undefined;
      if (held) await this.#ask(index, held.begin, OPEN_MS);
      this.#running.push(this.#hold(index, held?.commit ?? request(1)).catch(() => this.#close(index)));
    }
  }

  /** Sends one more request on each connection, or commits. Returns how many have failed, or don't answer in time. */
  async end(withinMs: number): Promise<number> {
    this.#ending.resolve(false);
    const pending = new Set(this.#running.keys());
    const all = Promise.all(this.#running.map((session, index) => session.then(() => pending.delete(index))));
    await happensWithin(withinMs, () => pending.size === 0);
    for (const index of pending) this.#close(index);
    await all;
    return SESSIONS - this.#open.size;
  }

  [Symbol.dispose](): void {
    this.#ending.resolve(false);
    for (const index of this.#open.keys()) this.#close(index);
  }

  async #hold(index: number, request: Uint8Array): Promise<void> {
    const ending = this.#ending.promise;
    while (index % 10 === 0 && await Promise.race([ending, sleep(SEND_EVERY_MS).then(() => true)])) {
      await this.#ask(index, request, LONG_TIMEOUT_MS);
    }
    await ending;
    await this.#ask(index, request, LONG_TIMEOUT_MS);
  }

  async #ask(index: number, request: Uint8Array, withinMs: number): Promise<void> {
    const { served, refused } = this.workload.protocol;
    const connection = this.#open.get(index);
    if (connection === undefined) throw new Error(`session ${index} is closed`);
    const answer = await ask(connection, request, [served, refused], withinMs);
    if (!served.test(answer)) throw new Error(`session ${index} was refused: ${JSON.stringify(answer)}`);
  }

  #close(index: number): void {
    this.#open.get(index)?.[Symbol.dispose]();
    this.#open.delete(index);
  }
}
