import assert from "node:assert/strict";
import { expectedOutageMs, limitOf } from "../../../core/features/drill/text.ts";

Deno.test("drill limit: it follows the group's timing, up to the promised outage, unless the operator sets one", () => {
  const [longest, took] = [{ votesMs: 1_000, silenceMs: 10_000, fenceMs: 0 }, { startMs: 400, stopMs: 100 }];
  assert.equal(expectedOutageMs(longest, "move", took), 12_000);
  assert.equal(expectedOutageMs(longest, "agent", took), 22_000);
  const limit = (maxOutageMs) => limitOf({ promisedMs: 600_000, expectedMs: 12_000, maxOutageMs });
  assert.deepEqual([null, 5_000, 60_000, 900_000].map(limit), [12_000, 5_000, 60_000, 600_000]);
});
