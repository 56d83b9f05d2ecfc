/**
 * Says what a command waits for, if that takes more than a second.
 *
 * @module
 */
import { printMessage } from "./command.ts";

/** A wait of at most this time is not reported, in milliseconds. */
export const QUIET_MS = 1_000;

/** The patience of one command. It names each thing once, on standard error. */
export class Waiting {
  readonly #told = new Set<string>();

  /** `quiet`: programs read the output, or it is drawn on a screen, so it says nothing. */
  constructor(private readonly quiet: boolean, private readonly say: (text: string) => void = printMessage) {}

  /**
   * Does `work`. If it takes longer, says that the command waits for `what`, such as `all servers to check the file`.
   */
  async for<Result>(what: string, work: () => Promise<Result>): Promise<Result> {
    if (this.quiet || this.#told.has(what)) return await work();
    const timer = setTimeout(() => this.tell(what), QUIET_MS);
    try {
      return await work();
    } finally {
      clearTimeout(timer);
    }
  }

  /** Says at once that the command waits for `what`. */
  tell(what: string): void {
    if (this.quiet || this.#told.has(what)) return;
    this.#told.add(what);
    this.say(`Waiting for ${what} ...`);
  }
}
