/**
 * Gives turns to the lives that say they are the present one of a server, and have yet to prove it. Only a few may try
 * at once, because what they send reaches the engine. And each must have its turn, because one of them may be a server
 * that has just started while somebody replays packets of its earlier lives. So they take turns, in the order in which
 * they came or had their latest turn. The number of packets that a life sends changes nothing in that.
 *
 * With at most `MAX_LIVES` lives a new one has its turn within `floor(others / PLACES) * TURN_MS`. With more, a secret
 * number chooses those that are remembered, and it changes every `ROUND_MS`: nobody can keep a certain life out for
 * longer than luck does.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import { TokenBucket } from "../../base/token_bucket.ts";

/** The number of lives of one server that may try at once. */
const PLACES = 4;
/** The length of a turn. One packet in it is enough for a life that hears what is sent to it. */
const TURN_MS = 5_000;
/** The number of lives of one server that are remembered. */
const MAX_LIVES = 64;
/** A life that was silent for this long is forgotten. */
const SILENT_MS = 10_000;
/** The length of a round. Each life that is remembered from its first half on has its turn in it. */
const ROUND_MS: number = 2 * (MAX_LIVES / PLACES) * TURN_MS;
/**
 * The packets per second that a life may send before it has proved itself: the fastest heartbeat, copies of it, and
 * signs of life.
 */
export const UNPROVEN = { perSecond: 25, atOnce: 50 } as const;

interface Place {
  /**
   * The allowance belongs to the place and not to the life, so that turns that change let in no more packets than turns
   * that don't.
   */
  allowance: TokenBucket;
  life: string | undefined;
  endsMs: number;
}

interface Trial {
  latestMs: number;
  inTurn: boolean;
}

/** The trials of one server's lives. */
export class Trials {
  readonly #places: Place[] = Array.from({ length: PLACES }, () => ({
    allowance: new TokenBucket(UNPROVEN.perSecond, UNPROVEN.atOnce),
    life: undefined,
    endsMs: 0,
  }));
  /** The lives in the order of their turns. */
  readonly #lives = new Map<string, Trial>();
  #secret = 0;
  #roundEndsMs = -Infinity;

  /** @param random Returns a whole number from 0 below its argument; for tests. */
  constructor(private readonly random: (below: number) => number = randomInt) {}

  /** The number of lives that are remembered. */
  get size(): number {
    return this.#lives.size;
  }

  /** Returns true if a packet of `life`, which holds the key, may be let in. `nowMs` never goes back. */
  takeTurn(life: string, nowMs: number): boolean {
    const trial = this.#lives.get(life) ?? this.#enter(life, nowMs);
    if (trial === undefined) return false;
    trial.latestMs = nowMs;
    this.#turn(nowMs);
    return trial.inTurn && this.#places.find((place) => place.life === life)!.allowance.take(nowMs);
  }

  /** Forgets all lives because one has proved itself. The others begin anew. */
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
   * Makes room for `life` if the secret number prefers it to one that waits. The choice depends on the life alone, so
   * sending more is of no use.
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

  /** Returns the rank of a life. Lives are random bytes, one a character. */
  #rank(life: string): number {
    let number = 0;
    for (let at = 0; at < 4; at++) number = number << 8 | life.charCodeAt(at);
    return (number ^ this.#secret) >>> 0;
  }

  /**
   * Gives the free places, and those whose turns are over, to the lives that have waited longest. If none waits, the
   * present ones go on.
   */
  #turn(nowMs: number): void {
    const ended = this.#places.filter((place) => place.life === undefined || nowMs >= place.endsMs);
    if (ended.length === 0) return;
    this.#forgetSilent(nowMs);
    // The place whose allowance has had the longest time to recover comes first.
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
