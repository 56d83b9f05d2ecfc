/// <reference lib="deno.worker" />
/**
 * The worker thread that does the blocking work of the history, so that the agent's main thread does not: it accesses
 * the database and builds outage reports. `history_file.ts` is its client.
 *
 * @module
 */
import { later, runNamed } from "../../base/callbacks.ts";
import type { HistoryRecord } from "./outage/record.ts";
import { buildWhyReport, changesOf } from "./outage/report.ts";
import { faultOf, Store } from "./store.ts";
import type { FromStore, StoreStart, ToStore } from "./thread_messages.ts";

/** Records are synced when none has arrived for this long, so that no sync competes with the votes of a failover. */
const SYNC_IDLE_MS = 2_000;
/** Records are synced after this time at the latest. */
const MAX_SYNC_DELAY_MS = 10_000;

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
    self.postMessage(respond(data));
    if (data.do === "close") self.close();
  });

function respond(request: ToStore): FromStore {
  const { id } = request;
  try {
    return { id, ok: true, ...work(request) };
  } catch (thrown) {
    const fault = faultOf(thrown);
    close();
    if (fault.kind !== "damaged") return { id, ok: false, fault };
    try {
      const setAside = Store.setAside(start!.dir);
      return { id, ok: true, setAside, ...work(request) };
    } catch (retryError) {
      close();
      return { id, ok: false, fault: faultOf(retryError) };
    }
  }
}

function work(request: ToStore): Omit<Extract<FromStore, { ok: true }>, "id" | "ok"> {
  if (request.do === "close") {
    close();
    return {};
  }
  if (request.do === "find-story") return { told: buildWhyReport(request.records, request.reference, request.wanted) };
  store ??= Store.open(start!.dir, start!.limits);
  if (request.do === "select") return { records: store.select(request.query) };
  if (request.do === "changes") {
    const { group, reference, query, others } = request;
    const key = JSON.stringify(query);
    if (selected?.key !== key) selected = { key, records: store.select(query) };
    return { changes: changesOf([...selected.records, ...others], reference, group) };
  }
  selected = undefined;
  store.append(request.records);
  syncSoon();
  return {};
}

function syncSoon(): void {
  const nowMs = performance.now();
  unsyncedMs ??= nowMs;
  clearTimeout(timer);
  timer = later("the sync of the history", Math.min(SYNC_IDLE_MS, unsyncedMs + MAX_SYNC_DELAY_MS - nowMs), () => {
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
