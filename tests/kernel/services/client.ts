/**
 * A client of the address that moves. It keeps its connection while the answers are prompt, because a new one makes
 * most services fork, which is slow in a guest.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { nowMs, sleep } from "../../lab/commands.ts";
import type { Protocol } from "./protocols.ts";

/** The pause between two requests, in milliseconds. */
const PAUSE_MS = 100;
/** The patience for a new connection or a later answer: the address may have moved. In milliseconds. */
const PROMPT_MS = 300;

/** The client. */
export class Client implements AsyncDisposable {
  /** The times of all good answers, by {@linkcode nowMs}. */
  readonly #servedMs: number[] = [];
  readonly #running: Promise<void>;
  #ended = false;

  constructor(private readonly address: string, private readonly protocol: Protocol) {
    this.#running = this.#run();
  }

  /** Returns whether a good answer has come after `ms`. */
  servedSince(ms: number): boolean {
    return (this.#servedMs.at(-1) ?? 0) > ms;
  }

  /** Returns the longest time without a good answer that has ended after `fromMs`, or lasts. In milliseconds. */
  outageMs(fromMs: number): number {
    const first = Math.max(0, this.#servedMs.findLastIndex((ms) => ms <= fromMs));
    const times = [...this.#servedMs.slice(first), nowMs()];
    return Math.max(0, ...times.slice(1).map((ms, index) => ms - times[index]!));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#ended) await this.#talk().catch(() => sleep(PAUSE_MS / 2));
  }

  /** Throws when the service stops serving this connection. */
  async #talk(): Promise<void> {
    const { port, firstMs, request, served, refused } = this.protocol;
    using connection = await Deno.connect({ hostname: this.address, port, signal: AbortSignal.timeout(PROMPT_MS) });
    for (let count = 0; !this.#ended; count++) {
      const answer = await ask(connection, request(count), [served, refused], count === 0 ? firstMs : PROMPT_MS);
      if (!served.test(answer)) throw new Error("refused");
      this.#servedMs.push(nowMs());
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
  const deadline = setTimeout(() => connection.close(), withinMs);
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
