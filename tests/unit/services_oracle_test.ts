/** Each rule of the oracle fails when it should, and only then. `tests/lab/shapes/sabotages.ts` shows it for real. */
import assert from "node:assert/strict";
import { failoversDue } from "../lab/shapes/expectations.ts";
import { violationsOf } from "../lab/shapes/oracle.ts";
import { parsePlan } from "../lab/shapes/plan.ts";

const PAUSES = { toleratesMs: 6_000, pauses: true, warnsOfPower: false };
const STOPS = { toleratesMs: 6_000, pauses: false, warnsOfPower: false };
const WARNED = { toleratesMs: 1_900, pauses: false, warnsOfPower: true };

const planOf = (steps, shapes = "simple") =>
  parsePlan([`debian 12, 2 servers, ${shapes}`, steps].filter(Boolean).join("; "));
const range = (fromS, toS, everyMs) =>
  Array.from({ length: (toS - fromS) * 1_000 / everyMs + 1 }, (_, index) => fromS * 1_000 + index * everyMs);
const run = (server, fromS, toS, role = "app") => ({ group: "simple", role, server, actsMs: range(fromS, toS, 100) });
const samples = (toS, served, agent = { verdict: "critical", problems: [] }) =>
  range(0, toS, 1_000).map((atMs) => ({ atMs, agents: { n1: agent }, served: served ? { simple: served } : {} }));

const MOVED = { runs: [run("n1", -5, 1), run("n2", 2, 30)] };

/** Returns the violated rules of an episode that differs from a quiet one by `changes`. */
function violated(steps, changes = {}, prediction = PAUSES) {
  const plan = planOf(steps);
  const { status, isApplied } = changes;
  const record = {
    ...{ plan, predictions: { simple: prediction }, before: { simple: "n1" }, runs: [run("n1", -5, 30)] },
    ...{ samples: samples(30, "n2"), powerActions: [], logs: "", healedMs: 20_000, leftovers: [], takeovers: [] },
    commands: status === undefined
      ? []
      : [{ step: plan.steps[0], fromMs: 0, toMs: 3_000, status, output: "", isApplied }],
    ...changes,
  };
  return violationsOf(record).map(({ rule }) => rule).join(" ");
}

Deno.test("oracle: one action of an old process after a new one began is an overlap, and a pause is none", () => {
  const after = (old) => violated("partition n1 +0", { runs: [old, run("n2", 10, 30)] });
  assert.equal(after(run("n1", -5, 10)), "");
  assert.equal(after({ ...run("n1", -5, 8), actsMs: [-5_000, 8_000, 25_000] }), "overlap");
  assert.equal(after(run("n1", -5, 11, "worker")), "overlap");
  assert.equal(after(run("n2", 9, 11)), "overlap");
  assert.equal(after(run("n2", 9, 11, "worker")), "");
  assert.equal(violated("long-outage +15", { runs: [{ ...run("n1", -5, 8), actsMs: [-5_000, 8_000, 16_000] }] }), "");
});

Deno.test("oracle: an operator's restart of a script that does not wait excuses an overlap only on that server", () => {
  const group = "init-script-su";
  const overlaps = (steps, server) => {
    const runs = [run("n1", -5, 11), run(server, 10, 30)].map((one) => ({ ...one, group }));
    const changes = { plan: planOf(steps, group), runs, predictions: { [group]: PAUSES }, before: { [group]: "n1" } };
    return violated("", changes).includes("overlap");
  };
  const restart = `service-restart ${group} +0`;
  assert.deepEqual([overlaps(restart, "n1"), overlaps(restart, "n2"), overlaps("", "n1")], [false, true, true]);
});

Deno.test("oracle: a restart needs a step that justifies it", () => {
  const justified = ["crash simple +0", "agent-kill n1 +0", "drain n1 on n2 +0", "power n2 +1; cut-witness n1 +0"];
  for (const steps of justified) assert.equal(violated(steps, { ...MOVED, samples: samples(30, "n1") }), "", steps);
  const needless = ["", "agent-restart n1 +0", "reboot n2 +1; agent-kill n2 +0", "cut-peer n1 +0", "typo on n1 +0"];
  for (const steps of needless) assert.equal(violated(steps, MOVED), "restart", steps);
});

