/**
 * The shortest test of real agents: of two processes one is killed, and the other takes over and shuts down gracefully.
 */
import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { STANDARD } from "../agents/times.ts";
import { allReady, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

Deno.test("two agents: after kill -9 of the active server the other one takes over, and the group never runs on both", async () => {
  await using cluster = await demoCluster("vip", { times: STANDARD });
  const [server1, server2] = cluster.machines as [Machine, Machine];
  cluster.observer.start();
  server1.start();
  server2.start();
  await ensureActiveOn(server1, [server2], cluster.observer);
  await until("server2 could take over", () => allReady(server2));

  await server1.kill();
  await until("server2 carries", async () => await online(server2) && cluster.observer.answering() === "server2");
  assert.equal(await server2.stop(), 0);
  assert.deepEqual(cluster.observer.activeServers(), [], "the last server left something behind");
  assert.equal(cluster.observer.overlaps, 0);
});
