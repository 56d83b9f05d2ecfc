import assert from "node:assert/strict";
import type { DrillMethod } from "../../../core/cluster/reasons/drill.ts";
import { type DrillRefusal, drillRefusalText, planDrill } from "../../../core/features/drill/refusals.ts";
import type { ObservedState } from "../../../core/problems/observed_state.ts";
import { healthy, viewAfter } from "./healthy.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function hindrance(seen: ObservedState, how: DrillMethod = "move", group = "failover1"): DrillRefusal {
  const plan = planDrill(seen, group, how);
  assert.ok("kind" in plan, JSON.stringify(plan));
  return plan;
}

function text(seen: ObservedState, how?: DrillMethod, group?: string): string {
  return drillRefusalText(hindrance(seen, how, group));
}

const THREE = ["cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s"];

Deno.test("drill: in a healthy cluster, each kind of drill has its servers", () => {
  for (const how of ["move", "agent", "isolation", "power"] as const) {
    assert.deepEqual(planDrill(healthy(), "failover1", how), { carrier: "server1", standbys: ["server2"] });
  }
});

Deno.test("drill: it is refused without an eligible standby, with a critical problem, or if frozen, stopped or drained", async (t) => {
  const cases = [
    ["no-reserve", "drain server2", "drain server3"],
    ["group-frozen", "freeze failover1"],
    ["group-stopped", "stop failover1"],
    ["server-drained", 'drain server2 "kernel"'],
  ];
  const lines = cases.map(([label, ...commands]) =>
    `${label}: ${text({ view: viewAfter(...THREE, ...commands, "run 1s") })}`
  );
  const seen = healthy();
  seen.stateFolder = "no space left on device";
  await wording(t, [...lines, `state-folder: ${text(seen)}`, `unknown group: ${text(healthy(), "move", "shop")}`]);
});

Deno.test("drill: taking a server down requires every vote and the fence; a move needs less", async (t) => {
  const silent = healthy();
  Object.assign(silent.view.witness!, { reached: false });
  Object.assign(silent.witness!, { reached: false, message: "timed out" });
  assert.ok(!("kind" in planDrill(silent, "failover1", "move")));
  await wording(t, text(silent, "agent"));
  const late = healthy();
  late.view.groups[0]!.byHand = true;
  assert.ok(!("kind" in planDrill(late, "failover1", "move")));
  await wording(t, text(late, "isolation"));
});

Deno.test("drill: a server is not taken down if the others would lose quorum", async (t) => {
  const pair = { view: viewAfter("cluster servers=server1,server2", "group failover1", "start all", "run 5s") };
  assert.ok(!("kind" in planDrill(pair, "failover1", "move")));
  await wording(t, text(pair, "agent"));
  const further = ["cluster servers=server1,server2 tie-breaker", "group failover1", "start all", "run 5s"];
  assert.ok(!("kind" in planDrill({ view: viewAfter(...further) }, "failover1", "agent")));
});

Deno.test("drill: taking a server down affects all its groups, so all of them need an eligible standby", () => {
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
