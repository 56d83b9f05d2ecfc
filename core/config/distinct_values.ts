/**
 * Checks that no two servers are configured with the same value for something that each server needs its own of, such
 * as a network interface, across all sections of `cluster.yaml`.
 *
 * @module
 */
import { FAULT_CODES } from "../base/fault.ts";
import type { Place, Problems } from "./problem.ts";

/** Records which server each such value belongs to. */
export class DistinctValues {
  readonly #owners = new Map<string, { server: string; place: Place }>();

  constructor(private readonly problems: Problems) {}

  /**
   * Registers `value` as belonging to `server`, and reports a problem if it already belongs to another server. `what`
   * is the kind of value, and `shown` is the value formatted for messages.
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
