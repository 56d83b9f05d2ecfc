/** Tests one monitor in the engine: how check results change its state, and how its recovery escalates. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { messageOf } from "../../../core/messages/journal.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { LocalContext, newLocalContext } from "../../../core/cluster/local_context.ts";
import type { RecoveryActions } from "../../../core/cluster/recovery/escalation.ts";
import type { EngineVerdict } from "../../../core/cluster/events.ts";
import { MonitorRun, newMonitor } from "../../../core/cluster/recovery/monitor_run.ts";
import type { MonitorSpec, RecoverySpec } from "../../../core/cluster/spec.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import type { ExecResult } from "../../../core/os/exec_result.ts";
import { sanitizeVerdict } from "../../../core/plugin/verdict.ts";
import { ocfVerdict } from "../../../plugins/ocf/monitor.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function bench(recovery: Partial<RecoverySpec> = {}, monitor: Partial<MonitorSpec> = {}) {
  const done: string[] = [];
  const state: { active: boolean; moving: boolean; others: boolean; leaving: boolean; shared?: string } = {
    active: true,
    moving: false,
    others: true,
    leaving: false,
  };
  const actions: RecoveryActions = {
    frozen: () => undefined,
    targetActive: () => state.active,
    targetPaused: () => false,
    targetInTransition: () => state.moving,
    otherRecoveringMonitor: () => state.shared,
    suspended: () => false,
    leaving: () => state.leaving,
    hasStarted: () => state.active,
    isUnfit: () => false,
    hasFragileDependent: () => false,
    canFailOver: () => state.others,
    reactivate: () => void done.push("reactivate"),
    failOver: () => {
      if (!state.others) return [{ group: "failover1", to: undefined, why: { kind: "no-other-target" } }];
      done.push("fail over");
      return [{ group: "failover1", to: "server2", why: { kind: "no-other-target" } }];
    },
    finalAction: (action) => void done.push(`final action ${action}`),
  };
  const spec: MonitorSpec = {
    name: "tcpw1",
    timing: "always",
    retries: 0,
    recovery: {
      target: { kind: "group", group: "failover1" },
      maxReactivations: 2,
      maxFailovers: 1,
      finalAction: "shutdown",
      onUnknown: "warn",
      ...recovery,
    },
    ...monitor,
  };
  const cluster = {
    servers: ["server1", "server2"],
    tieBreaker: true,
    witness: false,
    timing: TIMING_PRESETS.fast,
    groups: [],
    monitors: [spec],
    emergencyStop: "shutdown" as const,
  };
  const localState = newLocalContext({ me: "server1", incarnation: "1", remembers: true, nowMs: 0, seed: 1 });
  const local = new LocalContext(cluster, localState, emptyDurableState());
  const run = new MonitorRun(spec, newMonitor(spec.name), local, actions);
  run.startOrStop();
  const judge = (status: "normal" | "warning" | "error" | "unknown") => run.judge({ status, code: 6, message: "said" });
  /** Returns the scripts that were requested since the last call. */
  const scripts = () => {
    const ordered = localState.commands.flatMap((command) => command.do === "script" ? [command] : []);
    localState.commands = [];
    return ordered.map(({ request, step, count }) => ({ request, step, count }));
  };
  scripts();
  const takeMessages = () => {
    const texts = localState.reasons.map(messageOf);
    localState.reasons = [];
    return texts.join("\n");
  };
  /** The journal events of this kind since the last call of `said`. */
  const logged = (kind: string) => localState.reasons.filter((reason) => reason.kind === kind);
  return { done, state, run, judge, desk: localState, scripts, said: takeMessages, logged };
}

Deno.test("the symptom of a verdict is in the state and in the journal, until the monitor is normal again", () => {
  const { run, desk: localState } = bench();
  run.judge({ status: "error", code: 5, symptom: "connection-refused", message: "refused" });
  assert.equal(run.state.symptom, "connection-refused");
  const failure = { code: 5, symptom: "connection-refused", message: "refused" };
  assert.ok(
    localState.reasons.some((reason) => reason.kind === "monitor-error" && isDeepStrictEqual(reason.failure, failure)),
  );
  run.judge({ status: "normal", message: "well" });
  assert.equal(run.state.symptom, undefined);
});

