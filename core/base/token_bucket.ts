/** A rate limit (token bucket): an average number per second, and a largest number at once. */
export class TokenBucket {
  #left: number;
  #latestMs = -Infinity;

  constructor(private readonly perSecond: number, private readonly atOnce: number) {
    this.#left = atOnce;
  }

  /** Takes one, and returns false when none is left. `nowMs` must never go back. */
  take(nowMs: number): boolean {
    this.#left = Math.min(this.atOnce, this.#left + (nowMs - this.#latestMs) / 1_000 * this.perSecond);
    this.#latestMs = nowMs;
    if (this.#left < 1) return false;
    this.#left -= 1;
    return true;
  }
}
