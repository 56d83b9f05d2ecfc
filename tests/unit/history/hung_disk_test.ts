import assert from "node:assert/strict";
import { endOf, servedTimes } from "../../../core/features/history/outage/serving.ts";
import { timelineOf } from "../../../core/features/history/outage/timeline.ts";

/** Returns the earliest and the latest beginning of the outage, from the events that one server has recorded. */
function boundsOf(server, events) {
  const records = events.map(([atMs, event], number) => ({
    server,
    incarnation: server,
    number,
    atMs,
    wallMs: atMs,
    event,
  }));
  const timeline = timelineOf(records, server);
  const { ms, laterMs } = endOf(timeline, "g", servedTimes(timeline, "g")[0], undefined);
  return [ms, ms + laterMs];
}

const GROUP = { group: "g", epoch: 1 };

Deno.test("outage: the standby dates it from the hang of the disk that the active server reported", () => {
  const report = (
    sentMs,
    more,
  ) => [sentMs, { type: "peer-group", peer: "a", incarnation: "a", sentMs, ...GROUP, ...more }];
  const bounds = (more) =>
    boundsOf("b", [report(1_000, { status: "online" }), report(100_000, { status: "offline-pending", ...more })]);
  assert.deepEqual(bounds({}), [100_000, 100_000]);
  assert.deepEqual(bounds({ hungMs: 54_000 }), [40_000, 100_000]);
});

Deno.test("outage: the server's own records date it from the hang too", () => {
  const events = [
    [1_000, { type: "reason", reason: { kind: "online", ...GROUP } }],
    [100_000, { type: "reason", reason: { kind: "disk-hangs", ...GROUP, me: "a", forMs: 54_000 } }],
    [100_000, { type: "order", order: { do: "emergency-stop", ...GROUP } }],
  ];
  assert.deepEqual(boundsOf("a", events), [40_000, 100_000]);
});
