/**
 * Watches the `cluster.yaml` that an agent has read. If somebody changes the file by hand, nothing happens until the
 * agent starts again, maybe months later and at the worst moment. So the agent reports the change at once, and keeps
 * the text that it runs.
 *
 * @module
 */
import { type Reason, warning } from "../../cluster/reasons.ts";
import type { FileWait } from "../../cluster/reasons/file.ts";
import type { ConfigStore } from "./config_store.ts";
import { digestOf } from "../../base/synced_files.ts";

/** The interval between two looks at the file. */
const LOOK_MS = 10_000;

/** The file of one agent as it was read. */
export class ReadFile {
  #text: string | undefined;
  #changed = false;
  #lookedMs = -Infinity;

  constructor(private readonly store: ConfigStore, private readonly record: (reasons: readonly Reason[]) => void) {}

  /** The text that the agent runs; undefined if the file was changed before it could be kept. */
  get text(): string | undefined {
    return this.#text;
  }

  /** Keeps the text on disk if it is the one that runs. `running` is the digest of that one. */
  async keep(running: string): Promise<void> {
    const text = await this.store.read().catch(() => "");
    this.#text = await digestOf(text) === running ? text : undefined;
  }

  /**
   * Returns the problem with the file, or null if there is none. `digest` is the one that the agent knows. Reads the
   * file only from time to time.
   */
  async trouble(digest: string): Promise<FileWait | null> {
    const nowMs = performance.now();
    if (nowMs - this.#lookedMs >= LOOK_MS) {
      this.#lookedMs = nowMs;
      const changed = await this.store.read().then(digestOf, () => "") !== digest;
      if (changed && !this.#changed) this.record([warning({ kind: "file-changed-by-hand", path: this.store.path })]);
      this.#changed = changed;
    }
    return this.#changed ? { kind: "changed-by-hand", path: this.store.path } : null;
  }

  /** Notes that another version is in place. */
  replaced(): void {
    this.#changed = false;
  }
}
