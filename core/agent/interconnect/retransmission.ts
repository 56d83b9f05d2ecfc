/**
 * Sends the latest heartbeat to a server again, within the interval, while that server does not acknowledge what it is
 * sent. A network that loses packets, or a flood that fills the other's socket, then costs copies instead of leases.
 * The door turns away a copy that is not needed for the price of a look at its number.
 *
 * @module
 */

/** The number of copies of one heartbeat within its interval, itself among them. */
export const COPIES = 4;
/** A healthy peer acknowledges a heartbeat within an interval plus the round trip. In intervals. */
const LATE = 1.5;
/** A server that was silent for this long gets no copies: it is gone, and not in a flood. In intervals. */
const GONE = 20;

interface Sent {
  packet: Uint8Array;
  sentMs: number;
  copies: number;
}

/** The last heartbeat that was sent to each server, and the last one that it has acknowledged. */
export class Repeats {
  readonly #sent = new Map<string, Sent>();
  readonly #heard = new Map<string, { acknowledgedMs: number; atMs: number }>();

  constructor(private readonly intervalMs: number) {}

  /** Notes a heartbeat to `server`, sent at `sentMs` (on the clock of the heartbeats). */
  sent(server: string, packet: Uint8Array, sentMs: number): void {
    this.#sent.set(server, { packet, sentMs, copies: 1 });
  }

  /** Notes a heartbeat of `server` that has come at `nowMs` and acknowledges the one of `acknowledgedMs`. */
  heard(server: string, acknowledgedMs: number, nowMs: number): void {
    this.#heard.set(server, { acknowledgedMs, atMs: nowMs });
  }

  /** Returns how long after `nowMs` the next copy may be due, in milliseconds; Infinity if none may. */
  nextInMs(nowMs: number): number {
    let inMs = Infinity;
    for (const [server, sent] of this.#sent) inMs = Math.min(inMs, this.#dueMs(server, sent, nowMs) - nowMs);
    return Math.max(inMs, this.intervalMs / COPIES);
  }

  /** Returns the packets to send once more at `nowMs`. */
  due(nowMs: number): { server: string; packet: Uint8Array }[] {
    const due: { server: string; packet: Uint8Array }[] = [];
    for (const [server, sent] of this.#sent) {
      if (nowMs <= this.#dueMs(server, sent, nowMs)) continue;
      sent.copies += 1;
      due.push({ server, packet: sent.packet });
    }
    return due;
  }

  /** Returns the time after which `server` gets a copy unless it is heard before. */
  #dueMs(server: string, sent: Sent, nowMs: number): number {
    const heard = this.#heard.get(server);
    if (!heard || nowMs - heard.atMs > GONE * this.intervalMs || sent.copies >= COPIES) return Infinity;
    return sent.sentMs - heard.acknowledgedMs > LATE * this.intervalMs
      ? -Infinity
      : heard.atMs + LATE * this.intervalMs;
  }
}
