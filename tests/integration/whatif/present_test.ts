import assert from "node:assert/strict";
import type { OperatorRequest } from "../../../core/cluster/events.ts";
import { World } from "../../../core/simulation/world.ts";
import { simulateScenario } from "../../../core/features/whatif/model/outcome.ts";
import { startingStateOf } from "../../../core/features/whatif/model/starting_state.ts";
import { DEFAULT_TIMES, type Fault } from "../../../core/features/whatif/model/scenario.ts";
import { clusterOf } from "../../sim/kinds.ts";

/** Lets a cluster run, and then asks what a fault would do to it. */
function whatIf(before: (world: World, ask: (request: OperatorRequest) => void) => void, fault: Fault) {
  const spec = clusterOf("three", 2);
  const world = new World(spec, 1);
  world.startAll();
  world.run(12_000);
  before(world, (request) => {
    world.machine("server1").deliver({ type: "operator", request });
    world.run(5_000);
  });
  const present = startingStateOf(world.machine("server1").engine!.view());
  return simulateScenario({
    spec,
    present,
    faults: [{ atMs: 0, fault }],
    seed: 1,
    times: DEFAULT_TIMES,
    monitorIntervals: new Map(),
  });
}

Deno.test("what if: it starts from the groups' current servers, and from operators' stops and drains", () => {
  const { groups } = whatIf((_, ask) => {
    ask({ op: "move", group: "failover1", to: "server2", by: "alice" });
    ask({ op: "drain", server: "server3", force: false, by: "alice" });
    ask({ op: "stop", group: "failover2", by: "alice" });
  }, { kind: "crash", servers: ["server2"] });
  const [first, second] = groups;
  assert.deepEqual([first!.before, first!.after], [["server2"], ["server1"]]);
  assert.deepEqual([second!.before, second!.after], [[], []]);
});

Deno.test("what if: an unreachable server's vote is missing, and that of a server that left gracefully stays transferred", () => {
  const lost = whatIf((world) => {
    world.machine("server3").crash();
    world.run(5_000);
  }, { kind: "crash", servers: ["server2"] });
  assert.ok(lost.groups.every(({ down }) => down), "one of three is no majority");
  const left = whatIf((world) => {
    world.machine("server3").deliver({ type: "operator", request: { op: "leave", by: "alice" } });
    world.run(2_000);
    world.machine("server2").deliver({ type: "operator", request: { op: "leave", by: "alice" } });
    world.run(5_000);
  }, { kind: "pause", server: "server1", forMs: 10 });
  assert.ok(left.groups.every(({ after }) => after[0] === "server1"), "it has the votes of both");
});
