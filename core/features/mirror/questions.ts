/**
 * The questions of the program that a mirror starts when it has lost the other copy: may writes go on? They are files
 * in the folder of the mirror; `core/plugin/mirrored.ts` describes them.
 *
 * @module
 */
import { join } from "node:path";
import { onAbort } from "../../base/callbacks.ts";
import { elapsed } from "../../base/deadline.ts";

const ASKED = "asked.";
const YES = "yes.";

/** The interval of looks for the end of a program that was answered, in milliseconds. */
const LOOK_MS = 20;

/** The interval of looks for questions if the folder can't be watched, in milliseconds. */
const UNWATCHED_MS = 200;

/** The questions of one mirror. */
export class Questions {
  constructor(readonly folder: string) {}

  /**
   * Takes over the folder: from now on, this process answers. Removes what the programs of an earlier agent have left.
   */
  async open(): Promise<void> {
    await Deno.mkdir(this.folder, { recursive: true, mode: 0o700 });
    for await (const { name } of Deno.readDir(this.folder)) {
      if (/^(?:asked|yes|no)\./.test(name)) await this.#remove(name);
    }
    const stat = await Deno.readTextFile("/proc/self/stat").catch(() => "");
    // Its name, in brackets, may have blanks. After that, the time of the start is the 20th word.
    const began = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? "";
    await Deno.writeTextFile(join(this.folder, "agent"), `${Deno.pid} ${began}\n`, { mode: 0o600 });
  }

  /** Returns the ids of the programs that wait for an answer. None if the folder can't be read: they will give up. */
  async pending(): Promise<string[]> {
    const ids: string[] = [];
    try {
      for await (const { name } of Deno.readDir(this.folder)) {
        if (name.startsWith(ASKED)) ids.push(name.slice(ASKED.length));
      }
    } catch {
      return [];
    }
    return ids.sort();
  }

  /** Lets writes go on for these programs. Resolves when they have ended, or after `withinMs`. */
  async allow(ids: readonly string[], withinMs: number, signal: AbortSignal): Promise<void> {
    for (const id of ids) {
      // On a full disk nobody gets an answer. The mirror itself is told then.
      await Deno.writeTextFile(join(this.folder, YES + id), "", { mode: 0o600 }).catch(() => {});
    }
    const untilMs = performance.now() + withinMs;
    while (performance.now() < untilMs && (await this.pending()).some((id) => ids.includes(id))) {
      if (!await elapsed(LOOK_MS, signal)) return;
    }
    // A program that gave up in this very moment has not seen its answer.
    for (const id of ids) await this.#remove(YES + id);
  }

  /** Calls `changed` whenever something in the folder changes, until `signal` aborts. */
  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    let watcher: Deno.FsWatcher;
    try {
      watcher = Deno.watchFs(this.folder, { recursive: false });
    } catch {
      // The system allows only so many watches.
      while (await elapsed(UNWATCHED_MS, signal)) if ((await this.pending()).length > 0) changed();
      return;
    }
    const off = onAbort("the end of a directory watch", signal, () => watcher.close());
    try {
      // A look reads the folder too, and must not ask for the next one by that.
      for await (const { kind } of watcher) if (kind !== "access") changed();
    } finally {
      off();
    }
  }

  /** Nobody answers from now on, so the programs refuse at once. */
  async close(): Promise<void> {
    await this.#remove("agent");
  }

  async #remove(name: string): Promise<void> {
    await Deno.remove(join(this.folder, name)).catch(() => {});
  }
}
