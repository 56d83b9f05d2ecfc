/**
 * The history database: a SQLite file in the state directory. Every call here blocks on the disk, so an agent uses it
 * only in a worker thread (`store_thread.ts`).
 *
 * A record is in the file when `append` returns, so it outlives the process. It is synced a little later, in a batch,
 * because a vote may need the disk just then. After a power failure the last seconds may be missing, but the file is
 * never corrupt.
 *
 * The table `insertIncarnation` has one row for each incarnation (run) of the agent.
 *
 * @module
 */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { type HistoryRecord, isLasting } from "./outage/record.ts";

/** The name of the file in the state directory. */
export const HISTORY_FILE = "history.db";
/** The name to which a damaged database is renamed. Only one is kept. */
const DAMAGED_FILE = "history.damaged.db";
/** The schema version. */
const VERSION = 1;
/** The offset of the schema version in the header of a SQLite file, in bytes. */
const VERSION_OFFSET = 60;

/** The retention limits of the database. */
export interface StoreLimits {
  /** When the records need more than this, the oldest tenth is deleted. In bytes. */
  maxBytes: number;
  /** Older records are deleted. In milliseconds. */
  maxAgeMs: number;
  /** The file never gets larger than this, whatever happens. In bytes. */
  fullBytes: number;
}

/** The default limits. */
export const STORE_LIMITS: StoreLimits = {
  maxBytes: 64 * 1024 * 1024,
  maxAgeMs: 400 * 24 * 3_600_000,
  fullBytes: 80 * 1024 * 1024,
};

/**
 * Selects records. The result also has up to {@linkcode MAX_LASTING_RECORDS} older ones that are needed to interpret
 * the others (see `isLasting`).
 */
export interface HistoryQuery {
  /** Wall clock times of the server that has the records, in milliseconds since 1970. */
  fromMs?: number;
  toMs?: number;
  /** The maximum number of records; the latest ones are returned. */
  limit: number;
}

/** Why the database can't be used normally. */
export interface StoreFault {
  /**
   * `full`: the disk is full. `damaged`: the content is corrupt. `other-version`: another version of Baton wrote it,
   * and it is left untouched. `failed`: any other system error.
   */
  kind: "full" | "damaged" | "other-version" | "failed";
  message: string;
}

/** The maximum number of older context records (`isLasting` in `core/features/history/outage/record.ts`) in a result. */
const MAX_LASTING_RECORDS = 200;
/** The number of appended records after which the limits are checked. */
const CHECK_EVERY = 500;
/** Classifies errors of SQLite and of the system by their messages, because not all of them have a code. */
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

/** An open history database. */
export class Store {
  #appended = 0;

  private constructor(private readonly db: DatabaseSync, private readonly limits: StoreLimits) {}

  /** Opens or creates the database for writing. Throws SQLite's errors; see {@linkcode faultOf}. */
  static open(dir: string, limits: StoreLimits = STORE_LIMITS): Store {
    const path = join(dir, HISTORY_FILE);
    refuseOtherVersion(dir);
    // SQLite would create a world-readable file. Its other files inherit the permissions of this one.
    Deno.openSync(path, { create: true, append: true, mode: 0o600 }).close();
    const db = new DatabaseSync(path);
    try {
      // Exclusive locking avoids the memory-mapped WAL index, which would crash the process if the disk fails.
      db.exec("PRAGMA busy_timeout = 2000; PRAGMA locking_mode = EXCLUSIVE;");
      // The version may still be in the write-ahead log.
      checkVersion(db, path);
      db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
      db.exec("PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = 4194304;");
      db.exec(`PRAGMA max_page_count = ${Math.floor(limits.fullBytes / pageBytes(db))};`);
      db.exec(TABLES);
      const store = new Store(db, limits);
      store.#enforceLimits();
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
    this.#inTransaction(() => {
      const insertIncarnation = this.db.prepare("INSERT OR IGNORE INTO life (server, incarnation) VALUES (?, ?)");
      const record = this.db.prepare(
        "INSERT OR REPLACE INTO record SELECT id, ?, ?, ?, ?, ?, ? FROM life WHERE incarnation = ?",
      );
      const known = new Set<string>();
      for (const one of records) {
        const { server, incarnation, number, atMs, wallMs, cause = null, event } = one;
        if (!known.has(incarnation)) insertIncarnation.run(server, incarnation);
        known.add(incarnation);
        const lasting = isLasting(one) ? 1 : 0;
        record.run(number, atMs, Math.round(wallMs), cause, lasting, JSON.stringify(event), incarnation);
      }
    });
    this.#appended += records.length;
    if (this.#appended >= CHECK_EVERY) this.#enforceLimits();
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
                        ORDER BY life DESC, number DESC LIMIT ${MAX_LASTING_RECORDS}))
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

  #enforceLimits(): void {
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

  #inTransaction(work: () => void): void {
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
 * Returns a message if another version of Baton wrote the history in `dir`; undefined if it is usable, or if there is
 * none. Reads only the header of the file, so an agent may have it open.
 */
export function versionMismatchIn(dir: string): string | undefined {
  const path = join(dir, HISTORY_FILE);
  const head = new Uint8Array(VERSION_OFFSET + 4);
  try {
    using file = Deno.openSync(path);
    if (file.readSync(head) !== head.length) return undefined;
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return undefined;
    throw thrown;
  }
  if (!new TextDecoder().decode(head).startsWith("SQLite format 3\0")) return undefined;
  return versionMismatch(new DataView(head.buffer).getUint32(VERSION_OFFSET), path);
}

/** Checks the version before SQLite opens the database, which would already create files next to it. */
function refuseOtherVersion(dir: string): void {
  const mismatch = versionMismatchIn(dir);
  if (mismatch !== undefined) throw new Error(mismatch);
}

function checkVersion(db: DatabaseSync, path: string): void {
  const { user_version: version } = db.prepare("PRAGMA user_version").get() as { user_version: number };
  const mismatch = versionMismatch(version, path);
  if (mismatch !== undefined) throw new Error(mismatch);
}

function versionMismatch(version: number, path: string): string | undefined {
  // A new database has version 0.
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