Deno.test("recovery takes one step per failure: reactivations, failovers, then the final action once", () => {
  const { done, judge } = bench();
  for (let failure = 0; failure < 6; failure++) judge("error");
  assert.deepEqual(done, ["reactivate", "reactivate", "fail over", "final action shutdown"]);
});

Deno.test("failures within the retries trigger nothing, and one success resets their count", () => {
  const { done, judge, run } = bench({}, { retries: 2 });
  judge("error");
  judge("error");
  assert.equal(run.state.status, "offline");
  judge("normal");
  judge("error");
  judge("error");
  assert.deepEqual(done, []);
  judge("error");
  assert.equal(run.state.status, "error");
  assert.deepEqual(done, ["reactivate"]);
});

Deno.test("a normal check resets the recovery counts", () => {
  const { done, judge } = bench({ maxReactivations: 1, maxFailovers: 0, finalAction: "none" });
  judge("error");
  judge("error");
  judge("normal");
  judge("error");
  assert.deepEqual(done, ["reactivate", "final action none", "reactivate"]);
});

Deno.test("no recovery runs while the target is starting or stopping, or where it is not active", () => {
  const { done, judge, state } = bench();
  state.moving = true;
  judge("error");
  state.moving = false;
  state.active = false;
  judge("error");
  assert.deepEqual(done, []);
  state.active = true;
  judge("error");
  assert.deepEqual(done, ["reactivate"]);
});

Deno.test("a failover without an eligible standby counts as tried, and the final action follows", () => {
  const { done, judge, state } = bench({ maxReactivations: 0 });
  state.others = false;
  judge("error");
  judge("error");
  assert.deepEqual(done, ["final action shutdown"]);
});

Deno.test("for the local server as target, only the final action applies", () => {
  const { done, judge } = bench({ target: { kind: "local-server" } });
  judge("error");
  assert.deepEqual(done, ["final action shutdown"]);
});

Deno.test("an unknown result is neither a failure nor a success: it is ignored, logged or counted, as configured", () => {
  const ignored = bench({ onUnknown: "ignore" });
  ignored.judge("unknown");
  assert.equal(ignored.run.state.status, "offline");
  const warned = bench({ onUnknown: "warn" }, { retries: 1 });
  warned.judge("error");
  warned.judge("unknown");
  assert.equal(warned.run.state.status, "unknown");
  warned.judge("error");
  assert.deepEqual(warned.done, ["reactivate"], "unknown must not have wiped out the failure before it");
  assert.match(warned.logged("monitor-unknown").map(messageOf).join("\n"), /\(106 : said\)/);
  const counted = bench({ onUnknown: "recover" });
  counted.judge("unknown");
  assert.deepEqual(counted.done, ["reactivate"]);
});

Deno.test("an unknown result is reported again if its reason changes under the same code", () => {
  const { run, desk: localState } = bench({ onUnknown: "warn" });
  for (const symptom of ["no-credentials", "no-credentials", "no-zone"]) {
    run.judge({ status: "unknown", code: 5, symptom, message: symptom });
  }
  assert.deepEqual(localState.reasons.flatMap(({ failure }) => failure?.message ?? []), ["no-credentials", "no-zone"]);
});

Deno.test("the recovery script runs first, and nothing else runs meanwhile", () => {
  const { done, judge, run, scripts } = bench({ maxScripts: 2, maxReactivations: 1, maxFailovers: 0 });
  judge("error");
  judge("error");
  assert.deepEqual(scripts(), [{ request: 1, step: "script", count: 1 }]);
  run.escalation.scriptEnded(1);
  judge("error");
  assert.deepEqual(scripts(), [{ request: 2, step: "script", count: 2 }]);
  run.escalation.scriptEnded(1);
  judge("error");
  assert.deepEqual(scripts(), [], "the answer to an earlier script is not the answer to this one");
  run.escalation.scriptEnded(2, { code: 1, message: "it ended with status 3" });
  judge("error");
  judge("error");
  assert.deepEqual(done, ["reactivate", "final action shutdown"]);
});

