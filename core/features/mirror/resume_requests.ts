/**
 * When a mirror disk loses the other replica, it holds back writes and starts a handler program, which asks the agent
 * whether writes may resume. This is the agent's side of that exchange. Requests and responses are files in the
 * mirror's directory; `core/plugin/mirrored.ts` describes them.
 *
 * @module
 */
import { join } from "node:path";
import { onAbort } from "../../base/callbacks.ts";
import { elapsed } from "../../base/deadline.ts";

const REQUEST_PREFIX = "asked.";
const GRANT_PREFIX = "yes.";

/** The polling interval while waiting for a handler to exit. */
const EXIT_POLL_INTERVAL_MS = 20;

/** The polling interval for requests if the directory can't be watched. */
const FALLBACK_POLL_INTERVAL_MS = 200;

/** The requests of one mirror's handlers to resume writes. */
export class ResumeRequests {
  constructor(readonly directory: string) {}

  /** Registers this process as the one that responds, and removes the files of an earlier agent's handlers. */
  async open(): Promise<void> {
    await Deno.mkdir(this.directory, { recursive: true, mode: 0o700 });
    for await (const { name } of Deno.readDir(this.directory)) {
      if (/^(?:asked|yes|no)\./.test(name)) await this.#remove(name);
    }
    const stat = await Deno.readTextFile("/proc/self/stat").catch(() => "");
    // The process name, in parentheses, may contain spaces. The start time is the 20th field after it.
    const began = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? "";
    await Deno.writeTextFile(join(this.directory, "agent"), `${Deno.pid} ${began}\n`, { mode: 0o600 });
  }

  /** Returns the ids of the waiting handlers. Empty if the directory can't be read: they will give up. */
  async pending(): Promise<string[]> {
    const ids: string[] = [];
    try {
      for await (const { name } of Deno.readDir(this.directory)) {
        if (name.startsWith(REQUEST_PREFIX)) ids.push(name.slice(REQUEST_PREFIX.length));
      }
    } catch {
      return [];
    }
    return ids.sort();
  }

  /** Allows these handlers to resume writes. Resolves when they have exited, or after `withinMs`. */
  async allow(ids: readonly string[], withinMs: number, signal: AbortSignal): Promise<void> {
    for (const id of ids) {
      // On a full disk the response can't be written. The runner then resumes writes on the mirror directly.
      await Deno.writeTextFile(join(this.directory, GRANT_PREFIX + id), "", { mode: 0o600 }).catch(() => {});
    }
    const untilMs = performance.now() + withinMs;
    while (performance.now() < untilMs && (await this.pending()).some((id) => ids.includes(id))) {
      if (!await elapsed(EXIT_POLL_INTERVAL_MS, signal)) return;
    }
    // A handler that gave up at this very moment has not consumed its response.
    for (const id of ids) await this.#remove(GRANT_PREFIX + id);
  }

  /** Calls `changed` whenever something in the directory changes, until `signal` aborts. */
  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    let watcher: Deno.FsWatcher;
    try {
      watcher = Deno.watchFs(this.directory, { recursive: false });
    } catch {
      // The system limits the number of watches, so fall back to polling.
      while (await elapsed(FALLBACK_POLL_INTERVAL_MS, signal)) if ((await this.pending()).length > 0) changed();
      return;
    }
    const off = onAbort("the end of a directory watch", signal, () => watcher.close());
    try {
      // A poll reads the directory too, and that must not trigger the next poll.
      for await (const { kind } of watcher) if (kind !== "access") changed();
    } finally {
      off();
    }
  }

  /** Unregisters this process, so that handlers refuse immediately. */
  async close(): Promise<void> {
    await this.#remove("agent");
  }

  async #remove(name: string): Promise<void> {
    await Deno.remove(join(this.directory, name)).catch(() => {});
  }
}
