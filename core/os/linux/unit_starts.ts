/**
 * Detects that a service has started or stopped, without querying systemd. A start matters because the new unit may
 * depend on a managed service, and so join its family (`unit_family.ts`).
 *
 * @module
 */
import { onAbort } from "../../base/callbacks.ts";
import { type EventSource, sharedEvents } from "../../base/shared_events.ts";
import { entryNames } from "../machine_files.ts";

/** Systemd keeps a link here for each unit that runs. */
const INVOCATIONS_DIR = "/run/systemd/units";

/** Yields the name of each unit that stops running. */
export const endedUnits: EventSource<string> = sharedEvents(async function* (signal) {
  const watcher = Deno.watchFs(INVOCATIONS_DIR, { recursive: false });
  const off = onAbort("the end of the unit watch", signal, () => watcher.close());
  try {
    for await (const { kind, paths } of watcher) {
      if (kind === "remove") yield* paths.flatMap((path) => /\/invocation:(.+)$/.exec(path)?.[1] ?? []);
    }
  } finally {
    off();
  }
});

export class UnitStarts {
  #modifiedMs: number | undefined;
  #running: ReadonlySet<string> = new Set();
  #count = 0;

  /** Returns a number that grows when a service starts that is not `isKnown`. */
  async count(isKnown: (name: string) => boolean): Promise<number> {
    const modifiedMs = (await Deno.stat(INVOCATIONS_DIR).catch(() => undefined))?.mtime?.getTime();
    if (modifiedMs === this.#modifiedMs) return this.#count;
    const names = (await entryNames(INVOCATIONS_DIR)).flatMap((name) =>
      /^invocation:(.+\.service)$/.exec(name)?.[1] ?? []
    );
    if (names.some((name) => !this.#running.has(name) && !isKnown(name))) this.#count += 1;
    [this.#modifiedMs, this.#running] = [modifiedMs, new Set(names)];
    return this.#count;
  }
}
