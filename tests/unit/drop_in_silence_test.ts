import assert from "node:assert/strict";
import { PingTracker } from "../../core/drop_ins/ping_tracker.ts";

function silences(waitedPerPingMs) {
  let waitedMs = 9_000;
  const silence = new PingTracker(500, () => new Map([["main", 0], ["worker", waitedMs += waitedPerPingMs]]));
  const all = Array.from({ length: 5 }, () => silence.pinged());
  silence.answered();
  return [...all, silence.pinged()];
}

Deno.test("silence of a plugin thread: counts unanswered pings, but not the wait for a processor", () => {
  assert.deepEqual(silences(0), [0, 500, 1_000, 1_500, 2_000, 0]);
  assert.deepEqual(silences(450), [0, 500, 550, 600, 650, 0]);
});
