/// <reference lib="deno.worker" />
/**
 * The worker thread that does the blocking work of the history, so that the agent's main thread does not: it accesses
 * the database and builds outage reports. `history_file.ts` is its client.
 *
 * @module
 */
import { later, runNamed } from "../../base/callbacks.ts";
import type { HistoryRecord } from "./story/record.ts";
import { buildWhyReport, changesOf } from "./story/story.ts";
import { faultOf, Store } from "./store.ts";
import type { FromStore, StoreStart, ToStore } from "./thread_messages.ts";

/** Records are synced when none has arrived for this long, so that no sync competes with the votes of a failover. */
const QUIET_MS = 2_000;
/** Records are synced after this time at the latest. */
const LATEST_MS = 10_000;

let start: StoreStart | undefined;
let store: Store | undefined;
/** Caches the records of the latest `changes` request. After a failover they are the same for many groups. */
let selected: { key: string; records: HistoryRecord[] } | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;
/** When the oldest unsynced record arrived. */
let unsyncedMs: number | undefined;

self.onmessage = ({ data }: MessageEvent<StoreStart | ToStore>) =>
  runNamed("the thread of the history", () => {
    if (!("do" in data)) {
      start = data;
      return;
    }
    self.postMessage(answer(data));
    if (data.do === "close") self.close();
  });

function answer(asked: ToStore): FromStore {
  const { id } = asked;
  try {
    return { id, ok: true, ...work(asked) };
  } catch (thrown) {
    const fault = faultOf(thrown);
    close();
    if (fault.kind !== "damaged") return { id, ok: false, fault };
    try {
      const setAside = Store.setAside(start!.dir);
      return { id, ok: true, setAside, ...work(asked) };
    } catch (again) {
      close();
      return { id, ok: false, fault: faultOf(again) };
    }
  }
}

function work(asked: ToStore): Omit<Extract<FromStore, { ok: true }>, "id" | "ok"> {
  if (asked.do === "close") {
    close();
    return {};
  }
  if (asked.do === "find-story") return { told: buildWhyReport(asked.records, asked.reference, asked.wanted) };
  store ??= Store.open(start!.dir, start!.limits);
  if (asked.do === "select") return { records: store.select(asked.query) };
  if (asked.do === "changes") {
    const { group, reference, query, others } = asked;
    const key = JSON.stringify(query);
    if (selected?.key !== key) selected = { key, records: store.select(query) };
    return { changes: changesOf([...selected.records, ...others], reference, group) };
  }
  selected = undefined;
  store.append(asked.records);
  syncSoon();
  return {};
}

function syncSoon(): void {
  const nowMs = performance.now();
  unsyncedMs ??= nowMs;
  clearTimeout(timer);
  timer = later("the sync of the history", Math.min(QUIET_MS, unsyncedMs + LATEST_MS - nowMs), () => {
    unsyncedMs = undefined;
    try {
      store?.sync();
    } catch {
      // The next append hits the same error, and reports it.
    }
  });
}

function close(): void {
  clearTimeout(timer);
  try {
    store?.close();
  } catch {
    // The database is unusable anyway.
  }
  store = selected = undefined;
}
