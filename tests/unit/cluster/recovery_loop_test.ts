/** Tests the detection of recovery loops, in which each recovery fixes a monitor only for a while. */
import { strict as assert } from "node:assert";
import { type Reason, warning } from "../../../core/cluster/reasons.ts";
import { Escalation, newEscalation, type RecoveryActions } from "../../../core/cluster/recovery/escalation.ts";
import type { LocalContext } from "../../../core/cluster/local_context.ts";
import type { MonitorSpec } from "../../../core/cluster/spec.ts";

const HOUR_MS = 3_600_000;
const failed = { kind: "monitor-error", monitor: "httpw1", failure: { message: "said" } } as const;

function bench() {
  const reasons: Reason[] = [];
  const local = { nowMs: 0, me: "server1", log: (reason: Reason) => reasons.push(reason), issueCommand: () => {} };
  const actions: RecoveryActions = {
    frozen: () => undefined,
    targetActive: () => true,
    targetInTransition: () => false,
    otherRecoveringMonitor: () => undefined,
    suspended: () => false,
    leaving: () => false,
    reactivate: () => {},
    failOver: () => [],
    finalAction: () => {},
  };
  const spec = {
    name: "httpw1",
    recovery: { target: { kind: "group", group: "web" }, maxReactivations: 3, maxFailovers: 1, finalAction: "none" },
  } as unknown as MonitorSpec;
  const escalation = new Escalation(spec, newEscalation(), local as unknown as LocalContext, actions);
  /** Runs one error, a recovery of `steps` steps, and the return to normal. */
  const episode = (afterMs: number, steps = 1) => {
    local.nowMs += afterMs;
    for (let step = 0; step < steps; step++) escalation.escalate(failed);
    escalation.clear();
  };
  const loops = () => reasons.filter(({ kind }) => kind === "recovery-loops");
  return { escalation, episode, loops };
}

Deno.test("recovery: repeated recoveries within an hour are reported, once an hour", () => {
  const { episode, loops, escalation } = bench();
  for (let count = 0; count < 4; count++) episode(60_000);
  assert.deepEqual([loops().length, escalation.recoveriesLastHour], [0, 4]);
  episode(60_000);
  assert.deepEqual(loops(), [warning({ kind: "recovery-loops", monitor: "httpw1", times: 5 })]);
  for (let count = 0; count < 20; count++) episode(60_000);
  assert.equal(loops().length, 1);
  for (let count = 0; count < 60; count++) episode(60_000);
  assert.equal(loops().length, 2);
});

Deno.test("recovery: steps of one recovery, and recoveries that are far apart, are no loop", () => {
  const { episode, loops, escalation } = bench();
  episode(60_000, 5);
  assert.equal(escalation.recoveriesLastHour, 1);
  for (let count = 0; count < 20; count++) episode(HOUR_MS / 3);
  assert.deepEqual([loops(), escalation.recoveriesLastHour], [[], 3]);
  escalation.reset();
  assert.deepEqual([escalation.recoveriesLastHour, escalation.state.recoveries], [0, 21], "a counter never goes back");
});
