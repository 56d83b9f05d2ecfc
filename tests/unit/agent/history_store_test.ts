import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { faultOf, HISTORY_FILE, Store, STORE_LIMITS } from "../../../core/features/history/store.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { inDirectory } from "../../kit/directory.ts";

const HOUR_MS = 3_600_000;

function line(number: number, more: Partial<HistoryRecord> = {}): HistoryRecord {
  return {
    server: "server1",
    incarnation: "one",
    number,
    atMs: number,
    wallMs: Date.now(),
    event: {
      type: "reason",
      reason: { kind: "key-unusable", code: "peer-unclear", level: "info", message: `Line ${number}.` },
    },
    ...more,
  };
}

const lines = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => line(from + index));

function opened(dir: string, work: (store: Store) => void, limits = STORE_LIMITS): void {
  const store = Store.open(dir, limits);
  try {
    work(store);
  } finally {
    store.close();
  }
}

Deno.test("history: records are read back unchanged, oldest first, also after a restart", () =>
  inDirectory((dir) => {
    const online = line(1, {
      cause: 7,
      event: {
        type: "reason",
        reason: { kind: "online", code: "online", level: "info", group: "g", epoch: 3, tookMs: 12 },
      },
    });
    opened(dir, (store) => store.append([online, ...lines(2, 30)]));
    opened(dir, (store) => {
      store.append([line(1, { incarnation: "two" })]);
      const all = store.select({ limit: 100 });
      assert.deepEqual(all[0], online);
      assert.deepEqual(all.map(({ number }) => number), [...Array.from({ length: 29 }, (_, index) => index + 1), 1]);
      // Records that are needed to interpret the others are always included.
      assert.deepEqual(store.select({ limit: 2 }).map(({ incarnation, number }) => `${incarnation} ${number}`), [
        "one 1",
        "one 29",
        "two 1",
      ]);
    });
    if (Deno.build.os !== "windows") assert.equal(Deno.statSync(join(dir, HISTORY_FILE)).mode! & 0o777, 0o600);
    return Promise.resolve();
  }));

Deno.test("history: only the latest liveness record of an incarnation is kept, and it accompanies any other record", () =>
  inDirectory((dir) => {
    opened(dir, (store) => {
      for (const atMs of [10, 20]) store.append([line(0, { atMs, event: { type: "alive" } })]);
      store.append(lines(1, 10));
      store.append([line(1, { incarnation: "two" })]);
      const livenessRecords = (limit: number) =>
        store.select({ limit }).filter(({ event }) => event.type === "alive").map(({ atMs }) => atMs);
      assert.deepEqual([livenessRecords(1), livenessRecords(2)], [[], [20]]);
    });
    return Promise.resolve();
  }));

Deno.test("history: age and size are limited, and the latest records stay", () =>
  inDirectory((dir) => {
    const limits = { maxBytes: 200_000, maxAgeMs: HOUR_MS, fullBytes: 400_000 };
    opened(dir, (store) => {
      store.append([line(1, { wallMs: Date.now() - 2 * HOUR_MS })]);
      for (let from = 2; from < 10_002; from += 100) store.append(lines(from, from + 100));
      const kept = store.select({ limit: 20_000 }).map(({ number }) => number);
      assert.equal(kept.at(-1), 10_001);
      assert.equal(kept.length, kept.at(-1)! - kept[0]! + 1, "no gap");
      assert.ok(kept.length > 500 && kept.length < 9_000, `${kept.length}`);
      assert.ok(store.bytes < 400_000);
    }, limits);
    return Promise.resolve();
  }));

Deno.test("history: on a full disk an append is all or nothing, and writing resumes when there is space", () =>
  inDirectory((dir) => {
    opened(dir, (store) => {
      store.append(lines(1, 10));
      assert.throws(() => store.append(lines(10, 5_000)), (thrown) => faultOf(thrown).kind === "full");
      store.append(lines(10, 12));
      assert.equal(store.select({ limit: 100 }).length, 11);
    }, { ...STORE_LIMITS, fullBytes: 100_000 });
    return Promise.resolve();
  }));

Deno.test("history: a corrupt file is set aside, and a new one is created", () =>
  inDirectory((dir) => {
    Deno.writeTextFileSync(join(dir, HISTORY_FILE), "no database, but long enough to look like one ".repeat(100));
    assert.throws(() => Store.open(dir), (thrown) => faultOf(thrown).kind === "damaged");
    const path = Store.setAside(dir);
    assert.match(Deno.readTextFileSync(path), /^no database/);
    opened(dir, (store) => store.append(lines(1, 3)));
    const reader = Store.read(dir);
    assert.equal(reader.select({ limit: 10 }).length, 2);
    reader.close();
    return Promise.resolve();
  }));

Deno.test("history: a file of another schema version is left untouched, even if the version is only in the write-ahead log", () =>
  inDirectory((dir) => {
    opened(dir, (store) => store.append(lines(1, 3)));
    const path = join(dir, HISTORY_FILE);
    const bytes = Deno.readFileSync(path);
    // SQLite's user version is at byte 60 of the header.
    bytes[63] = 99;
    Deno.writeFileSync(path, bytes);
    const isOther = (thrown: unknown) => {
      const { kind, message } = faultOf(thrown);
      return kind === "other-version" && /version 99\b.* 1\b/.test(message);
    };
    assert.throws(() => Store.open(dir), isOther);
    assert.throws(() => Store.read(dir), isOther);
    assert.deepEqual(Deno.readFileSync(path), bytes);
    assert.deepEqual([...Deno.readDirSync(dir)].map(({ name }) => name), [HISTORY_FILE]);

    // As after kill -9: the version is only in the log.
    const killed = join(dir, "killed");
    Deno.mkdirSync(killed);
    const writer = new DatabaseSync(join(dir, "next.db"));
    writer.exec("PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0;");
    writer.exec("CREATE TABLE later (id INTEGER); INSERT INTO later VALUES (7); PRAGMA user_version = 99;");
    for (const rest of ["", "-wal"]) Deno.copyFileSync(join(dir, `next.db${rest}`), join(killed, HISTORY_FILE + rest));
    writer.close();
    assert.throws(() => Store.open(killed), isOther);
    const reader = new DatabaseSync(join(killed, HISTORY_FILE), { readOnly: true });
    assert.deepEqual(reader.prepare("SELECT name FROM sqlite_schema").all().map(({ name }) => name), ["later"]);
    assert.equal(reader.prepare("SELECT id FROM later").get()?.id, 7);
    reader.close();
    return Promise.resolve();
  }));
