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
const MAX_KEPT_ENTRIES = 1_000;
/** How long new entries are collected before they are sent. */
const BATCH_DELAY_MS = 100;
/** The number of clients that are served before yielding to the event loop. */
const CLIENTS_PER_BATCH = 50;
/** The interval between keep-alive comments. Proxies close a connection that is idle for longer. */
const KEEP_ALIVE_INTERVAL_MS = 15_000;

const KEEP_ALIVE = new TextEncoder().encode(":\n\n");
/** Tells clients to reconnect two seconds after losing the connection. */
const OPENING = new TextEncoder().encode("retry: 2000\n\n");
/** Tells a client that entries are missing: it was disconnected for too long, or the agent has restarted. */
const GAP = "event: gap\ndata: {}\n\n";

interface Client {
  controller: ReadableStreamDefaultController<Uint8Array>;
  /** The number of the latest entry that it has received; -1 if it has missed entries that are not available. */
  latest: number;
  /** True when it has read everything that was sent to it. */
  isReady: boolean;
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
  #keepAliveTimer: ReturnType<typeof setInterval> | undefined;
  #batchTimer: ReturnType<typeof setTimeout> | undefined;
  /** The cached result of `#encodeAfter`, which most clients share. */
  #shared = { latest: 0, count: 0, bytes: new Uint8Array() };

  constructor(journal: Pick<Journal, "recent" | "onLine">) {
    journal.recent().forEach((line) => this.#keep(line));
    journal.onLine((line) => {
      this.#keep(line);
      if (this.#batchTimer !== undefined || this.#clients.size === 0) return;
      this.#batchTimer = later("new events", BATCH_DELAY_MS, () => {
        this.#batchTimer = undefined;
        void this.#forEachClient((client) => this.#send(client));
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
          client.isReady = true;
          if (this.#batchTimer === undefined) this.#send(client);
          return;
        }
        if (ends !== this.#ends) return controller.close();
        // The response to a HEAD request is never read, so a client is registered only on its first read.
        client = { controller, latest, isReady: false };
        this.#clients.add(client);
        this.#keepAliveTimer ??= every(
          "the signs of life for event clients",
          KEEP_ALIVE_INTERVAL_MS,
          () => void this.#forEachClient((client) => sendIfReady(client, KEEP_ALIVE)),
        );
        controller.enqueue(OPENING);
      },
      cancel: () => {
        if (client) this.#clients.delete(client);
        if (this.#clients.size === 0) this.#stopTimers();
      },
    }, { highWaterMark: 0 });
  }

  /** Closes all streams. Clients reconnect with the id of their latest event, and their right is checked again. */
  endAll(): void {
    this.#ends += 1;
    for (const { controller } of this.#clients) controller.close();
    // A closed stream can't be cancelled any more.
    this.#clients.clear();
    this.#stopTimers();
  }

  /** Stops the timers, which are needed only while there are clients. */
  #stopTimers(): void {
    clearInterval(this.#keepAliveTimer);
    clearTimeout(this.#batchTimer);
    this.#keepAliveTimer = this.#batchTimer = undefined;
  }

  #keep(line: JournalLine): void {
    this.#count += 1;
    this.#kept.push(`id: ${this.#run}.${this.#count}\ndata: ${JSON.stringify(line)}\n\n`);
    if (this.#kept.length > MAX_KEPT_ENTRIES) this.#kept.shift();
  }

  #numberOf(id: string): number {
    const [, run, number] = /^(\w+)\.(\d{1,15})$/.exec(id) ?? [];
    return run === this.#run && Number(number) <= this.#count ? Number(number) : -1;
  }

  /** Sends a client the entries that it lacks, unless it is still reading. */
  #send(client: Client): void {
    if (client.latest === this.#count || !client.isReady) return;
    sendIfReady(client, this.#encodeAfter(client.latest));
    client.latest = this.#count;
  }

  #encodeAfter(latest: number): Uint8Array {
    if (this.#shared.latest === latest && this.#shared.count === this.#count) return this.#shared.bytes;
    const missing = this.#count - latest;
    const whole = latest >= 0 && missing <= this.#kept.length;
    const text = whole ? this.#kept.slice(-missing).join("") : GAP + this.#kept.join("");
    this.#shared = { latest, count: this.#count, bytes: new TextEncoder().encode(text) };
    return this.#shared.bytes;
  }

  async #forEachClient(send: (client: Client) => void): Promise<void> {
    let count = 0;
    for (const client of this.#clients) {
      send(client);
      if (++count % CLIENTS_PER_BATCH === 0) await new Promise<void>((resolve) => void setImmediate(resolve));
    }
  }
}

function sendIfReady(client: Client, bytes: Uint8Array): void {
  if (!client.isReady) return;
  client.isReady = false;
  client.controller.enqueue(bytes);
}
