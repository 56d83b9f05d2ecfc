import assert from "node:assert/strict";
import { latencyText, sustainableDetectionMs } from "../../../core/features/preflight/latency.ts";
import { timingFor } from "../../../core/cluster/timing.ts";
import { slowWriteMs } from "../../../core/cluster/votes/state_disk.ts";

Deno.test("pace: the detection time recommended for a machine allows for twice the measured delay", () => {
  for (const pace of [{ lateMs: 1, writeMs: 1 }, { lateMs: 77, writeMs: 1 }, { lateMs: 1, writeMs: 230 }]) {
    const timing = timingFor(sustainableDetectionMs(pace));
    assert.ok(timing.pauseMs >= 2 * pace.lateMs && slowWriteMs(timing) >= 2 * pace.writeMs, JSON.stringify(pace));
  }
  assert.match(latencyText({ lateMs: 1, writeMs: 1 }, 3_000), /of 500 ms or more; the configured time is 3 s\./);
  assert.match(latencyText({ lateMs: 77, writeMs: 1 }, 1_000), /of 1\.6 s or more; the configured time is only 1 s\./);
});
