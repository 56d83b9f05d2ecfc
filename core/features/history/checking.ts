import { elapsed } from "../../base/pause.ts";
import type { HistoryRecord } from "./story/record.ts";
import { recordsIn } from "./record_schema.ts";

/** So many records are checked at a time, which takes a few milliseconds. */
const SLICE = 100;

/**
 * Checks the records of other servers in slices, one at a time for all callers. The thread that renews the
 * leases has to do it, and thousands at once would make it late.
 */
export class Checking {
  #latest: Promise<unknown> = Promise.resolve();

  /** Returns the records in `values` that this version knows; fewer if `signal` aborts. */
  check(values: readonly unknown[], signal: AbortSignal): Promise<HistoryRecord[]> {
    const before = this.#latest;
    const work = async () => {
      await before;
      const records: HistoryRecord[] = [];
      for (let at = 0; at < values.length && await elapsed(0, signal); at += SLICE) {
        records.push(...recordsIn(values.slice(at, at + SLICE)));
      }
      return records;
    };
    const checked = work();
    this.#latest = checked;
    return checked;
  }
}
