/**
 * Notices without a question to systemd that a service has started. It may be a new dependent of a family.
 *
 * @module
 */
import { entryNames } from "../machine_files.ts";

/** Systemd keeps a link here for each unit that runs. */
const RUNS = "/run/systemd/units";

export class UnitStarts {
  #modifiedMs: number | undefined;
  #running: ReadonlySet<string> = new Set();
  #count = 0;

  /** Returns a number that grows when a service starts that is not `isKnown`. */
  async count(isKnown: (name: string) => boolean): Promise<number> {
    const modifiedMs = (await Deno.stat(RUNS).catch(() => undefined))?.mtime?.getTime();
    if (modifiedMs === this.#modifiedMs) return this.#count;
    const names = (await entryNames(RUNS)).flatMap((name) => /^invocation:(.+\.service)$/.exec(name)?.[1] ?? []);
    if (names.some((name) => !this.#running.has(name) && !isKnown(name))) this.#count += 1;
    [this.#modifiedMs, this.#running] = [modifiedMs, new Set(names)];
    return this.#count;
  }
}
