/** A rate limiter with an average rate per second and a burst size. */
export class TokenBucket {
  #left: number;
  #latestMs = -Infinity;

  constructor(private readonly perSecond: number, private readonly atOnce: number) {
    this.#left = atOnce;
  }

  /** Takes a token. Returns false if none is left. `nowMs` must be monotonic. */
  take(nowMs: number): boolean {
    this.#left = Math.min(this.atOnce, this.#left + (nowMs - this.#latestMs) / 1_000 * this.perSecond);
    this.#latestMs = nowMs;
    if (this.#left < 1) return false;
    this.#left -= 1;
    return true;
  }
}
