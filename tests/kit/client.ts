/**
 * The one way in which the labs run a client and measure its outages. A lab extends {@linkcode Client} by its protocol.
 *
 * @module
 */
import { nowMs } from "./commands.ts";
import { gaps, type Interval } from "./intervals.ts";
import { Loops } from "./loops.ts";

/** A good answer. */
export interface Timed {
  /** When it arrived, by {@linkcode nowMs}. */
  atMs: number;
}

/** A client that sends requests in its {@linkcode loops} until it is disposed of, and records each good answer. */
export abstract class Client<Answer extends Timed = Timed> implements AsyncDisposable {
  /** In the order of their arrival. */
  readonly answers: Answer[] = [];
  protected readonly loops: Loops = new Loops();

  /** @param longestWaitMs a longer wait between two answers is an outage */
  constructor(private readonly longestWaitMs = 0) {}

  /** When the answers arrived. */
  get servedMs(): number[] {
    return this.answers.map(({ atMs }) => atMs);
  }

  /** Returns whether an answer has arrived after `ms`. */
  servedSince(ms: number): boolean {
    return (this.answers.at(-1)?.atMs ?? -Infinity) > ms;
  }

  /** Returns the outages between two times, including one that has not ended. */
  outages(fromMs: number, toMs: number = nowMs()): Interval[] {
    return gaps(this.servedMs, fromMs, toMs, this.longestWaitMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.loops[Symbol.asyncDispose]();
  }
}
