/**
 * Measures how far the clocks of other servers are ahead of this one. A heartbeat carries the time at which it was
 * sent, and the time of the latest heartbeat of this server that its sender had then. So the sender's clock showed its
 * time at some moment between that heartbeat and the arrival of this one. The narrowest limits count.
 *
 * @module
 */
import type { Heartbeat } from "../../cluster/protocol/message.ts";

/** The difference of another clock from ours. */
export interface PeerClock {
  incarnation: string;
  /** How far it is ahead, in milliseconds. */
  aheadMs: number;
  /** The largest possible error, in milliseconds. */
  errorMs: number;
}

/** The limits of a difference, and when they were last brought up to date. */
interface Range {
  incarnation: string;
  sinceMs: number;
  atMs: number;
  lowMs: number;
  highMs: number;
  /** The difference that was told last, and when. */
  told?: { aheadMs: number; ms: number };
}

/** By so much per millisecond two clocks may drift apart, so old limits get wider. Quartzes do less. */
const DRIFT = 0.000_1;
/** The first difference of an incarnation is told after this time, and others after this pause. In milliseconds. */
const FIRST_MS = 2_000;
const PAUSE_MS = 10_000;
/** A difference is told again when it has changed by this much, in milliseconds. */
const CHANGE_MS = 5;

/** Measures the clocks of all other servers. */
export class PeerClocks {
  readonly #ranges = new Map<string, Range>();

  constructor(private readonly onClock: (peer: string, clock: PeerClock) => void) {}

  /** Takes a heartbeat that arrived at `nowMs`. `me` is this server. */
  heard(
    { from, incarnation, sentMs, acks }: Pick<Heartbeat, "from" | "incarnation" | "sentMs" | "acks">,
    me: { server: string; incarnation: string },
    nowMs: number,
  ): void {
    const ack = acks[me.server];
    if (ack?.incarnation !== me.incarnation) return;
    let range = this.#ranges.get(from);
    if (range?.incarnation !== incarnation) {
      range = { incarnation, sinceMs: nowMs, atMs: nowMs, lowMs: -Infinity, highMs: Infinity };
      this.#ranges.set(from, range);
    }
    const driftMs = DRIFT * (nowMs - range.atMs);
    range.atMs = nowMs;
    // The heartbeat arrived after it was sent, and was sent after ours had arrived.
    range.lowMs = Math.max(range.lowMs - driftMs, sentMs - nowMs);
    range.highMs = Math.min(range.highMs + driftMs, sentMs - ack.sentMs);
    const { told, sinceMs, highMs, lowMs: aheadMs } = range;
    const due = told === undefined
      ? nowMs - sinceMs >= FIRST_MS
      : nowMs - told.ms >= PAUSE_MS && Math.abs(told.aheadMs - aheadMs) >= CHANGE_MS;
    if (!due) return;
    range.told = { aheadMs, ms: nowMs };
    // The lower limit is near the truth: a packet needs less time than the answer to it, which waits for a heartbeat.
    this.onClock(from, { incarnation, aheadMs, errorMs: Math.max(0, highMs - aheadMs) });
  }
}
