import assert from "node:assert/strict";
import { BLOCK_DURATION_MS } from "../../../core/agent/readiness/failed_starts.ts";
import { Readiness } from "../../../core/agent/readiness/readiness.ts";
import type { Obstacle } from "../../../core/cluster/protocol/obstacle.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";

const failure = { code: 5, message: "no" };
const FAILED = { kind: "activation-failed", resource: "db", failure };
const GAVE_UP = { kind: "deactivating", again: false, why: { kind: "monitor-error", monitor: "check", failure } };

function bench() {
  const config = { digest: "a", groups: [{ name: "g" }], witness: { name: "w" } };
  const group = { name: "g", phase: "online", awaited: null as object | null };
  const monitor = { name: "check", status: "offline" };
  const heartbeat = { groups: { g: { status: "online" } }, troubles: [] as object[] };
  const witness = { reached: true, message: "" };
  const intents: Record<string, object> = {};
  const state = {
    groups: [group],
    monitors: [monitor],
    peers: new Map([["b", { heartbeat }]]),
    durable: { intents },
    witness,
  };
  let nowMs = 0;
  let published: readonly Obstacle[] = [];
  const readiness = new Readiness({
    config: () => config as never,
    state: () => state as never,
    nowMs: () => nowMs,
    publish: (obstacles) => published = obstacles,
  });
  const step = (afterMs: number, line?: object): string => {
    nowMs += afterMs;
    if (line) readiness.readLine({ group: "g", ...line } as Reason);
    readiness.stepped();
    readiness.publish();
    return published.map(({ kind, blocks }) => blocks ? `${kind} blocks` : kind).join();
  };
  return { config, group, monitor, heartbeat, witness, intents, step };
}

Deno.test("readiness: a failed start blocks for a while, and warns until it is cleared", () => {
  const { step, config, intents } = bench();
  assert.equal(step(0, { ...FAILED, next: 2 }), "");
  assert.equal(step(0, { ...FAILED, failure: { ...failure, symptom: "no-lease" } }), "");
  assert.equal(step(0, { ...FAILED, failure: { ...failure, symptom: "replica-behind" } }), "");
  for (const kind of ["online", "operator-resets"]) {
    assert.deepEqual([step(0, FAILED), step(BLOCK_DURATION_MS), step(0, { kind })], ["start blocks", "start", ""]);
  }
  step(0, FAILED);
  config.digest = "b";
  const moveFreezeThawStopStart = [{ to: "b" }, { frozen: {} }, {}, { run: false }, {}].map((intent, version) => {
    intents.g = { version, run: true, by: "alice", ...intent };
    return step(0);
  });
  assert.deepEqual(moveFreezeThawStopStart, ["start", "start", "start", "start", ""]);
});

Deno.test("readiness: a monitor that never passed is a failed start, and one that fails later is not", () => {
  for (const [status, expected] of [["offline", "start"], ["normal", ""]] as const) {
    const { step, group, monitor } = bench();
    group.awaited = { monitors: ["check"] };
    step(0);
    [group.awaited, monitor.status] = [null, status];
    step(0, { kind: "online" });
    monitor.status = "error";
    assert.equal(step(0, GAVE_UP), expected);
  }
});

Deno.test("readiness: a check that fails right away on the next server too is not held against this one", () => {
  for (const [servedMs, expected] of [[1_000, ""], [60_000, "start blocks"]] as const) {
    const { step, group, heartbeat } = bench();
    group.awaited = { monitors: ["check"] };
    step(0);
    Object.assign(group, { awaited: null, phase: "deactivating" });
    step(0, FAILED);
    step(servedMs);
    heartbeat.troubles = [{ kind: "monitor-error", name: "check" }];
    assert.equal(step(0), expected);
  }
});

Deno.test("readiness: a vote counts as unreachable after five seconds", () => {
  const { step, witness } = bench();
  witness.reached = false;
  assert.deepEqual([step(0), step(4_999), step(1)], ["", "", "vote"]);
  witness.reached = true;
  assert.equal(step(0), "");
});
