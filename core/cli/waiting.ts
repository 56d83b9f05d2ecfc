/**
 * Prints "Waiting for ..." when a step of a command takes more than a second.
 *
 * @module
 */
import { printMessage } from "./command.ts";

/** A wait of at most this time is not reported, in milliseconds. */
export const QUIET_MS = 1_000;

/** Reports the slow steps of one command on standard error, each only once. */
export class WaitReporter {
  readonly #reported = new Set<string>();

  /** `quiet` suppresses all messages, for output that programs read or that is drawn on a screen. */
  constructor(private readonly quiet: boolean, private readonly print: (text: string) => void = printMessage) {}

  /**
   * Runs `work`. If it is slow, reports that the command is waiting for `what`, such as `all servers to check the
   * file`.
   */
  async for<Result>(what: string, work: () => Promise<Result>): Promise<Result> {
    if (this.quiet || this.#reported.has(what)) return await work();
    const timer = setTimeout(() => this.report(what), QUIET_MS);
    try {
      return await work();
    } finally {
      clearTimeout(timer);
    }
  }

  /** Reports immediately that the command is waiting for `what`. */
  report(what: string): void {
    if (this.quiet || this.#reported.has(what)) return;
    this.#reported.add(what);
    this.print(`Waiting for ${what} ...`);
  }
}
