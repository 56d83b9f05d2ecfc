/**
 * The file of the history: a SQLite database in the state folder. Every call here waits for the disk, so an agent uses
 * it only in a thread of its own (`store_thread.ts`).
 *
 * A record is in the file when `append` returns, so it outlives the process. It is synced a little later, together with
 * others, because the disk may have a vote to write just then. After a power failure the latest seconds may be missing;
 * the file itself is always whole.
 *
 * @module
 */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type HistoryRecord, isLasting } from "./story/record.ts";

/** The name of the file in the state folder. */
export const HISTORY_FILE = "history.db";
/** The name that a file gets when it can't be used any more. There is at most one. */
const DAMAGED_FILE = "history.damaged.db";
/** The version of the tables. */
const VERSION = 1;
/** The place of this number in a file of SQLite, in bytes. */
const VERSION_AT = 60;

/** The limits of a file. */
export interface StoreLimits {
  /** When the records need more than this, the oldest tenth is deleted. In bytes. */
  maxBytes: number;
  /** Older records are deleted. In milliseconds. */
  maxAgeMs: number;
  /** The file never gets larger than this, whatever happens. In bytes. */
  fullBytes: number;
}

/** The limits if nothing else is asked for. */
export const STORE_LIMITS: StoreLimits = {
  maxBytes: 64 * 1024 * 1024,
  maxAgeMs: 400 * 24 * 3_600_000,
  fullBytes: 80 * 1024 * 1024,
};

/**
 * Selects records. The answer also has the latest {@linkcode LASTING} older ones without which the others can't be
 * understood.
 */
export interface HistoryQuery {
  /** Wall clock times of the server that has the records, in milliseconds since 1970. */
  fromMs?: number;
  toMs?: number;
  /** At most so many, the latest ones. */
  limit: number;
}

/** Why the file can't be used, or not as usual. */
export interface StoreFault {
  /**
   * `full`: the disk has no room. `damaged`: the content makes no sense. `other-version`: another version of Baton has
   * written it, and it stays as it is. `failed`: any other error of the system.
   */
  kind: "full" | "damaged" | "other-version" | "failed";
  message: string;
}

/** The number of lasting records (`core/features/history/story/record.ts`) in an answer. */
const LASTING = 200;
/** The number of appended records after which the limits are checked. */
const CHECK_EVERY = 500;
/** The messages of SQLite and of the system. Not all errors have a number. */
const MESSAGES: readonly (readonly [RegExp, StoreFault["kind"]])[] = [
  [/another version of Baton/, "other-version"],
  [/not a database|malformed/, "damaged"],
  [/is full|No space left|quota/i, "full"],
];

const TABLES = `
CREATE TABLE IF NOT EXISTS life (id INTEGER PRIMARY KEY, server TEXT NOT NULL, incarnation TEXT NOT NULL UNIQUE);
CREATE TABLE IF NOT EXISTS record (
  life INTEGER NOT NULL, number INTEGER NOT NULL, at_ms REAL NOT NULL, wall_ms INTEGER NOT NULL,
  cause INTEGER, lasting INTEGER NOT NULL, event TEXT NOT NULL,
  PRIMARY KEY (life, number)
) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS wall ON record (wall_ms);
CREATE INDEX IF NOT EXISTS lasting ON record (life, number) WHERE lasting = 1;
PRAGMA user_version = ${VERSION};`;

/** One open file. */
export class Store {
  #appended = 0;

  private constructor(private readonly db: DatabaseSync, private readonly limits: StoreLimits) {}

  /** Opens or creates the file for writing. Throws what SQLite says; see {@linkcode faultOf}. */
  static open(dir: string, limits: StoreLimits = STORE_LIMITS): Store {
    const path = join(dir, HISTORY_FILE);
    refuseOtherVersion(dir);
    // SQLite would create a file that everybody can read. Its other files get the rights of this one.
    Deno.openSync(path, { create: true, append: true, mode: 0o600 }).close();
    const db = new DatabaseSync(path);
    try {
      // Shared memory in a file would end the process when its disk fails, so nobody else may open the database.
      db.exec("PRAGMA busy_timeout = 2000; PRAGMA locking_mode = EXCLUSIVE;");
      // The version may still be in the log beside the file.
      checkVersion(db, path);
      db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
      db.exec("PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = 4194304;");
      db.exec(`PRAGMA max_page_count = ${Math.floor(limits.fullBytes / pageBytes(db))};`);
      db.exec(TABLES);
      const store = new Store(db, limits);
      store.#limit();
      return store;
    } catch (thrown) {
      db.close();
      throw thrown;
    }
  }

  /** Opens the file to read it. Throws if there is none, if an agent has it open, or if it is of another version. */
  static read(dir: string): Store {
    const path = join(dir, HISTORY_FILE);
    Deno.statSync(path);
    refuseOtherVersion(dir);
    const db = new DatabaseSync(path, { readOnly: true });
    try {
      db.exec("PRAGMA busy_timeout = 2000;");
      checkVersion(db, path);
      return new Store(db, STORE_LIMITS);
    } catch (thrown) {
      db.close();
      throw thrown;
    }
  }

  /** Sets a damaged file aside. Returns its new path. */
  static setAside(dir: string): string {
    const [from, to] = [join(dir, HISTORY_FILE), join(dir, DAMAGED_FILE)];
    Deno.renameSync(from, to);
    for (const rest of ["-wal", "-shm"]) {
      try {
        Deno.removeSync(from + rest);
      } catch (thrown) {
        if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
      }
    }
    return to;
  }