Deno.test("a step waits for its own script, whose failure does not stop it", () => {
  const { done, judge, run, scripts, logged } = bench({
    before: ["reactivation", "failover", "finalAction"],
    maxReactivations: 1,
  });
  for (const [index, step] of (["reactivation", "failover", "finalAction"] as const).entries()) {
    judge("error");
    judge("error");
    assert.deepEqual(scripts(), [{ request: index + 1, step, count: 1 }]);
    assert.equal(done.length, index);
    run.escalation.scriptEnded(index + 1, { code: 6, message: "too slow", timedOut: true });
    assert.equal(done.length, index + 1);
  }
  assert.deepEqual(done, ["reactivate", "fail over", "final action shutdown"]);
  assert.match(messageOf(logged("recovery-script-failed")[1]!), /tcpw1.* failover .*\(6 : too slow\)/);
});

Deno.test("a step is skipped if the error, the target or the server is gone when its script ends", () => {
  const cases: [(at: ReturnType<typeof bench>) => void, kind: string][] = [
    [({ judge }) => judge("normal"), "recovery-not-needed"],
    [({ state }) => state.active = false, "recovery-unreachable"],
    [({ state }) => state.moving = true, "recovery-unreachable"],
    [({ state }) => state.leaving = true, "recovery-script-ended"],
  ];
  for (const [change, kind] of cases) {
    const at = bench({ before: ["reactivation"] });
    at.judge("error");
    change(at);
    at.run.escalation.scriptEnded(1);
    assert.deepEqual(at.done, []);
    assert.match(at.logged(kind).map(messageOf).join("\n"), /tcpw1.*reactivation|reactivation.*tcpw1/, kind);
    assert.equal(at.run.escalation.inFlight, false);
  }
});

Deno.test("a recovery of the same target by another monitor is not disturbed, and is not counted", () => {
  const { done, judge, state, run, logged } = bench({ maxReactivations: 1 });
  state.shared = "tcpw2";
  judge("error");
  assert.deepEqual([done, run.escalation.state.reactivations], [[], 0]);
  assert.deepEqual(logged("recovery-shared").map(({ monitor, other }) => [monitor, other]), [["tcpw1", "tcpw2"]]);
  delete state.shared;
  judge("error");
  assert.deepEqual(done, ["reactivate"]);
});

Deno.test("a server that is leaving runs no recovery", () => {
  const { done, judge, state } = bench();
  state.leaving = true;
  judge("error");
  assert.deepEqual(done, []);
});

Deno.test("for the local server as target, the script and the final action apply", () => {
  const { done, judge, run, scripts } = bench({ target: { kind: "local-server" }, maxScripts: 1 });
  judge("error");
  assert.deepEqual(scripts(), [{ request: 1, step: "script", count: 1 }]);
  run.escalation.scriptEnded(1);
  judge("error");
  judge("error");
  assert.deepEqual(done, ["final action shutdown"]);
});

Deno.test("a check that timed out follows its own policy, or else that for unknown results", () => {
  const late: EngineVerdict = { status: "unknown", code: 6, message: "late", timedOut: true };
  const own = bench({ onUnknown: "recover", onTimeout: "warn" });
  own.run.judge(late);
  assert.deepEqual([own.done, own.run.state.status], [[], "unknown"]);
  const ignored = bench({ onUnknown: "recover", onTimeout: "ignore" });
  ignored.run.judge(late);
  assert.deepEqual([ignored.done, ignored.run.state.status], [[], "offline"]);
  const inherited = bench({ onUnknown: "recover" });
  inherited.run.judge(late);
  assert.deepEqual(inherited.done, ["reactivate"]);
  const counted = bench({ onUnknown: "ignore", onTimeout: "recover" });
  counted.judge("unknown");
  assert.deepEqual(counted.done, []);
  counted.run.judge(late);
  assert.deepEqual(counted.done, ["reactivate"]);
});

Deno.test("a slow check is reported once, until a check is quick again", async (t) => {
  const { run, logged } = bench();
  const slow = () => logged("monitor-slow").map(({ tookMs, ofMs }) => [tookMs, ofMs]);
  const check = (ms: number) => run.judge({ status: "normal", message: "", took: { ms, ofMs: 1_000 } });
  check(800);
  assert.deepEqual(slow(), []);
  check(850);
  check(990);
  assert.deepEqual(slow(), [[850, 1_000]]);
  await wording(t, logged("monitor-slow").map(messageOf));
  check(10);
  check(900);
  assert.deepEqual(slow(), [[850, 1_000], [900, 1_000]]);
});

