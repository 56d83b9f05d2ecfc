import assert from "node:assert/strict";
import { PeerClocks } from "../../../core/features/history/recorder.ts";
import { toLocalClock } from "../../../core/features/history/rpcs.ts";
import type { HistoryEvent, HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { timelineOf } from "../../../core/features/history/outage/timeline.ts";

const eventWith = (message: string): HistoryEvent => ({
  type: "reason",
  reason: { kind: "key-unusable", code: "peer-unclear", level: "info", message },
});

function record(server: string, incarnation: string, atMs: number, wallMs: number, event: HistoryEvent): HistoryRecord {
  return { server, incarnation, number: atMs, atMs, wallMs, event };
}

const order = (records: HistoryRecord[], reference: string) =>
  timelineOf(records, reference).placed.flatMap(({ record: { event } }) =>
    event.type === "reason" && event.reason.kind === "key-unusable" ? [event.reason.message] : []
  );

Deno.test("timeline: measured clock offsets decide the order, whatever the wall clocks say", () => {
  const records = [
    record("a", "a1", 100, 1_000_100, eventWith("first")),
    record("a", "a1", 300, 1_000_300, eventWith("third")),
    // Its process clock is 5,000 ms ahead of that of a1, and its wall clock is an hour behind.
    record("b", "b1", 5_200, 1_000_200 - 3_600_000, eventWith("second")),
    record("b", "b1", 5_400, 1_000_400 - 3_600_000, eventWith("fourth")),
    record("a", "a1", 250, 1_000_250, { type: "clock", peer: "b", incarnation: "b1", aheadMs: 5_000, errorMs: 1 }),
  ];
  for (const reference of ["a", "b"]) {
    assert.deepEqual(order(records, reference), ["first", "second", "third", "fourth"]);
  }
  const timeline = timelineOf(records, "a");
  assert.deepEqual(timeline.clocks, [{ server: "b", aheadMs: -3_600_000, measured: true }]);
  assert.equal(timeline.at("b1", 5_200), 1_000_200);
  assert.equal(timeline.at("c1", 1), undefined);
});

Deno.test("timeline: a server whose offset was never measured keeps the times of its own wall clock", () => {
  const records = [
    record("a", "a1", 100, 1_000_100, eventWith("first")),
    record("b", "b1", 7, 1_000_200, eventWith("second")),
  ];
  assert.deepEqual(order(records, "a"), ["first", "second"]);
  assert.deepEqual(timelineOf(records, "a").clocks, [{ server: "b", aheadMs: 0, measured: false }]);
});

Deno.test("timeline: an incarnation whose offset was never measured uses the wall clock offset of one that was", () => {
  const records = [
    record("a", "a1", 100, 1_000_100, eventWith("first")),
    record("a", "a1", 250, 1_000_250, { type: "clock", peer: "b", incarnation: "b1", aheadMs: 5_000, errorMs: 1 }),
    record("b", "b1", 5_200, 1_000_200 - 3_600_000, eventWith("second")),
    record("b", "b2", 7, 1_000_900 - 3_600_000, eventWith("third")),
  ];
  assert.deepEqual(order(records, "a"), ["first", "second", "third"]);
  assert.equal(timelineOf(records, "a").at("b2", 7), 1_000_900);
});

Deno.test("timeline: the incarnations of one server are ordered by its wall clock", () => {
  const records = [
    record("a", "a2", 10, 1_005_000, eventWith("second")),
    record("a", "a1", 900_000, 1_000_000, eventWith("first")),
  ];
  assert.deepEqual(order(records, "a"), ["first", "second"]);
});

Deno.test("a query means the same time on a server whose wall clock is an hour behind", () => {
  const asked = { nowMs: 10_000_000, fromMs: 9_000_000, limit: 5 };
  assert.deepEqual(toLocalClock(10_000_000 - 3_600_000, asked), { fromMs: 5_400_000, limit: 5 });
});

Deno.test("peer clocks: the fastest heartbeat counts, and a change is reported again", () => {
  const reported: [string, number, number][] = [];
  const clocks = new PeerClocks((peer, { aheadMs, errorMs }) =>
    reported.push([peer, Math.round(aheadMs), Math.round(errorMs)])
  );
  const me = { server: "a", incarnation: "a1" };
  const receive = (nowMs: number, travelMs: number, aheadMs: number) =>
    clocks.onHeartbeat(
      {
        from: "b",
        incarnation: "b1",
        sentMs: nowMs - travelMs + aheadMs,
        // It acknowledges a heartbeat that was sent 20 ms before.
        acks: { a: { incarnation: "a1", sentMs: nowMs - travelMs - 20, taken: true } },
      },
      me,
      nowMs,
    );
  for (let nowMs = 0; nowMs <= 3_000; nowMs += 200) receive(nowMs, nowMs === 1_000 ? 1 : 150, 700);
  assert.deepEqual(reported, [["b", 699, 21]]);
  for (let nowMs = 3_200; nowMs <= 60_000; nowMs += 200) receive(nowMs, 1, 700);
  assert.equal(reported.length, 1);
  for (let nowMs = 60_200; nowMs <= 80_000; nowMs += 200) receive(nowMs, 1, 720);
  assert.deepEqual(reported.slice(1).map(([peer, aheadMs]) => [peer, aheadMs]), [["b", 719]]);
});

Deno.test("timeline: an agent that died before its offset was measured is placed by the arrival of a heartbeat", () => {
  const reported = {
    type: "peer-group",
    peer: "b",
    incarnation: "b1",
    sentMs: 900,
    group: "g",
    status: "online",
    epoch: 2,
  };
  const { at } = timelineOf([record("a", "a1", 100, 1_000_100, reported as HistoryEvent)], "a");
  assert.equal(at("b1", 1_000), 1_000_200);
});
