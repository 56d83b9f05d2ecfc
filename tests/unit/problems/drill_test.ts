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
    [/^no drill while failover1 has no reserve; first: /, "drain server2", "drain server3", "run 1s"],
    [/^no drill while failover1 is frozen/, "freeze failover1", "run 1s"],
    [/^no drill while alice has stopped failover1/, "stop failover1", "run 1s"],
    [/^no drill while alice has drained server2 \(kernel\)/, 'drain server2 "kernel"', "run 1s"],
  ];
  for (const [expected, ...commands] of cases) {
    assert.match(text({ view: viewAfter(...THREE, ...commands) }), expected);
  }
  const seen = healthy();
  seen.stateFolder = "no space left on device";
  assert.match(text(seen), /^no drill while server1 can't use its state folder/);
  assert.match(text(healthy(), "move", "shop"), /^there is no group shop; the groups are failover1$/);
});

Deno.test("drill: a server is lost only while every vote and the fence are there; a move needs less", () => {
  const silent = healthy();
  Object.assign(silent.view.witness!, { reached: false });
  Object.assign(silent.witness!, { reached: false, message: "timed out" });
  assert.ok(!("kind" in planDrill(silent, "failover1", "move")));
  assert.match(text(silent, "agent"), /^no drill while the witness votes does not answer/);
  const late = healthy();
  late.view.groups[0]!.byHand = true;
  assert.ok(!("kind" in planDrill(late, "failover1", "move")));
  assert.match(text(late, "isolation"), /no server would take failover1 over by itself/);
});

Deno.test("drill: a server is not lost if the others would be no majority without it", () => {
  const pair = { view: viewAfter("cluster servers=server1,server2", "group failover1", "start all", "run 5s") };
  assert.ok(!("kind" in planDrill(pair, "failover1", "move")));
  assert.match(text(pair, "agent"), /^no drill: without server1, 1 of 2 votes are left, and a failover needs 2$/);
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
  assert.match(text(seen, "agent", "web"), /^no drill while db has no reserve/);
});