Deno.test("a failure that an operator forces drives the recovery until it is cleared", async (t) => {
  const { done, judge, run, said: takeMessages } = bench({ maxReactivations: 5 });
  assert.equal(run.force(true, "alice")?.kind, "monitor-not-forced");
  assert.equal(run.force(false, "alice"), undefined);
  judge("normal");
  judge("unknown");
  assert.deepEqual([done, run.state.status], [["reactivate", "reactivate"], "error"]);
  await wording(t, takeMessages());
  assert.equal(run.force(true, "bob"), undefined);
  judge("normal");
  assert.deepEqual([run.state.status, run.state.forcedBy, run.escalation.state.reactivations], ["normal", null, 0]);
});

const ADAPTIVE: Partial<MonitorSpec> = { adaptive: { shortRestart: true, oneRestart: true, keepsService: true } };
const OVERLOADED: EngineVerdict = { status: "warning", symptom: "overloaded", message: "full" };
const REFUSAL: EngineVerdict = { status: "error", symptom: "login-refused", message: "wrong password" };

for (const answer of [OVERLOADED, REFUSAL]) {
  Deno.test(`isolated failures don't add up during ${answer.symptom}`, () => {
    const { done, judge, run } = bench({}, { retries: 2 });
    for (let round = 0; round < 5; round++) {
      run.judge(answer);
      judge("error");
      judge("error");
    }
    assert.deepEqual(done, []);
    judge("error");
    assert.deepEqual(done, ["reactivate"]);
  });

  Deno.test(`${answer.symptom} resets the steps after \`successes\` checks`, () => {
    for (const [successes, next] of [[2, "reactivate"], [3, "fail over"]] as const) {
      const { done, judge, run } = bench({ maxReactivations: 1 }, { successes });
      judge("error");
      run.judge(answer);
      run.judge(answer);
      judge("error");
      assert.deepEqual(done, ["reactivate", next]);
    }
  });
}

Deno.test("a unit that is starting or stopping resets nothing", () => {
  const { done, judge, run } = bench({ maxReactivations: 1 }, { retries: 1 });
  for (let round = 0; round < 3; round++) {
    judge("error");
    run.judge({ status: "warning", symptom: "service-down", message: "activating" });
  }
  assert.deepEqual([done, run.state.hasAnswered], [["reactivate", "fail over"], null]);
});

Deno.test("a refusal ends a deferral, so the next crash recovery gets its full time", () => {
  const { done, run, desk: localState } = bench({}, ADAPTIVE);
  for (let round = 0; round < 2; round++) {
    run.judge({ status: "error", symptom: "starting", message: "recovering" });
    run.judge(REFUSAL);
    localState.nowMs += 600_000;
  }
  assert.deepEqual(done, []);
});

Deno.test("a persistent refusal runs the script once, and no explicit step", () => {
  const { done, run, scripts } = bench({ maxScripts: 1 });
  for (let round = 1; round < 6; round++) {
    run.judge(REFUSAL);
    run.escalation.scriptEnded(round);
  }
  assert.deepEqual([done, scripts().length], [[], 1]);
});

Deno.test("a service that its OCF agent reports as not running is not kept, and its symptom stays", () => {
  for (const [status, condition] of [[1, "in-doubt"], [7, "down"]] as const) {
    const { run } = bench({ finalAction: "none" }, ADAPTIVE);
    run.state.incident.failedOn = ["server2"];
    run.judge(sanitizeVerdict("ocf", ocfVerdict("db", { status, stdout: "", stderr: "" } as ExecResult)));
    assert.deepEqual([run.state.condition, run.state.symptom], [condition, "program-failed"]);
  }
});

for (const status of ["error", "warning", "unknown"] as const) {
  Deno.test(`an unknown role (${status}) holds a start back, but recovers no serving group`, () => {
    const { run, done } = bench({}, { checks: { group: "failover1", resource: "db" }, graceMs: 0 });
    const verdict = { status, symptom: "role-unknown", message: "" };
    run.judge(verdict);
    assert.deepEqual(done, []);
    run.restartAfterStart({ group: "failover1", beganMs: 0, isRestart: false });
    run.judge(verdict);
    assert.equal(run.expireGrace(false)?.symptom, "role-unknown");
  });
}

const LOCKED: EngineVerdict = { status: "warning", symptom: "lock-wait", message: "locked" };

