/** A rate limiter with an average rate per second and a burst size. */
export class TokenBucket {
  #tokens: number;
  #latestMs = -Infinity;

  constructor(private readonly perSecond: number, private readonly burst: number) {
    this.#tokens = burst;
  }

  /** Takes a token. Returns false if none is left. `nowMs` must be monotonic. */
  take(nowMs: number): boolean {
    this.#tokens = Math.min(this.burst, this.#tokens + (nowMs - this.#latestMs) / 1_000 * this.perSecond);
    this.#latestMs = nowMs;
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}
