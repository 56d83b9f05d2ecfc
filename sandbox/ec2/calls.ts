/**
 * The log of the calls that the sandbox has received, for inspection and for tests that count calls.
 *
 * @module
 */

/** One call. */
export interface Call {
  /** The time of its arrival in milliseconds of the sandbox's clock. */
  at: number;
  /** The server whose listener received it. */
  server: string;
  action: string;
  params: Record<string, string>;
  /**
   * `ok`, an error code of EC2, or the effect of a fault: `hung` (no effect), `lost` (took effect, no answer), `late`
   * (takes effect later, no answer).
   */
  outcome: string;
  /** The time until it was answered or abandoned, in milliseconds. */
  latencyMs: number;
}

/** The latest calls; older ones are dropped. */
export class CallLog {
  readonly #calls: Call[] = [];

  constructor(private readonly limit = 2_000) {}

  /** Adds a call. */
  add(call: Call): void {
    this.#calls.push(call);
    if (this.#calls.length > this.limit) this.#calls.shift();
  }

  /** Returns the calls of a server, of an action, or all, the oldest first. */
  list(where: { server?: string; action?: string } = {}): Call[] {
    return this.#calls.filter((call) =>
      (where.server === undefined || call.server === where.server) &&
      (where.action === undefined || call.action === where.action)
    );
  }

  /** Clears the list. */
  clear(): void {
    this.#calls.length = 0;
  }
}
