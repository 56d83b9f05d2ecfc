/**
 * A small persistent store of string lists, which the agent and the built-in plugins need after a restart. Writes
 * happen in the background. A lost file costs only a missed warning, one slower recovery, or a lagging Redis's
 * memory of a drained server that is ahead.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { atMost } from "../../base/deadline.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { RememberedLists } from "../../plugin/contract.ts";

const DISK_TIMEOUT_MS = 2_000;
const schema = z.object({ format: z.literal(1), lists: z.record(z.string(), z.array(z.string())) });

export class Remembered implements RememberedLists {
  #lists = new Map<string, readonly string[]>();
  #path: string | undefined;
  #saving: Promise<void> = Promise.resolve();

  /** Reads the lists, and stores them from now on. Never rejects. */
  async open(stateDir: string): Promise<void> {
    this.#path = join(stateDir, "remembered.json");
    const stored = await Deno.readTextFile(this.#path).then((text) => schema.parse(JSON.parse(text))).catch(() => null);
    this.#lists = new Map(Object.entries(stored?.lists ?? {}));
  }

  get(key: string): readonly string[] {
    return this.#lists.get(key) ?? [];
  }

  set(key: string, list: readonly string[]): void {
    if (JSON.stringify(list) === JSON.stringify(this.get(key))) return;
    if (list.length > 0) this.#lists.set(key, list);
    else this.#lists.delete(key);
    const path = this.#path;
    if (path === undefined) return;
    const text = JSON.stringify({ format: 1, lists: Object.fromEntries(this.#lists) });
    this.#saving = this.#saving.then(() => replaceSynced(path, text)).catch(() => {});
  }

  /** Resolves when the lists are written, or after a timeout. */
  async saved(): Promise<void> {
    await atMost(DISK_TIMEOUT_MS, this.#saving);
  }
}
