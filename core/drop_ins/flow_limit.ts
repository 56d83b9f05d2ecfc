/** Limits an amount per period of time. */
export class Flow {
  #untilMs = 0;
  #sum = 0;

  constructor(private readonly limit: number, private readonly stretchMs: number) {}

  /** Returns false when the amount exceeds the limit of the current period. */
  take(amount: number): boolean {
    const nowMs = performance.now();
    if (nowMs >= this.#untilMs) {
      this.#untilMs = nowMs + this.stretchMs;
      this.#sum = 0;
    }
    this.#sum += amount;
    return this.#sum <= this.limit;
  }
}
