/** Tests when a server that fails to stop a group takes the last resort, a reboot or shutdown. */
import assert from "node:assert/strict";
import { isRelaxable, maxStopDelayMs, selfFencingAgain } from "../../../core/cluster/stopping/last_resort.ts";

const stays = (nowMs: number, confirmedUntilMs: number, { tries = 1, isStandbyReady = false } = {}) =>
  selfFencingAgain(nowMs, tries, { confirmedUntilMs, isStandbyReady }) !== undefined;

Deno.test("a machine that can't stop its group stays on only while a majority confirms its lease", () => {
  assert.equal(stays(11_000, -Infinity), false);
  assert.equal(stays(11_600, 11_600), false);
  assert.equal(stays(11_599, 11_600), true);
});

Deno.test("the machine stays on for one more attempt if another server waits for the group, and otherwise as long as allowed", () => {
  assert.equal(stays(11_000, 11_600, { isStandbyReady: true }), true);
  assert.equal(stays(11_000, 11_600, { isStandbyReady: true, tries: 2 }), false);
  assert.equal(stays(11_000, 11_600, { tries: 1_000 }), true);
});

Deno.test("a stop under a confirmed lease gets its stop time and at least 30 s; a stop while another server is active gets none", () => {
  assert.deepEqual([0, 20_000, 45_000].map((stopTimeMs) => maxStopDelayMs({ stopTimeMs })), [30_000, 30_000, 45_000]);
  assert.equal(isRelaxable({ kind: "stood-still", forMs: 6_000 }), true);
  assert.equal(isRelaxable({ kind: "dual-active", carriers: [] }), false);
});
