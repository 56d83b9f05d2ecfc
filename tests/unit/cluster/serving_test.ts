/** Whether a group serves, by the verdicts of its monitors. The engine here makes an error of the first failure. */
import assert from "node:assert/strict";
import { serverStateSchema } from "../../../core/agent/schemas.ts";
import { troublesForHeartbeat } from "../../../core/cluster/protocol/trouble.ts";
import { STATUS } from "../../../core/cluster/groups/phase.ts";
import { ServingTracker } from "../../../core/cluster/recovery/serving_tracker.ts";
import { serviceOf } from "../../../core/config/checked_service.ts";
import { problemsOf, verdictOf } from "../../../core/problems/problems.ts";
import { serves } from "../../../core/problems/troubles.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { healthy, viewAfter } from "../problems/healthy.ts";

const PLUGINS = Object.fromEntries(
  await Promise.all(Object.entries(builtIns.monitor).map(async ([type, load]) => [type, (await load()).default])),
);
const HANGS = { status: "unknown", timedOut: true, took: { ms: 2_000 } };
const [PASSES, FAILS] = [{ status: "normal" }, { status: "error" }];

/** `monitors`: the type of each by its name. The one called `watch` has come with its resource. */
function watched(types: Record<string, string> = { check: "script" }, more: object = {}, healthy: string[] = []) {
  const group = {
    name: "g",
    phase: "online",
    get status() {
      return STATUS[this.phase];
    },
    epoch: 3,
    awaited: null as object | null,
    spec: { resources: [] },
  };
  const monitors = Object.keys(types).map((name) => ({ name, status: "offline", forcedBy: null, message: "" }));
  const configs = Object.entries(types).map(([name, type]) => ({
    name,
    type,
    plugin: PLUGINS[type] ?? {},
    options: new Map(),
    timing: type === "port443" ? "always" : "active",
    retries: 0,
    companion: name === "watch",
    recovery: { target: { kind: "group", group: "g" } },
    ...more,
  }));
  const lines: Record<string, unknown>[] = [];
  const specs = configs.map((config) => {
    const served = serviceOf(config, [{ name: "g", healthy: { monitors: healthy } }]);
    return { ...config, service: served && { group: served, isAutomatic: config.companion } };
  });
  const local = { nowMs: 0, spec: { monitors: specs }, log: (line) => lines.push(line) };
  const watch = new ServingTracker(new Map(), local, [group], monitors);
  /** Gives `times` verdicts, 3 s apart. `then`: what else the step does. */
  const check = (verdict: { status: string }, times = 1, name = "check", then = () => {}) => {
    for (let time = 0; time < times; time++) {
      local.nowMs += 3_000;
      watch.observe(specs.find((one) => one.name === name)!, { message: "", ...verdict }, () => {
        monitors.find((one) => one.name === name)!.status = verdict.status;
      });
      then();
      watch.logChanges();
    }
  };
  const troubles = () => watch.troubles().map(({ kind, unserved }) => `${kind}${unserved ? " unserved" : ""}`);
  return { group, monitors, lines, check, troubles };
}

Deno.test("serving: a service that has not answered for long does not serve, until it answers", () => {
  const { check, troubles, lines } = watched({ check: "script", watch: "service" });
  check(PASSES, 1, "watch");
  check(PASSES);
  check(HANGS, 3);
  assert.deepEqual([troubles(), lines], [[], []], "8 s are not long");
  check(HANGS, 3);
  assert.deepEqual(troubles(), ["unchecked unserved"]);
  check(PASSES);
  assert.deepEqual(troubles(), []);
  assert.deepEqual(
    lines.map(({ kind, passedAgoMs, failedAgoMs, again }) => [kind, passedAgoMs ?? again, failedAgoMs]),
    [
      ["service-fails", 12_000, 11_000],
      ["service-answers", true, undefined],
    ],
  );
});

Deno.test("serving: a group that follows a leader on this machine does not serve once that check fails", () => {
  const told = (url: string, healthy: string[]) => {
    const more = { timing: "always", options: new Map([["server1", { url }]]) };
    const { check, lines } = watched({ check: "http" }, more, healthy);
    check(PASSES);
    check(FAILS);
    return lines.map(({ kind }) => kind);
  };
  assert.deepEqual(told("http://127.0.0.1:8008/primary", ["check"]), ["service-fails"]);
  assert.deepEqual(told("http://127.0.0.1:8008/primary", []), []);
  assert.deepEqual(told("http://upstream.example.com/", ["check"]), []);
});

Deno.test("serving: what says nothing about the service takes no group out", () => {
  const after = (type: string, verdict: { status: string; symptom?: string }) => {
    const { check, troubles, lines } = watched({ check: type });
    check(verdict, 20);
    assert.deepEqual(lines, []);
    return troubles();
  };
  assert.deepEqual(after("aws-vip", HANGS), []);
  assert.deepEqual(after("my-drop-in", { status: "unknown", symptom: "throttled" }), []);
  assert.deepEqual(after("script", { status: "unknown", symptom: "program-missing" }), ["unchecked"]);
  assert.deepEqual(after("aws-my-drop-in", HANGS), [], "as in 0.3.0");
  assert.deepEqual(after("port443", HANGS), []);
  assert.deepEqual(after("port443", FAILS), ["monitor-error"]);
  assert.deepEqual(after("aws-instance-event", FAILS), ["monitor-error"]);

  const { check, troubles } = watched({ check: "script", other: "http" });
  check(PASSES, 1, "other");
  check(HANGS, 20);
  assert.deepEqual(troubles(), [], "another check passes");
});

