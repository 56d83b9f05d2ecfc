import assert from "node:assert/strict";
import { HungDisk } from "../../../core/cluster/recovery/hung_disk.ts";
import { newHungDisk, NOTICE_HANG_MS } from "../../../core/cluster/recovery/hung_disk_state.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { slowWriteMs } from "../../../core/cluster/votes/state_disk.ts";

const timing = TIMING_PRESETS.standard;
const TIMEOUT = { status: "unknown", timedOut: true };

/** Returns whether server `a` of three gives its group to `b`, after one verdict and a write that has waited. */
function abandons(waitingMs, { verdict = TIMEOUT, isSuspended = false, reportOfC = {}, recovery = {} } = {}) {
  const state = newHungDisk();
  const monitor = {
    spec: { name: "check", service: { group: "g" }, retries: 0, recovery },
    state: { status: verdict.status, forcedBy: null, failures: 0, running: !isSuspended },
  };
  const rule = new HungDisk(
    state,
    {
      me: "a",
      others: ["b", "c"],
      majority: 2,
      nowMs: 0,
      durable: { voteRecords: {} },
      spec: { timing },
      pins: { holder() {} },
      log() {},
    },
    { waitingMs, test() {} },
    {
      isReachable: () => true,
      left: () => false,
      heartbeat: (server) => ({ votes: [server] }),
      groupReport: (server) => server === "c" ? reportOfC : {},
    },
    { countsVotes: false },
    { of: () => ({ run: true }) },
    { of: () => [{ server: "b", alive: true, ready: true }], obstacle() {} },
    { whyMoveMustWait() {} },
    [{ name: "g", epoch: 1, spec: {}, active: true, leased: true, selfFence() {} }],
    { monitors: [monitor], suspended: () => isSuspended },
    { seen: new Map() },
  );
  rule.observe(monitor, verdict);
  rule.abandonGroups();
  return state.abandoned.has("g");
}

Deno.test("hung disk: a standby that the same snapshot froze gets the time to report it", () => {
  assert.equal(abandons(NOTICE_HANG_MS + slowWriteMs(timing) + timing.intervalMs), false);
  assert.equal(abandons(10_000), true);
});

Deno.test("hung disk: a voter that waits for its own disk is not counted on", () => {
  assert.equal(abandons(10_000, { reportOfC: { slow: { kind: "disk-waits", forMs: 3_000 } } }), false);
});

Deno.test("hung disk: a service that is working under load, or on its start, gets the full minute", () => {
  for (const verdict of [{ ...TIMEOUT, activity: "busy" }, { status: "error", symptom: "starting" }]) {
    assert.deepEqual([abandons(15_000, { verdict }), abandons(60_000, { verdict })], [false, true]);
  }
});

Deno.test("hung disk: a timeout that is configured to be no failure gets the full minute", () => {
  for (const recovery of [{ onTimeout: "warn" }, { onTimeout: "ignore" }]) {
    assert.deepEqual([abandons(15_000, { recovery }), abandons(60_000, { recovery })], [false, true]);
  }
});

Deno.test("hung disk: the last failure of a suspended monitor does not count", () => {
  assert.equal(abandons(15_000, { isSuspended: true }), false);
});

Deno.test("hung disk: a busy service gets the full minute, and stays only while it delivers data", () => {
  for (const symptom of ["overloaded", "lock-wait"]) {
    const verdict = { status: "warning", symptom };
    assert.deepEqual([abandons(15_000, { verdict }), abandons(60_000, { verdict })], [false, true]);
    assert.equal(abandons(60_000, { verdict: { ...verdict, activity: "serving" } }), false);
  }
});
