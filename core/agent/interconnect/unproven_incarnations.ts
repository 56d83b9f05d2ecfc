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
const PLACES = 4;
/** The length of a turn. One packet in it is enough for an incarnation that receives what is sent to it. */
const TURN_MS = 5_000;
/** The number of one server's incarnations that are tracked. */
const MAX_LIVES = 64;
/** An incarnation that was silent for this long is forgotten. */
const SILENT_MS = 10_000;
/** The length of a round. Each incarnation that is tracked from its first half on gets a turn in it. */
const ROUND_MS: number = 2 * (MAX_LIVES / PLACES) * TURN_MS;
/** The rate limit of an unproven incarnation. It allows for the fastest heartbeat, its retransmissions, and beacons. */
export const UNPROVEN = { perSecond: 25, atOnce: 50 } as const;

interface Place {
  /**
   * The rate limit belongs to the slot and not to the incarnation, so that changing turns admit no additional packets.
   */
  allowance: TokenBucket;
  life: string | undefined;
  endsMs: number;
}

interface Trial {
  latestMs: number;
  inTurn: boolean;
}

/** The unproven incarnations of one server. */
export class Trials {
  readonly #places: Place[] = Array.from({ length: PLACES }, () => ({
    allowance: new TokenBucket(UNPROVEN.perSecond, UNPROVEN.atOnce),
    life: undefined,
    endsMs: 0,
  }));
  /** The incarnations in the order of their turns. */
  readonly #lives = new Map<string, Trial>();
  #secret = 0;
  #roundEndsMs = -Infinity;

  /** @param random Returns a whole number from 0 below its argument; for tests. */
  constructor(private readonly random: (below: number) => number = randomInt) {}

  /** The number of incarnations that are tracked. */
  get size(): number {
    return this.#lives.size;
  }

  /** Returns true if an authenticated packet of `incarnation` may be admitted. `nowMs` never goes back. */
  takeTurn(life: string, nowMs: number): boolean {
    const trial = this.#lives.get(life) ?? this.#enter(life, nowMs);
    if (trial === undefined) return false;
    trial.latestMs = nowMs;
    this.#turn(nowMs);
    return trial.inTurn && this.#places.find((place) => place.life === life)!.allowance.take(nowMs);
  }

  /** Forgets all incarnations because one is proven. The others start over. */
  clear(): void {
    this.#lives.clear();
    for (const place of this.#places) place.life = undefined;
  }

  #enter(life: string, nowMs: number): Trial | undefined {
    if (this.#lives.size >= MAX_LIVES) this.#forgetSilent(nowMs);
    if (this.#lives.size >= MAX_LIVES && !this.#replaces(life, nowMs)) return undefined;
    const trial = { latestMs: nowMs, inTurn: false };
    this.#lives.set(life, trial);
    return trial;
  }

  #forgetSilent(nowMs: number): void {
    for (const [life, { latestMs }] of this.#lives) {
      if (nowMs - latestMs <= SILENT_MS) continue;
      this.#lives.delete(life);
      for (const place of this.#places) if (place.life === life) place.life = undefined;
    }
  }

  /**
   * Evicts a waiting incarnation if the secret number ranks `incarnation` better. The rank depends only on the ID, so
   * sending more packets does not help.
   */
  #replaces(life: string, nowMs: number): boolean {
    if (nowMs >= this.#roundEndsMs) {
      this.#secret = this.random(2 ** 32);
      this.#roundEndsMs = nowMs + ROUND_MS;
    }
    let worst: string | undefined;
    let most = this.#rank(life);
    for (const [other, { inTurn }] of this.#lives) {
      const rank = this.#rank(other);
      if (inTurn || rank <= most) continue;
      worst = other;
      most = rank;
    }
    return worst !== undefined && this.#lives.delete(worst);
  }

  /** Returns the rank of an incarnation; lower is better. Its ID is random bytes, one per character. */
  #rank(life: string): number {
    let number = 0;
    for (let at = 0; at < 4; at++) number = number << 8 | life.charCodeAt(at);
    return (number ^ this.#secret) >>> 0;
  }

  /**
   * Gives the free slots, and those whose turn is over, to the incarnations that have waited longest. If none is
   * waiting, the current ones continue.
   */
  #turn(nowMs: number): void {
    const ended = this.#places.filter((place) => place.life === undefined || nowMs >= place.endsMs);
    if (ended.length === 0) return;
    this.#forgetSilent(nowMs);
    // The slot whose allowance has had the longest time to recover comes first.
    ended.sort((a, b) => Number(a.life !== undefined) - Number(b.life !== undefined) || a.endsMs - b.endsMs);
    const waiting = [...this.#lives].filter(([, { inTurn }]) => !inTurn).slice(0, ended.length);
    for (const [at, [life, trial]] of waiting.entries()) {
      const place = ended[at]!;
      const former = place.life === undefined ? undefined : this.#lives.get(place.life);
      if (former !== undefined) {
        this.#lives.delete(place.life!);
        this.#lives.set(place.life!, former);
        former.inTurn = false;
      }
      Object.assign(place, { life, endsMs: nowMs + TURN_MS });
      trial.inTurn = true;
    }
  }
}
