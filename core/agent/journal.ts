/**
 * The journal is the agent's log. It writes one JSON line for each *reason* (a structured record of an event or
 * decision), and keeps the latest lines in memory for the status. The history
 * (`core/features/history/agent_history.ts`) gets the same reasons for long-term storage. The text file is for `tail`,
 * `grep` and log shippers, and for inspecting a disk without Baton. Lines are queued and never block the engine. A disk
 * that does not keep up costs lines (which are counted), not heartbeats.
 *
 * @module
 */
import { join } from "node:path";
import { type Reason, warning } from "../cluster/reasons.ts";
import type { JournalEvent, Unprepared } from "../cluster/reasons/journal_events.ts";
import { soon } from "../base/callbacks.ts";
import { plainValue } from "../base/plain_text.ts";
import { messageOf } from "../messages/journal.ts";
import { rename, retryWhileInUse } from "../base/held_files.ts";

/**
 * A journal entry: an event or decision, with its details.
 *
 * @api JournalLine
 */
export type JournalLine = Reason & {
  /** When the entry was written (ISO 8601). */
  time: string;
  /** The server that wrote the entry. */
  server: string;
  /** The human-readable message. */
  text: string;
};

/** The size at which the journal is rotated. */
const MAX_JOURNAL_BYTES = 10 * 1024 * 1024;
/** The largest number of lines that wait for the disk, and their total length in characters. */
const MAX_WAITING = 10_000;
const MAX_WAITING_LENGTH = 4 * 1024 * 1024;
/** The number of lines kept in memory. */
const MAX_RECENT_LINES = 200;
/** The number of lines kept about actions that `--no-power` withheld. They are rare, and must stay visible. */
const MAX_WITHHELD_LINES = 20;

/** Gets journal lines in addition to the file. */
export type JournalListener = (line: JournalLine) => void;

/** The journal of one agent. */
export class Journal {
  readonly #recent: JournalLine[] = [];
  readonly #withheld: JournalLine[] = [];
  /** Buffers the reasons until {@linkcode Journal.follow} is called, and from then on is the history's callback. */
  #history: Reason[] | ((reason: Reason) => void) = [];
  readonly #listeners: JournalListener[];
  #waiting: string[] = [];
  #waitingLength = 0;
  #writing: Promise<void> | null = null;
  #lost = 0;
  /** The size of the file; -1 if it has to be looked up. */
  #bytes = -1;

  constructor(
    private readonly dir: string,
    private readonly server: string,
    listener: JournalListener,
    private readonly maxBytes = MAX_JOURNAL_BYTES,
  ) {
    this.#listeners = [listener];
  }

  /** Gives all further lines to `listener` too. */
  onLine(listener: JournalListener): void {
    this.#listeners.push(listener);
  }

  /** Writes reasons into the journal, in their order. */
  readonly record = (reasons: readonly Reason[]): void => {
    for (const reason of reasons) {
      this.#passToHistory(reason);
      const text = messageOf(reason);
      const line = plainValue({ time: new Date().toISOString(), server: this.server, text, ...reason });
      this.#recent.push(line);
      if (this.#recent.length > MAX_RECENT_LINES) this.#recent.shift();
      if (line.code === "power-withheld") this.#withheld.push(line);
      if (this.#withheld.length > MAX_WITHHELD_LINES) this.#withheld.shift();
      this.#queue(JSON.stringify(line));
      for (const listener of this.#listeners) {
        try {
          listener(line);
        } catch {
          // A terminal that is gone must not stop a failover either.
        }
      }
    }
    if (this.#waiting.length > 0) this.#writing ??= this.#write();
  };

  /** Gives all reasons to the history, also those that are already in the journal. */
  follow(history: (reason: Reason) => void): void {
    const before = this.#history;
    this.#history = history;
    if (typeof before !== "function") before.forEach(history);
  }

  /** Logs an event as a warning. */
  readonly warn = (journalEvent: JournalEvent): void => this.record([warning(journalEvent)]);

  /** Logs a failure to preload a plugin, if there was one. */
  readonly unprepared = (failed?: Unprepared): void => {
    if (failed) this.record([warning({ kind: "not-prepared", about: "started", ...failed })]);
  };

  /** Passes a reason to the history. One that throws is not called again: its error must not stop a failover. */
  #passToHistory(reason: Reason): void {
    if (typeof this.#history !== "function") return void this.#history.push(reason);
    try {
      this.#history(reason);
    } catch (thrown) {
      this.#history = () => {};
      soon("the history", () => {
        throw thrown;
      });
    }
  }

  #queue(text: string): void {
    if (this.#waiting.length >= MAX_WAITING || this.#waitingLength + text.length > MAX_WAITING_LENGTH) {
      this.#lost += 1;
      return;
    }
    this.#waiting.push(text);
    this.#waitingLength += text.length;
  }

  /** Returns the latest lines, the oldest first. */
  recent(count = MAX_RECENT_LINES): JournalLine[] {
    return this.#recent.slice(-count);
  }

  /** Returns the latest lines about actions that `--no-power` withheld, the oldest first. */
  withheld(): JournalLine[] {
    return [...this.#withheld];
  }

  /** Resolves when everything noted so far is in the file, or could not be written. */
  async flush(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    // Lines that are noted in the same step go into the file together.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const lines = this.#waiting;
      const lost = this.#lost;
      this.#waiting = [];
      this.#waitingLength = 0;
      this.#lost = 0;
      try {
        await this.#append(lost > 0 ? [this.#lostLine(lost), ...lines] : lines);
      } catch {
        // A full disk must not stop a failover. The lost lines are counted, and the next line that can be written gives
        // their number.
        this.#lost += lost + lines.length;
        this.#bytes = -1;
        break;
      }
    }
    // This happens synchronously with the last check of the queue, so that a later line starts a new write.
    this.#writing = null;
  }

  #lostLine(lost: number): string {
    return JSON.stringify({ time: new Date().toISOString(), server: this.server, lost });
  }

  async #append(lines: readonly string[]): Promise<void> {
    const path = join(this.dir, "journal.jsonl");
    const bytes = new TextEncoder().encode(lines.join("\n") + "\n");
    if (this.#bytes < 0) this.#bytes = await sizeOf(path);
    if (this.#bytes > 0 && this.#bytes + bytes.length > this.maxBytes) await this.#rotate();
    await retryWhileInUse(() => Deno.writeFile(path, bytes, { append: true, create: true, mode: 0o600 }));
    this.#bytes += bytes.length;
  }

  /** Keeps one older file. What is older still is in the history. */
  async #rotate(): Promise<void> {
    await rename(join(this.dir, "journal.jsonl"), join(this.dir, "journal.1.jsonl")).catch(() => {});
    this.#bytes = 0;
  }
}

async function sizeOf(path: string): Promise<number> {
  try {
    return (await Deno.stat(path)).size;
  } catch {
    return 0;
  }
}
