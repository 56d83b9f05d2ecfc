import assert from "node:assert/strict";
import { HEALTHY_FENCE } from "../../../core/simulation/fence.ts";
import type { Machine } from "../../../core/simulation/machine.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

/** Returns two running servers, and the fencing results that each receives. */
function bench() {
  const world = new World(clusterOf("two", 1), 1);
  const results: string[] = [];
  world.startAll();
  world.run(1_000);
  for (const machine of world.machines) {
    const deliver = machine.deliver.bind(machine);
    machine.deliver = (event) => {
      if (event.type !== "fenced") return deliver(event);
      results.push(`${machine.name}: ${event.server} ${event.stopped ? "is off" : "may run"}`);
      return undefined;
    };
  }
  const fence = (by: Machine, server: string) => world.fence.fence(by, { do: "fence", server, request: 1 });
  const [server1, server2] = world.machines as [Machine, Machine];
  return { world, told: results, fence, server1, server2 };
}

Deno.test("a fence stops the server, and it stays off until it is started", () => {
  const { world, told: results, fence, server1, server2 } = bench();
  fence(server1, "server2");
  assert.ok(server2.running, "not at once");
  world.run(2_000);
  assert.deepEqual(results, ["server1: server2 is off"]);
  assert.deepEqual([server2.running, server2.powered], [false, false]);
  world.run(60_000);
  assert.equal(server2.powered, false);
  server2.start();
  assert.ok(server2.running);
});

Deno.test("a server that is off before its request is sent fences nothing; a request that was sent is executed", () => {
  const { world, told: results, fence, server1, server2 } = bench();
  world.fence.conditions = { ...HEALTHY_FENCE, sendMs: [100, 100] };
  fence(server1, "server2");
  server1.crash();
  world.run(20_000);
  assert.ok(server2.running);
  server1.start();
  fence(server1, "server2");
  world.run(101);
  server1.crash();
  world.run(20_000);
  assert.equal(server2.running, false);
  assert.deepEqual(results, [], "and nobody is there to hear of it");
});

Deno.test("refused, slow and unanswered fences are not reported as a stop", () => {
  for (const [share, off] of [["fails", false], ["slow", true], ["answerLost", true]] as const) {
    const { world, told: results, fence, server1, server2 } = bench();
    world.fence.conditions = { ...HEALTHY_FENCE, [share]: 1, slowMs: [12_000, 12_000] };
    fence(server1, "server2");
    world.run(11_000);
    assert.deepEqual(results, ["server1: server2 may run"], share);
    assert.equal(server2.running, share !== "answerLost", share);
    world.run(5_000);
    assert.equal(server2.running, !off, share);
    assert.equal(world.fence.pending, 0);
  }
});
