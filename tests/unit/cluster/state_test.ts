/** Tests that all of an engine's state is in the tree that is copied, printed and compared. */
import assert from "node:assert/strict";
import { partsOf } from "../../../core/cluster/parts.ts";
import { heartbeatOf } from "../../../core/cluster/protocol/heartbeat.ts";
import { newState } from "../../../core/cluster/state.ts";
import { stateText } from "../../../core/cluster/state_text.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf, type Kind } from "../../sim/kinds.ts";
import { forkTest, QUICK_KINDS } from "./fork_suite.ts";

for (const kind of QUICK_KINDS) forkTest(kind);

/**
 * Returns the state of each server at several moments of a run, with its clock `offsetMs` ahead. Times are relative to
 * that clock.
 */
function remembered(kind: Kind, offsetMs: (index: number) => number): string[] {
  const world = new World(clusterOf(kind, 2), 7);
  const clocks = new Map(world.machines.map((machine, index) => [machine.name, offsetMs(index)]));
  for (const machine of world.machines) machine.offsetMs = clocks.get(machine.name) ?? NaN;
  const texts: string[] = [];
  const sample = (forMs: number) => {
    world.run(forMs);
    // Round to the microsecond, because adding offsets loses any finer precision.
    const time = (ms: number, server: string) => Math.round((ms - (clocks.get(server) ?? NaN)) * 1_000);
    for (const { engine } of world.machines) if (engine) texts.push(stateText(engine.state(), { time }));
  };
  world.startAll();
  sample(5);
  sample(20_000);
  const suspend = { op: "suspend", monitor: "service2", forMs: 30_000, by: "operator" } as const;
  world.machine("server2").deliver({ type: "operator", request: suspend });
  world.machine("server1").deliver({ type: "verdict", monitor: "service1", verdict: { status: "error", message: "" } });
  sample(1);
  world.machine("server1").crash();
  sample(1_500);
  sample(20_000);
  world.machine("server1").start();
  sample(20_000);
  world.machine("server2").sleep(1_000);
  sample(1_001);
  world.machine("server2").deliver({ type: "operator", request: { op: "leave", by: "operator" } });
  sample(500);
  sample(20_000);
  return texts;
}

Deno.test("every time in the state is marked as a time, with the clock that it belongs to", () => {
  // These kinds cover every feature that a cluster can have.
  for (const kind of ["two-and-tie-breaker-and-fence", "three", "four-and-witness"] as const) {
    const texts = remembered(kind, () => 0);
    assert.ok(texts.length > 10);
    assert.deepEqual(remembered(kind, (index) => 1_000_000 * (index + 1)), texts);
  }
});

Deno.test("the parts of the engine process only heartbeats that were admitted", () => {
  const [me, peer] = ["server1", "server2"];
  const start = { spec: clusterOf("two", 1), durable: emptyDurableState(), remembers: true, nowMs: 0, seed: 1 };
  const states = [me, peer].map((name) => newState({ ...start, me: name!, incarnation: name! }));
  const [mine, theirs] = states.map((state) => partsOf(start.spec, state));
  const received = heartbeatOf(theirs!, 1);
  assert.equal(mine!.peers.admit(received), undefined, "it acknowledges nothing that was sent");
  states[0]!.local.sentMs = 5;
  const acks = { [me!]: { incarnation: me!, sentMs: 5, taken: false } };
  const admitted = mine!.peers.admit({ ...received, sequence: 2, acks });
  assert.ok(admitted);
  mine!.voter.learn(admitted);
});
