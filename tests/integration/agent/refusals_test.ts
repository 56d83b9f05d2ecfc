import assert from "node:assert/strict";
import { TokenBucket } from "../../../core/base/token_bucket.ts";
import { RefusalLog } from "../../../core/agent/interconnect/refusals.ts";
import type { JournalEvent, TrafficError } from "../../../core/cluster/reasons/journal_events.ts";

function listening(): { reported: JournalEvent[]; at: { ms: number }; refusals: RefusalLog } {
  const reported: JournalEvent[] = [];
  const at = { ms: 0 };
  return { reported, at, refusals: new RefusalLog((journalEvent) => reported.push(journalEvent), () => at.ms) };
}

const unreadable = (message: string): TrafficError => ({
  kind: "traffic-refused",
  what: "packet",
  why: { kind: "unreadable", message },
});

Deno.test("refusals: a repeated one is reported once, then counted, and the count is reported once a minute", () => {
  const { reported, at, refusals } = listening();
  for (; at.ms < 120_000; at.ms += 10) refusals.count(unreadable("no epoch"), `10.0.0.${at.ms % 250}`);
  const first = { ...unreadable("no epoch"), from: "10.0.0.0", times: 1 };
  assert.deepEqual(reported, [first, { ...first, times: 6_000 }]);
});

Deno.test("refusals: a million distinct ones produce fewer than 100 journal lines in an hour", () => {
  const { reported, at, refusals } = listening();
  for (let kind = 0; kind < 1_000_000; kind++) {
    at.ms += 3.6;
    refusals.count(unreadable(String(kind)));
  }
  assert.ok(reported.length > 20 && reported.length < 100, `${reported.length} lines`);
  const last = reported.at(-1)!;
  assert.ok(last.kind === "more-trouble" && last.times > 1, JSON.stringify(last));
  // Refusals that stop are forgotten, so a new one gets its own line again.
  at.ms += 120_000;
  refusals.count(unreadable("a later one"));
  assert.deepEqual(reported.at(-1), { ...unreadable("a later one"), times: 1 });
});

Deno.test("the token bucket enforces its burst size and its rate, however much was requested meanwhile", () => {
  const allowance = new TokenBucket(10, 5);
  const taken = (nowMs: number) => Array.from({ length: 100 }, () => allowance.take(nowMs)).filter(Boolean).length;
  assert.deepEqual([0, 0, 100, 450, 60_000].map(taken), [5, 0, 1, 3, 5]);
});
