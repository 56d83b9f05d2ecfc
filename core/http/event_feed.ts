/**
 * Streams journal entries as server-sent events. A client that reconnects sends the id of its latest event, and gets
 * what it has missed.
 *
 * The thread that sends events also renews the leases. So entries are batched briefly, clients at the same position
 * share the encoded bytes, and the feed yields to the event loop between batches of clients. A slow client has no
 * queue: it gets the new entries once it has read the earlier ones.
 *
 * @module
 */
import { setImmediate } from "node:timers";
import type { Journal, JournalLine } from "../agent/journal.ts";
import { every, later } from "../base/callbacks.ts";

/** The number of entries that are kept for clients. */
const KEPT = 1_000;
/** How long new entries are collected before they are sent. */
const COLLECT_MS = 100;
/** The number of clients that are served before yielding to the event loop. */
const AT_ONCE = 50;
/** The interval between keep-alive comments. Proxies close a connection that is idle for longer. */
const ALIVE_MS = 15_000;

const ALIVE = new TextEncoder().encode(":\n\n");
/** Tells clients to reconnect two seconds after losing the connection. */
const OPENING = new TextEncoder().encode("retry: 2000\n\n");
/** Tells a client that entries are missing: it was disconnected for too long, or the agent has restarted. */
const GAP = "event: gap\ndata: {}\n\n";

interface Client {
  controller: ReadableStreamDefaultController<Uint8Array>;
  /** The number of the latest entry that it has received; -1 if it has missed entries that are not available. */
  latest: number;
  /** True when it has read everything that was sent to it. */
  waits: boolean;
}

/** The events of one agent. */
export class EventFeed {
  /** Distinguishes this run's event ids from those of other runs of the agent. */
  readonly #run = crypto.randomUUID().slice(0, 8);
  /** The latest entries; the last one has the number `#count`. */
  readonly #kept: string[] = [];
  #count = 0;
  readonly #clients = new Set<Client>();
  /** The number of calls to `endAll`. */
  #ends = 0;
  #alive: ReturnType<typeof setInterval> | undefined;
  #collecting: ReturnType<typeof setTimeout> | undefined;
  /** The cached result of `#encodeAfter`, which most clients share. */
  #shared = { latest: 0, count: 0, bytes: new Uint8Array() };

  constructor(journal: Pick<Journal, "recent" | "onLine">) {
    journal.recent().forEach((line) => this.#keep(line));
    journal.onLine((line) => {
      this.#keep(line);
      if (this.#collecting !== undefined || this.#clients.size === 0) return;
      this.#collecting = later("new events", COLLECT_MS, () => {
        this.#collecting = undefined;
        void this.#toAll((client) => this.#send(client));
      });
    });
  }

  /**
   * Returns the event stream for a new client. It lasts until the client cancels it or `endAll` is called. `latestId`
   * is the id of the client's latest event; without one it gets only new entries.
   */
  open(latestId?: string): ReadableStream<Uint8Array> {
    const latest = latestId === undefined ? this.#count : this.#numberOf(latestId);
    const ends = this.#ends;
    let client: Client | undefined;
    return new ReadableStream<Uint8Array>({
      pull: (controller) => {
        if (client) {
          client.waits = true;
          if (this.#collecting === undefined) this.#send(client);
          return;
        }
        if (ends !== this.#ends) return controller.close();
        // The response to a HEAD request is never read, so a client is registered only on its first read.
        client = { controller, latest, waits: false };
        this.#clients.add(client);
        this.#alive ??= every(
          "the signs of life for event clients",
          ALIVE_MS,
          () => void this.#toAll((client) => give(client, ALIVE)),
        );
        controller.enqueue(OPENING);
      },
      cancel: () => {
        if (client) this.#clients.delete(client);
        if (this.#clients.size === 0) this.#rest();
      },
    }, { highWaterMark: 0 });
  }

  /** Closes all streams. Clients reconnect with the id of their latest event, and their right is checked again. */
  endAll(): void {
    this.#ends += 1;
    for (const { controller } of this.#clients) controller.close();
    // A closed stream can't be cancelled any more.
    this.#clients.clear();
    this.#rest();
  }

  /** Stops the timers, which are needed only while there are clients. */
  #rest(): void {
    clearInterval(this.#alive);
    clearTimeout(this.#collecting);
    this.#alive = this.#collecting = undefined;
  }

  #keep(line: JournalLine): void {
    this.#count += 1;
    this.#kept.push(`id: ${this.#run}.${this.#count}\ndata: ${JSON.stringify(line)}\n\n`);
    if (this.#kept.length > KEPT) this.#kept.shift();
  }

  #numberOf(id: string): number {
    const [, run, number] = /^(\w+)\.(\d{1,15})$/.exec(id) ?? [];
    return run === this.#run && Number(number) <= this.#count ? Number(number) : -1;
  }

  /** Sends a client the entries that it lacks, unless it is still reading. */
  #send(client: Client): void {
    if (client.latest === this.#count || !client.waits) return;
    give(client, this.#after(client.latest));
    client.latest = this.#count;
  }

  #after(latest: number): Uint8Array {
    if (this.#shared.latest === latest && this.#shared.count === this.#count) return this.#shared.bytes;
    const missing = this.#count - latest;
    const whole = latest >= 0 && missing <= this.#kept.length;
    const text = whole ? this.#kept.slice(-missing).join("") : GAP + this.#kept.join("");
    this.#shared = { latest, count: this.#count, bytes: new TextEncoder().encode(text) };
    return this.#shared.bytes;
  }

  async #toAll(send: (client: Client) => void): Promise<void> {
    let count = 0;
    for (const client of this.#clients) {
      send(client);
      if (++count % AT_ONCE === 0) await new Promise<void>((resolve) => void setImmediate(resolve));
    }
  }
}

function give(client: Client, bytes: Uint8Array): void {
  if (!client.waits) return;
  client.waits = false;
  client.controller.enqueue(bytes);
}
