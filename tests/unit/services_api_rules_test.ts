/** Each rule of the oracle for faults of the EC2 API fails when it should, and only then. */
import assert from "node:assert/strict";
import { API_RULES } from "../lab/shapes/api_rules.ts";
import { failoversDue } from "../lab/shapes/expectations.ts";
import { parsePlan } from "../lab/shapes/plan.ts";

const END_S = 80;
const planOf = (steps) => parsePlan(`debian 12, 2 servers, simple, aws-vip; ${steps}`);
const run = (server, fromS, toS) => ({ group: "simple", role: "app", server, actsMs: [fromS * 1_000, toS * 1_000] });
const call = (kind, atMs) => ({ atMs, server: "n1", action: "ReplaceRoute", kind, outcome: "ok" });

/**
 * Returns whether a rule is violated. The API recovers after 50 s. Nobody serves in the seconds of `gap`, the agents on
 * the `live` servers report the `problems`, and the address leads to n1.
 */
function violates(rule, steps, { gap = [0, 0], live = ["n1", "n2"], problems = [], runs = [], calls = [] } = {}) {
  const samples = Array.from({ length: END_S }, (_, second) => ({
    atMs: second * 1_000,
    agents: Object.fromEntries(live.map((server) => [server, { problems }])),
    served: second >= gap[0] && second < gap[1] ? {} : { simple: "n1" },
    leadsTo: "n1",
  }));
  const api = { healedMs: 50_000, calls };
  const record = { plan: planOf(steps), before: { simple: "n1" }, samples, runs, api, healedMs: 60_000 };
  return API_RULES[rule](record).length > 0;
}

Deno.test("API rules: a fault, and a move to a server that it hits, cost clients nothing", () => {
  const free = [
    "api-no-reads +30",
    "api-hang +1; agent-restart n1 +30",
    "api-down +1; reboot n2 +30",
    "api-down +1; move simple n2 on n1 +30",
    "api-cut n2 +1; drain n1 on n1 +30",
    "api-down +20; crash simple +10",
  ];
  for (const steps of free) {
    assert.deepEqual([violates("api-gap", steps), violates("api-gap", steps, { gap: [3, 5] })], [false, true], steps);
  }
  const costly = [
    "api-down +1; crash simple +30",
    "api-cut n1 +1; move simple n2 on n1 +30",
    "api-no-reads +1; drain n1 on n1 +30",
    "move simple n2 on n1 +0.1; api-down +30",
  ];
  for (const steps of costly) assert.ok(!violates("api-gap", steps, { gap: [3, 5] }), steps);
  assert.ok(!violates("api-gap", "api-down +1; drain n1 on n1 +30", { gap: [51, 54] }));
});

Deno.test("API rules: a live server serves if it has the address, or can get it", () => {
  const reboot = "api-down +1; reboot n1 +30";
  assert.ok(violates("api-wait", reboot, { gap: [1, 25] }));
  assert.ok(!violates("api-wait", reboot, { gap: [1, 20] }));
  assert.ok(!violates("api-wait", reboot, { gap: [1, 50], problems: [{ kind: "no-majority" }] }));
  assert.ok(!violates("api-wait", reboot, { gap: [1, 50], problems: [{ kind: "group-stopped" }] }));
  const survivor = (fault, toS) => violates("api-wait", `${fault} +1; power n1 +30`, { gap: [1, toS], live: ["n2"] });
  assert.deepEqual(["api-down", "api-cut n2", "api-late"].filter((fault) => survivor(fault, 50)), []);
  assert.deepEqual([survivor("api-cut n1", 35), survivor("api-no-reads", 35)], [true, true]);
  assert.ok(!survivor("api-no-reads", 25));
  assert.deepEqual(failoversDue(planOf("api-down +1; power n1 +30"), []), []);
});

Deno.test("API rules: clients are served within 10 s of the recovery, or of the last late change", () => {
  const late = (steps, toS) => violates("api-recovery", steps, { gap: [1, toS] });
  assert.deepEqual([60, 63].map((toS) => late("api-down +1; power n1 +30", toS)), [false, true]);
  assert.deepEqual([68, 71].map((toS) => late("api-late +1; power n1 +30", toS)), [false, true]);
  assert.ok(!late("api-down +48; power n1 +2", 63));
});

Deno.test("API rules: a restart in place may read and make dry runs, but request no change", () => {
  const restart = "api-down +1; agent-restart n1 +3; crash simple +30";
  assert.ok(violates("api-change", restart, { calls: [call("change", 5_000)] }));
  assert.ok(!violates("api-change", restart, { calls: [call("read", 5_000), call("dry run", 5_000)] }));
  const agentAfter = (gapS) => `api-cut n1 +1; resource-restart simple on n1 +${gapS}; agent-restart n1 +30`;
  assert.ok(violates("api-change", agentAfter(6), { calls: [call("change", 9_000)] }));
  for (const steps of [agentAfter(2), "api-down +1; reboot n1 +30", "api-down +1; crash simple +3; crash simple +30"]) {
    assert.ok(!violates("api-change", steps, { calls: [call("change", 5_000)] }), steps);
  }
});

Deno.test("API rules: a group may move away and back, but no further", () => {
  const runs = [run("n1", -5, 1), run("n2", 2, 7), run("n1", 8, 20), run("n2", 21, END_S)];
  assert.ok(violates("bounce", "api-down +1; reboot n1 +30", { runs }));
  assert.ok(!violates("bounce", "api-down +1; reboot n1 +30", { runs: runs.slice(0, 3) }));
});

Deno.test("API rules: calls keep to the rates at which EC2 refills its buckets", () => {
  const exceeds = (kind, everyMs) =>
    violates("api-rate", "api-down +30", { calls: Array.from({ length: 500 }, (_, at) => call(kind, at * everyMs)) });
  assert.deepEqual([exceeds("change", 200), exceeds("change", 190), exceeds("dry run", 190)], [false, true, true]);
  assert.deepEqual([exceeds("read", 50), exceeds("read", 45)], [false, true]);
});

Deno.test("API rules: the status names AWS while a running service lacks only its address", () => {
  const hides = (what, server, toS) =>
    violates("api-status", "api-down +1; power n1 +30", {
      ...{ live: ["n2"], gap: [1, toS], runs: [run(server, 11, toS)] },
      problems: [{ kind: "group-down", what }],
    });
  assert.ok(hides("simple is starting", "n2", 30));
  assert.ok(!hides("simple waits for EC2", "n2", 30));
  assert.ok(!hides("simple is starting", "n2", 20));
  assert.ok(!hides("simple is starting", "n1", 30));
});
