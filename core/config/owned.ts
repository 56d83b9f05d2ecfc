/**
 * Things that each server has for itself, such as its network interface, wherever the file names them.
 *
 * @module
 */
import { FAULT_CODES } from "../base/fault.ts";
import type { Place, Problems } from "./problem.ts";

/** The owners of these things. */
export class Owned {
  readonly #owners = new Map<string, { server: string; place: Place }>();

  constructor(private readonly problems: Problems) {}

  /**
   * Registers that `server` has the thing. Reports when another server already has it. `shown` is the value for people.
   */
  claim(what: string, value: unknown, shown: string, server: string, place: Place): void {
    const key = JSON.stringify([what, value]);
    const owner = this.#owners.get(key);
    if (owner === undefined) this.#owners.set(key, { server, place });
    else if (owner.server !== server) {
      this.problems.add(
        place,
        `${shown} is set for ${server}, but it is already the ${what} of ${owner.server} (line ${owner.place.line}: ` +
          `${owner.place.keyPath}); each server needs its own`,
        FAULT_CODES.fileName,
      );
    }
  }
}
