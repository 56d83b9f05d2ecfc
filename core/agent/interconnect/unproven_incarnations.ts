/**
 * Rate-limits the packets of *unproven* incarnations. An incarnation is one run of a server's agent. It is unproven
 * until it acknowledges a packet that was just sent to it, which a replay can't do (`packet_filter.ts`).
 *
 * Only a few unproven incarnations of a server are admitted at once, because their packets reach the engine. Yet each
 * must get a turn, because one of them may be a server that has just started while an attacker replays packets of its
 * earlier incarnations. So they take turns in a few slots, in the order in which they appeared or last had a turn.
 * Sending more packets does not change that order.
 *
 * With at most `MAX_INCARNATIONS`, a new one gets its turn within `floor(others / SLOTS) * TURN_MS`. With more, a
 * secret random number selects those that are tracked, and it changes every `ROUND_MS`. So an attacker can keep a
 * particular incarnation out only by chance.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import { TokenBucket } from "../../base/token_bucket.ts";

/** The number of one server's incarnations that are admitted at once. */
const SLOTS = 4;
/** The length of a turn. One packet in it is enough for an incarnation that receives what is sent to it. */
const TURN_MS = 5_000;
/** The number of one server's incarnations that are tracked. */
const MAX_INCARNATIONS = 64;
/** An incarnation that was silent for this long is forgotten. */
const FORGET_AFTER_MS = 10_000;
/** The length of a round. Each incarnation that is tracked from its first half on gets a turn in it. */
const ROUND_MS: number = 2 * (MAX_INCARNATIONS / SLOTS) * TURN_MS;
/** The rate limit of an unproven incarnation. It allows for the fastest heartbeat, its retransmissions, and beacons. */
export const UNPROVEN_RATE = { perSecond: 25, atOnce: 50 } as const;

interface Slot {
  /**
   * The rate limit belongs to the slot and not to the incarnation, so that changing turns admit no additional packets.
   */
  allowance: TokenBucket;
  incarnation: string | undefined;
  endsMs: number;
}

interface Candidate {
  latestMs: number;
  inTurn: boolean;
}

/** The unproven incarnations of one server. */
export class UnprovenIncarnations {
  readonly #slots: Slot[] = Array.from({ length: SLOTS }, () => ({
    allowance: new TokenBucket(UNPROVEN_RATE.perSecond, UNPROVEN_RATE.atOnce),
    incarnation: undefined,
    endsMs: 0,
  }));
  /** The incarnations in the order of their turns. */
  readonly #candidates = new Map<string, Candidate>();
  #secret = 0;
  #roundEndsMs = -Infinity;

  /** @param random Returns a whole number from 0 below its argument; for tests. */
  constructor(private readonly random: (below: number) => number = randomInt) {}

  /** The number of incarnations that are tracked. */
  get size(): number {
    return this.#candidates.size;
  }

  /** Returns true if an authenticated packet of `incarnation` may be admitted. `nowMs` never goes back. */
  takeTurn(incarnation: string, nowMs: number): boolean {
    const candidate = this.#candidates.get(incarnation) ?? this.#enter(incarnation, nowMs);
    if (candidate === undefined) return false;
    candidate.latestMs = nowMs;
    this.#rotate(nowMs);
    return candidate.inTurn && this.#slots.find((slot) => slot.incarnation === incarnation)!.allowance.take(nowMs);
  }

  /** Forgets all incarnations because one is proven. The others start over. */
  clear(): void {
    this.#candidates.clear();
    for (const slot of this.#slots) slot.incarnation = undefined;
  }

  #enter(incarnation: string, nowMs: number): Candidate | undefined {
    if (this.#candidates.size >= MAX_INCARNATIONS) this.#forgetSilent(nowMs);
    if (this.#candidates.size >= MAX_INCARNATIONS && !this.#evictFor(incarnation, nowMs)) return undefined;
    const candidate = { latestMs: nowMs, inTurn: false };
    this.#candidates.set(incarnation, candidate);
    return candidate;
  }

  #forgetSilent(nowMs: number): void {
    for (const [incarnation, { latestMs }] of this.#candidates) {
      if (nowMs - latestMs <= FORGET_AFTER_MS) continue;
      this.#candidates.delete(incarnation);
      for (const slot of this.#slots) if (slot.incarnation === incarnation) slot.incarnation = undefined;
    }
  }

  /**
   * Evicts a waiting incarnation if the secret number ranks `incarnation` better. The rank depends only on the ID, so
   * sending more packets does not help.
   */
  #evictFor(incarnation: string, nowMs: number): boolean {
    if (nowMs >= this.#roundEndsMs) {
      this.#secret = this.random(2 ** 32);
      this.#roundEndsMs = nowMs + ROUND_MS;
    }
    let worst: string | undefined;
    let most = this.#rank(incarnation);
    for (const [other, { inTurn }] of this.#candidates) {
      const rank = this.#rank(other);
      if (inTurn || rank <= most) continue;
      worst = other;
      most = rank;
    }
    return worst !== undefined && this.#candidates.delete(worst);
  }

  /** Returns the rank of an incarnation; lower is better. Its ID is random bytes, one per character. */
  #rank(incarnation: string): number {
    let number = 0;
    for (let at = 0; at < 4; at++) number = number << 8 | incarnation.charCodeAt(at);
    return (number ^ this.#secret) >>> 0;
  }

  /**
   * Gives the free slots, and those whose turn is over, to the incarnations that have waited longest. If none is
   * waiting, the current ones continue.
   */
  #rotate(nowMs: number): void {
    const ended = this.#slots.filter((slot) => slot.incarnation === undefined || nowMs >= slot.endsMs);
    if (ended.length === 0) return;
    this.#forgetSilent(nowMs);
    // The slot whose allowance has had the longest time to recover comes first.
    ended.sort((a, b) =>
      Number(a.incarnation !== undefined) - Number(b.incarnation !== undefined) || a.endsMs - b.endsMs
    );
    const waiting = [...this.#candidates].filter(([, { inTurn }]) => !inTurn).slice(0, ended.length);
    for (const [at, [incarnation, candidate]] of waiting.entries()) {
      const slot = ended[at]!;
      const former = slot.incarnation === undefined ? undefined : this.#candidates.get(slot.incarnation);
      if (former !== undefined) {
        this.#candidates.delete(slot.incarnation!);
        this.#candidates.set(slot.incarnation!, former);
        former.inTurn = false;
      }
      Object.assign(slot, { incarnation, endsMs: nowMs + TURN_MS });
      candidate.inTurn = true;
    }
  }
}
