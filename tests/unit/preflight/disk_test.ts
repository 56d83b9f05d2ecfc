/** The findings of a preflight about a disk that is slow. */
import assert from "node:assert/strict";
import { slowWriteMs } from "../../../core/cluster/votes/state_disk.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { CODES } from "../../../core/explain/codes.ts";
import { speedFindings } from "../../../core/features/preflight/machine.ts";

Deno.test("a synced write that takes longer than a quarter of a lease is a warning, with a code that baton explain knows", () => {
  const limitMs = slowWriteMs(TIMING_PRESETS.standard);
  assert.equal(limitMs, 1_250);
  assert.deepEqual(speedFindings("state /var/lib/baton", limitMs, limitMs), []);
  const [finding, ...more] = speedFindings("state /var/lib/baton", 1_600.4, limitMs);
  assert.deepEqual(more, []);
  assert.equal(finding!.status, "warning");
  assert.match(finding!.message, /write took 1.6 s.*limit of 1.3 s/);
  const entry = CODES.find(({ code }) => code === finding!.code)!;
  assert.ok(entry.causes.some(({ what }) => what.startsWith("The disk is slow")));
});