Deno.test("serving: an error counts although its recovery has reset the monitor; a forced one does not", () => {
  const { check, lines, group, monitors, troubles } = watched();
  check(PASSES);
  check(FAILS, 1, "check", () => [group.phase, monitors[0]!.status] = ["deactivating", "offline"]);
  Object.assign(group, { phase: "online", awaited: {} });
  check(FAILS, 3);
  check(PASSES, 2);
  assert.deepEqual(lines.map(({ kind, again }) => [kind, again]), [
    ["service-fails", undefined],
    ["service-answers", false],
  ]);
  group.awaited = null;
  Object.assign(monitors[0]!, { forcedBy: "alice" });
  check(FAILS);
  assert.deepEqual([lines.length, troubles()], [2, []]);
});

Deno.test("troubles: a standby is critical with its carrier, and only the carrier is taken out", () => {
  const file = ["cluster servers=server1,server2 witness", "group failover1 servers=server2,server1"];
  const seen = { ...healthy(), view: viewAfter(...file, "monitor tcp1 target=failover1", "start all", "run 10s") };
  const [group] = seen.view.groups;
  assert.deepEqual([verdictOf(problemsOf(seen)), serves(seen, group!), serves(seen, group!, "server1")], [
    "ok",
    true,
    false,
  ]);
  for (const kind of ["monitor-error", "resource-down", "unchecked"] as const) {
    seen.troubles = [{ server: "server2", kind, group: "failover1", name: "tcp1", unserved: true }];
    assert.deepEqual([verdictOf(problemsOf(seen)), serves(seen, group!)], ["critical", false], kind);
  }
});

Deno.test("troubles: a heartbeat stays small, names each group first, and is not refused for a new kind", () => {
  const one = (group: string) => ({ kind: "monitor-error", group, name: "m", message: "x".repeat(9_000) } as const);
  const told = troublesForHeartbeat([...Array.from({ length: 50 }, () => one("a")), one("b")]);
  assert.deepEqual(told.slice(0, 2).map(({ group }) => group), ["a", "b"]);
  assert.ok(JSON.stringify(told).length < 1_000);
  const voteTransfer = { held: {}, closed: {}, unsure: [], detectionMs: 1 };
  const news = { votes: [], voterSet: [], leaving: false, left: false, third: false, detectionMs: 1, voteTransfer };
  const read = serverStateSchema.parse({ ...news, troubles: [{ ...told[0], kind: "newer" }, 7, ...told] });
  assert.deepEqual(read.troubles, told);
});

Deno.test("serving: a monitor that only reports raises the alarm, and the group still serves", () => {
  const recovery = { target: { kind: "group", group: "g" }, maxReactivations: 0, maxFailovers: 0, finalAction: "none" };
  const { check, troubles, lines } = watched(undefined, { recovery });
  check(FAILS, 3);
  assert.deepEqual([troubles(), lines], [["monitor-error"], []]);
});

Deno.test("serving: a service that is kept up serves, unless it says that it is starting", () => {
  const { check, troubles, monitors: [monitor] } = watched();
  check(FAILS);
  assert.deepEqual(troubles(), ["monitor-error unserved"]);
  check(FAILS, 1, "check", () => void Object.assign(monitor!, { condition: "in-doubt" }));
  assert.deepEqual(troubles(), ["monitor-error"]);
  check(FAILS, 1, "check", () => void Object.assign(monitor!, { symptom: "starting" }));
  assert.deepEqual(troubles(), ["monitor-error unserved"]);
});

Deno.test("serving: the troubles follow from the state, before and after the journal is written", () => {
  const { check, troubles, monitors: [monitor] } = watched();
  const sent = (verdict: { status: string }, state = {}) => {
    let during: string[] = [];
    check(verdict, 1, "check", () => {
      Object.assign(monitor!, state);
      during = troubles();
    });
    assert.deepEqual(during, troubles());
    return during;
  };
  assert.deepEqual(sent(PASSES), []);
  assert.deepEqual(sent(FAILS), ["monitor-error unserved"]);
  assert.deepEqual(sent(FAILS, { condition: "in-doubt" }), ["monitor-error"]);
  assert.deepEqual(sent(FAILS, { condition: "hung" }), ["monitor-error unserved"]);
  assert.deepEqual(sent(PASSES), []);
  assert.deepEqual([1, 2, 3, 4].flatMap(() => sent(HANGS)), ["unchecked unserved"]);
});

Deno.test("serving: the type declares what it observes, whatever its name is", () => {
  const after = (type: string, observes: string) => {
    const { check, troubles } = watched({ check: type }, { plugin: { observes } });
    check(FAILS);
    return troubles();
  };
  assert.deepEqual(after("aws-my-app", "service"), ["monitor-error unserved"]);
  assert.deepEqual(after("nlb-target", "infrastructure"), ["monitor-error"]);
});

Deno.test("serving: every built-in monitor type declares what it observes", () => {
  assert.deepEqual(Object.keys(PLUGINS).filter((type) => PLUGINS[type].observes === undefined), []);
});
