import assert from "node:assert/strict";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { textOf } from "../../../core/simulation/trace.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

Deno.test("replayed heartbeats from an earlier incarnation of a dead server neither disturb the active server nor block a claim", () => {
  const world = new World(clusterOf("two-and-tie-breaker", 1), 1);
  const { intervalMs, detectionMs } = world.spec.timing;
  const activeServer = world.machine("server1");
  const standby = world.machine("server2");
  const recorded: Heartbeat[] = [];
  const broadcast = world.broadcast.bind(world);
  world.broadcast = (from, heartbeat) => {
    if (from === standby && heartbeat.incarnation === "server2-1") recorded.push(heartbeat);
    broadcast(from, heartbeat);
  };
  world.startAll();
  world.run(4 * detectionMs);
  standby.crash();
  world.run(2 * detectionMs);
  standby.start();
  world.run(2 * detectionMs);
  standby.crash();
  world.run(2 * detectionMs);
  assert.ok(activeServer.active("failover1"));
  world.keepTrace = true;
  for (const heartbeat of recorded.slice(-40)) {
    activeServer.deliver({ type: "heartbeat", heartbeat });
    world.run(intervalMs);
    assert.ok(activeServer.active("failover1"), world.trace.map(textOf).join("\n"));
  }
});