Deno.test("each kind of evidence has its condition, and only some conditions are recovered", () => {
  const cases: [symptom: string, activity: EngineVerdict["activity"], condition: string][] = [
    ["service-down", "busy", "down"],
    ["connection-refused", undefined, "down"],
    ["connection-refused", "serving", "down"],
    ["connection-refused", "busy", "working"],
    ["connection-reset", undefined, "hung"],
    ["connection-reset", "serving", "working"],
    ["connection-reset", "starved", "working"],
    ["silent", undefined, "hung"],
    ["silent", "absent", "down"],
    ["silent", "serving", "working"],
    ["silent", "blocked", "mirror-wait"],
    ["starting", "absent", "working"],
    ["answer-wrong", "serving", "wrong-answer"],
    ["role-wrong", "blocked", "wrong-answer"],
    ["program-failed", "serving", "wrong-answer"],
    ["overloaded", "serving", "wrong-answer"],
    ["login-refused", undefined, "refused"],
  ];
  for (const [symptom, activity, condition] of cases) {
    const { run, judge, done } = bench({}, ADAPTIVE);
    judge("normal");
    run.judge({ status: "error", symptom, message: "", ...activity && { activity } });
    const steps = ["down", "hung", "wrong-answer"].includes(condition) ? ["reactivate"] : [];
    assert.deepEqual([run.state.condition, done], [condition, steps], `${symptom} ${activity}`);
  }
});

Deno.test("explicit settings decide what becomes of a stalled service whose storage hangs", () => {
  const cases: [Partial<RecoverySpec>, Partial<MonitorSpec>, condition: string, steps: string[]][] = [
    [{}, ADAPTIVE, "hung", ["fail over"]],
    [{}, { adaptive: { ...ADAPTIVE.adaptive!, oneRestart: false } }, "hung", ["reactivate"]],
    [{ onTimeout: "warn" }, ADAPTIVE, "stalled", []],
    [{ onTimeout: "ignore" }, ADAPTIVE, "stalled", []],
    [{}, {}, "busy", []],
  ];
  for (const [recovery, monitor, condition, steps] of cases) {
    const { run, done, desk } = bench(recovery, { ...monitor, retries: 1 });
    for (desk.nowMs of [0, 59_999, 60_000, 61_000]) {
      assert.deepEqual(done, []);
      run.judge({ ...LOCKED, isStorageHung: true });
    }
    assert.deepEqual([run.state.condition, done], [condition, steps]);
  }
});

Deno.test("time spent busy does not shorten the wait for a working service, nor the reverse", () => {
  const { run, desk } = bench({}, ADAPTIVE);
  const works: EngineVerdict = { status: "error", symptom: "silent", activity: "busy", message: "" };
  const conditions = [LOCKED, works, LOCKED, LOCKED, works, works].map((verdict) => {
    desk.nowMs += 60_000;
    run.judge(verdict);
    return run.state.condition;
  });
  assert.deepEqual(conditions, ["busy", "working", "busy", "stalled", "working", "hung"]);
});

Deno.test("only a monitor that asks the service can find it hung", () => {
  const group = "failover1";
  const found = [{}, { service: { group, isAutomatic: true as const } }, { service: { group } }].map((monitor) => {
    const { run } = bench({ before: ["reactivation"] }, monitor);
    run.judge({ status: "error", symptom: "silent", message: "" });
    return run.escalation.state.waiting!.why.condition;
  });
  assert.deepEqual(found, [undefined, undefined, "hung"]);
});

Deno.test("a restart whose progress can't be measured gets its full timeout", () => {
  const givenUpAfterS = (symptom: string, activity?: "unmeasured") => {
    const { run, desk } = bench({}, { ...ADAPTIVE, checks: { group: "failover1", resource: "db" }, graceMs: 120_000 });
    run.state.startTookMs = 1_000;
    run.restartAfterStart({ group: "failover1", beganMs: 0, isRestart: true });
    do {
      desk.nowMs += 1_000;
      run.judge({ status: "error", symptom, message: "", activity });
    } while (!run.expireGrace(false));
    return desk.nowMs / 1_000;
  };
  assert.equal(givenUpAfterS("connection-refused"), 5);
  assert.equal(givenUpAfterS("connection-refused", "unmeasured"), 120);
  assert.equal(givenUpAfterS("answer-wrong", "unmeasured"), 120);
});