Deno.test("oracle: a loss of quorum may restart only what baton check said it would", () => {
  assert.equal(violated("long-outage +15", MOVED, PAUSES), "restart");
  assert.equal(violated("long-outage +15", MOVED, STOPS), "");
  assert.equal(violated("short-outage +5", MOVED, STOPS), "restart");
  assert.equal(violated("short-outage +5", MOVED, WARNED), "");
});

Deno.test("oracle: a power action needs both self-fencing and a warning", () => {
  const rebooted = { powerActions: ["n1"] };
  assert.equal(violated("long-outage +15", rebooted, WARNED), "");
  assert.equal(violated("long-outage +15", rebooted, PAUSES), "power");
  assert.equal(violated("partition n1 +0", rebooted, STOPS), "power");
  assert.equal(violated("hang simple +0; partition n1 +0", rebooted, STOPS), "");
  assert.equal(violated("daemon-reload n1 +0", rebooted, WARNED), "power");
  assert.equal(violated("agent-kill n2 +0", rebooted, WARNED), "power");
});

Deno.test("oracle: a failover must come before the healing", () => {
  assert.equal(violated("power n1 +0"), "");
  assert.equal(violated("partition n1 +0", { samples: samples(30, "n1") }), "failover");
  const rebooted = { samples: samples(30, "n1"), powerActions: ["n1"] };
  assert.equal(violated("agent-hang n1 +0", rebooted, WARNED), "");
  assert.equal(violated("partition n1 +0", rebooted, WARNED), "failover");
  assert.equal(violated("power n1 +0", { samples: samples(30, "n2").slice(21) }), "failover");
});

Deno.test("oracle: a failover is due only if the rest of the cluster is intact and free to act", () => {
  const due = (steps) => failoversDue(planOf(steps, "simple+exec"), []).map(({ group }) => group).join(" ");
  assert.equal(due("crash simple +1; agent-hang n1 +0"), "simple exec");
  assert.equal(due("freeze exec on n1 +1; power n1 +0"), "simple");
  const none = ["power n1 +1; heal n1 +0", "reboot n2 +1; power n1 +0", "power n1 +1; long-outage +0"];
  for (const steps of [...none, "drain n2 on n1 +1; power n1 +0", "agent-hang n1 +1; agent-kill n1 +0"]) {
    assert.equal(due(steps), "", steps);
  }
});

Deno.test("oracle: status 0 means done, and a command on a healthy cluster succeeds", () => {
  assert.equal(violated("move simple n2 on n1 +0", { ...MOVED, status: 0 }), "");
  assert.equal(violated("drain n1 on n2 +0", { ...MOVED, status: 0 }), "");
  assert.equal(violated("edit simple on n1 +0", { status: 0, isApplied: true }), "");
  assert.equal(violated("typo on n1 +0", { status: 2 }), "");
  assert.equal(violated("move simple n2 on n1 +0; crash simple +0", { status: 1 }), "");
  assert.equal(violated("move simple n2 on n1 +0", { status: "lost" }), "");
  for (
    const steps of ["move simple n2 on n1", "drain n1 on n2", "stop simple on n1", "edit simple on n1", "typo on n1"]
  ) {
    assert.equal(violated(`${steps} +0`, { status: 0, isApplied: false }), "exit-status", steps);
  }
  for (const status of [1, "endless"]) assert.equal(violated("move simple n2 on n1 +0", { status }), "exit-status");
});

Deno.test("oracle: OK without service is tolerated only while a fault may be unnoticed, or on request", () => {
  const ok = (...kinds) => ({ verdict: "ok", problems: kinds.map((kind) => ({ kind })) });
  assert.equal(violated("", { samples: samples(15, undefined, ok()) }), "");
  assert.equal(violated("", { samples: samples(16, undefined, ok()) }), "false-ok");
  assert.equal(violated("", { samples: samples(30, undefined, ok("group-stopped")) }), "");
});

