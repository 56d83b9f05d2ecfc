/** An outage lasts from the last check that has passed to the next one that does. */
import assert from "node:assert/strict";
import { buildWhyReport, changesOf } from "../../../core/features/history/outage/report.ts";
import { describeOutage } from "../../../core/features/history/outage/text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const ONLINE = { kind: "online", tookMs: 0 };
const STOPS = { kind: "deactivating", again: true, why: { kind: "never-active" } };
const fails = (passedAgoMs: number | null, failedAgoMs: number) => ({
  kind: "service-fails",
  passedAgoMs,
  failedAgoMs,
});
const answers = (again: boolean, agoMs = 0) => ({ kind: "service-answers", again, agoMs });

/** Returns the latest outage report and all outages of one server with these journal events, each at its second. */
function outagesOf(...lines: [number, object][]) {
  const records = [[1, ONLINE] as const, ...lines].map(([second, reason], index) => ({
    server: "a",
    incarnation: "life",
    number: index + 1,
    atMs: second * 1_000,
    wallMs: second * 1_000,
    event: { type: "reason", reason: { group: "g", epoch: 1, monitor: "up", ...reason } },
  })) as never;
  const story = describeOutage(buildWhyReport(records, "a", { nowMs: 1_000_000 }).story!);
  return { story, outages: changesOf(records, "a", "g").slice(1).map(({ outageMs }) => outageMs) };
}

Deno.test("serving: a crash that a reactivation repairs is an outage until the service answers", () => {
  const { story } = outagesOf([100, STOPS], [100.001, fails(3_001, 2_001)], [113, answers(false)], [113.001, ONLINE]);
  assert.equal(story.title, "g failed on a and came back there. The outage lasted between 15.00 s and 16.00 s.");
  assert.deepEqual(story.phases.slice(0, 2).map(({ text }) => text), [
    "up on a detected that g was not serving clients.",
    "g passed the check up on a.",
  ]);
  assert.deepEqual(story.because.map(({ kind }) => kind), ["service-fails", "deactivating"]);
});

Deno.test("serving: a check that passes only after the group is online ends the outage then", () => {
  assert.deepEqual(outagesOf([100, STOPS], [101, ONLINE], [113, answers(false)]).outages, [13_000]);
});

Deno.test("serving: a service that fails and recovers by itself has had an outage", async (t) => {
  const open = outagesOf([100, fails(2_000, 1_000)]);
  assert.equal(open.story.to, null);
  await wording(t, open.story.title);
  const twice = outagesOf([100, fails(2_000, 1_000)], [110, answers(true, 2_000)], [200, fails(1_000, 0)], [
    205,
    answers(true),
  ]);
  assert.deepEqual(twice.outages, [10_000, 6_000]);
});

Deno.test("serving: a start after which no check passes ends no outage", () => {
  const failedStart: [number, object][] = [[101, ONLINE], [104, STOPS], [104.001, fails(null, 3_000)]];
  assert.deepEqual(outagesOf([100, STOPS], [100, fails(1_000, 0)], ...failedStart, [106, ONLINE]).outages, [7_000]);
});
