import assert from "node:assert/strict";
import type { DrillHow } from "../../../core/cluster/reasons/drill.ts";
import { type DrillHindrance, hindranceText, planDrill } from "../../../core/features/drill/refusals.ts";
import type { Seen } from "../../../core/problems/seen.ts";
import { healthy, viewAfter } from "./healthy.ts";

function hindrance(seen: Seen, how: DrillHow = "move", group = "failover1"): DrillHindrance {
  const plan = planDrill(seen, group, how);
  assert.ok("kind" in plan, JSON.stringify(plan));
  return plan;
}

function text(seen: Seen, how?: DrillHow, group?: string): string {
  return hindranceText(hindrance(seen, how, group));
}

const THREE = ["cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s"];

Deno.test("drill: in a cluster that is well, each kind has its servers", () => {
  for (const how of ["move", "agent", "isolation", "power"] as const) {
    assert.deepEqual(planDrill(healthy(), "failover1", how), { carrier: "server1", reserve: ["server2"] });
  }
});

Deno.test("drill: refused without a reserve, with a critical problem, frozen, stopped, or drained", () => {
  const cases: [RegExp, ...string[]][] = [
    [/^drill refused: failover1 has no eligible standby; next step: /, "drain server2", "drain server3", "run 1s"],
    [/^drill refused: failover1 is in maintenance mode \(frozen\)/, "freeze failover1", "run 1s"],
    [/^drill refused: alice has stopped failover1/, "stop failover1", "run 1s"],
    [/^drill refused: alice has drained server2 \(kernel\)/, 'drain server2 "kernel"', "run 1s"],
  ];
  for (const [expected, ...commands] of cases) {
    assert.match(text({ view: viewAfter(...THREE, ...commands) }), expected);
  }
  const seen = healthy();
  seen.stateFolder = "no space left on device";
  assert.match(text(seen), /^drill refused: server1 can't use its state directory/);
  assert.match(text(healthy(), "move", "shop"), /^there is no group shop; the groups are failover1$/);
});

Deno.test("drill: a server is lost only while every vote and the fence are there; a move needs less", () => {
  const silent = healthy();
  Object.assign(silent.view.witness!, { reached: false });
  Object.assign(silent.witness!, { reached: false, message: "timed out" });
  assert.ok(!("kind" in planDrill(silent, "failover1", "move")));
  assert.match(text(silent, "agent"), /^drill refused: the witness votes is unreachable/);
  const late = healthy();
  late.view.groups[0]!.byHand = true;
  assert.ok(!("kind" in planDrill(late, "failover1", "move")));
  assert.match(text(late, "isolation"), /failover1 does not fail over automatically/);
});

Deno.test("drill: a server is not lost if the others would be no majority without it", () => {
  const pair = { view: viewAfter("cluster servers=server1,server2", "group failover1", "start all", "run 5s") };
  assert.ok(!("kind" in planDrill(pair, "failover1", "move")));
  assert.match(text(pair, "agent"), /^drill refused: without server1, 1 of 2 votes remain; a failover needs 2$/);
  const further = ["cluster servers=server1,server2 tie-breaker", "group failover1", "start all", "run 5s"];
  assert.ok(!("kind" in planDrill({ view: viewAfter(...further) }, "failover1", "agent")));
});

Deno.test("drill: what ends a server ends all its groups, so all of them need a reserve", () => {
  const three = [
    "cluster servers=server1,server2,server3",
    "group web",
    "group db servers=server1,server3",
    "start all",
    "run 5s",
    "crash server3",
    "run 5s",
  ];
  const seen = { view: viewAfter(...three) };
  assert.ok(!("kind" in planDrill(seen, "web", "move")));
  assert.match(text(seen, "agent", "web"), /^drill refused: db has no eligible standby/);
});