Deno.test("oracle: crashes, leftovers, a missing recovery and a false standby are violations", () => {
  const exited = (how) => ({ logs: `systemd[1]: baton.service: Main process exited, ${how}` });
  assert.equal(violated("", exited("code=killed, status=9/KILL")), "");
  assert.equal(violated("", exited("code=killed, status=11/SEGV")), "agent-crash");
  assert.equal(violated("", { logs: "Internal error in the agent: x is undefined" }), "agent-crash");
  assert.equal(violated("", { leftovers: ["n2 has the address"] }), "leftover");
  assert.equal(violated("", { unhealthy: "n1 reports group-down" }), "recovery");
  assert.equal(violated("", { takeovers: [{ group: "simple", server: "n2", failure: "no start" }] }), "standby");
});

/** The same for a shape of Windows. A run is its server, start, end and further facts. */
function violatedOnWindows(group, steps, runs, changes = {}) {
  return violated("", {
    plan: parsePlan(`windows, 2 servers, ${group}; ${steps.replace("NAME", group)} +0`),
    ...{ predictions: { [group]: WARNED }, before: { [group]: "n1" }, samples: [] },
    runs: runs.map(([server, fromS, toS, more]) => ({ ...run(server, fromS, toS), group, ...more })),
    ...changes,
  });
}

Deno.test("oracle: on Windows, no warning excuses a power action where a kill would do", () => {
  const after = (shape) => violatedOnWindows(shape, "long-outage", [], { powerActions: ["n1"] });
  assert.deepEqual(["quick", "pausable-batch", "slow-batch"].map(after), ["power", "power", ""]);
});

Deno.test("oracle: Baton adds no restart to a crash recovery or to an administrator's work", () => {
  const [once, twice] = [[["n1", -5, 0], ["n1", 6, 30]], [["n1", -5, -1], ["n1", 1, 8], ["n2", 9, 30]]];
  for (const [shape, steps] of [["crash-recovery", "crash NAME"], ["quick", "redeploy NAME on n1"]]) {
    assert.deepEqual([once, twice].map((runs) => violatedOnWindows(shape, steps, runs)), ["", "restart"], steps);
  }
  assert.equal(violatedOnWindows("quick", "crash NAME", twice), "");
  assert.equal(violatedOnWindows("sql-server", "refuse-login NAME", once), "restart");
  assert.equal(violatedOnWindows("quick", "service-stop NAME on n1", once), "restart");
  assert.equal(violatedOnWindows("quick", "service-stop NAME on n1", [["n1", -5, 0], ["n1", 61, 70]]), "");
});

Deno.test("oracle: on Windows, a hang is short, and a group that goes online serves", () => {
  const seen = (onlineS, servesS) =>
    range(0, 40, 1_000).map((atMs) => ({
      atMs,
      served: atMs >= 1_000 * servesS ? { quick: "n1" } : {},
      agents: {
        n1: {
          problems: [],
          groups: [{ name: "quick", active: "n1", state: atMs < 1_000 * onlineS ? "starting" : "online" }],
        },
      },
    }));
  const after = (...times) => violatedOnWindows("quick", "hang NAME", [], { samples: seen(...times) });
  assert.deepEqual([after(20, 21), after(35, 35), after(5, 20)], ["", "recovery", "false-online"]);
});

Deno.test("oracle: on Windows, an announced pause, a switch that fires and lost output are violations", () => {
  const after = (steps, logs) => violatedOnWindows("quick", steps, [], { logs, healedMs: 0 });
  assert.equal(after("long-outage", "Pausing quick: the lease has expired."), "false-pause");
  assert.equal(after("long-outage", "quick can't be paused"), "");
  assert.equal(after("agent-stop n1", '{"kind":"switch-fired","group":"quick"}'), "switch");
  assert.equal(after("agent-hang n1 +9; heal n1", '{"kind":"switch-fired","group":"quick"}'), "");
  const mute = [["n1", -5, 30, { lostLines: 9 }]];
  assert.equal(violatedOnWindows("batch", "baton-restart n1", mute), "output");
  assert.equal(violatedOnWindows("batch", "upgrade NAME on n1", mute), "");
});