  /** Writes all records or none. */
  append(records: readonly HistoryRecord[]): void {
    this.#whole(() => {
      const life = this.db.prepare("INSERT OR IGNORE INTO life (server, incarnation) VALUES (?, ?)");
      const record = this.db.prepare(
        "INSERT OR REPLACE INTO record SELECT id, ?, ?, ?, ?, ?, ? FROM life WHERE incarnation = ?",
      );
      const known = new Set<string>();
      for (const one of records) {
        const { server, incarnation, number, atMs, wallMs, cause = null, event } = one;
        if (!known.has(incarnation)) life.run(server, incarnation);
        known.add(incarnation);
        const lasting = isLasting(one) ? 1 : 0;
        record.run(number, atMs, Math.round(wallMs), cause, lasting, JSON.stringify(event), incarnation);
      }
    });
    this.#appended += records.length;
    if (this.#appended >= CHECK_EVERY) this.#limit();
  }

  /** Syncs what was appended. On a slow disk this takes as long as the disk does. */
  sync(): void {
    this.db.exec("PRAGMA wal_checkpoint(PASSIVE);");
  }

  /** Returns the selected records, the oldest first. */
  select({ fromMs = 0, toMs = Number.MAX_SAFE_INTEGER, limit }: HistoryQuery): HistoryRecord[] {
    const rows = this.db.prepare(
      `WITH chosen AS (
         SELECT * FROM (SELECT life, number FROM record WHERE wall_ms BETWEEN ? AND ?
                        ORDER BY wall_ms DESC, life DESC, number DESC LIMIT ?)
         UNION
         SELECT * FROM (SELECT life, number FROM record WHERE lasting = 1 AND wall_ms <= ?
                        ORDER BY life DESC, number DESC LIMIT ${LASTING}))
       SELECT server, incarnation, number, at_ms, wall_ms, cause, event FROM record JOIN life ON id = life
       WHERE (life, number) IN chosen OR (life, number) IN (SELECT life, 0 FROM chosen)
       ORDER BY life, number`,
    ).all(fromMs, toMs, limit, toMs) as unknown as Row[];
    return rows.map(({ server, incarnation, number, at_ms: atMs, wall_ms: wallMs, cause, event }) => ({
      server,
      incarnation,
      number,
      atMs,
      wallMs,
      ...(cause === null ? {} : { cause }),
      event: JSON.parse(event),
    }));
  }

  /** Returns the space that the records need, in bytes. */
  get bytes(): number {
    const { pages } = this.db.prepare(
      "SELECT page_count - freelist_count AS pages FROM pragma_page_count, pragma_freelist_count",
    ).get() as { pages: number };
    return pages * pageBytes(this.db);
  }

  close(): void {
    this.db.close();
  }

  #limit(): void {
    this.#appended = 0;
    this.db.prepare("DELETE FROM record WHERE wall_ms < ?").run(Date.now() - this.limits.maxAgeMs);
    while (this.bytes > this.limits.maxBytes) {
      this.db.exec(
        `DELETE FROM record WHERE (life, number) IN
         (SELECT life, number FROM record ORDER BY life, number LIMIT (SELECT count(*) / 10 + 1 FROM record))`,
      );
    }
    this.db.exec("DELETE FROM life WHERE id NOT IN (SELECT DISTINCT life FROM record)");
  }

  #whole(work: () => void): void {
    this.db.exec("BEGIN IMMEDIATE");
    try {
      work();
      this.db.exec("COMMIT");
    } catch (thrown) {
      try {
        this.db.exec("ROLLBACK");
      } catch {
        // A full disk has rolled it back already.
      }
      throw thrown;
    }
  }
}

interface Row {
  server: string;
  incarnation: string;
  number: number;
  at_ms: number;
  wall_ms: number;
  cause: number | null;
  event: string;
}

/**
 * Returns why this version can't use the history in `dir`, as a sentence without its full stop; undefined if it can, or
 * if there is none. Only reads the head of the file, so an agent may have it open.
 */
export function strangeVersionIn(dir: string): string | undefined {
  const path = join(dir, HISTORY_FILE);
  const head = new Uint8Array(VERSION_AT + 4);
  try {
    using file = Deno.openSync(path);
    if (file.readSync(head) !== head.length) return undefined;
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return undefined;
    throw thrown;
  }
  if (!new TextDecoder().decode(head).startsWith("SQLite format 3\0")) return undefined;
  return strangeVersion(new DataView(head.buffer).getUint32(VERSION_AT), path);
}

/** Looks before SQLite does, which would already write beside the file. */
function refuseOtherVersion(dir: string): void {
  const strange = strangeVersionIn(dir);
  if (strange !== undefined) throw new Error(strange);
}

function checkVersion(db: DatabaseSync, path: string): void {
  const { user_version: version } = db.prepare("PRAGMA user_version").get() as { user_version: number };
  const strange = strangeVersion(version, path);
  if (strange !== undefined) throw new Error(strange);
}

function strangeVersion(version: number, path: string): string | undefined {
  // A new file has none yet.
  if (version === 0 || version === VERSION) return undefined;
  return `another version of Baton wrote ${path} (it has schema version ${version}, but this release ` +
    `supports only ${VERSION})`;
}

/** Returns what an error of SQLite, or of the file system, means. */
export function faultOf(thrown: unknown): StoreFault {
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const kind = MESSAGES.find(([pattern]) => pattern.test(message))?.[1] ?? "failed";
  return { kind, message };
}

function pageBytes(db: DatabaseSync): number {
  return (db.prepare("PRAGMA page_size").get() as { page_size: number }).page_size;
}
