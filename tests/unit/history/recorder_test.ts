/** Tests that a server records about its peers only what its engine has accepted. */
import assert from "node:assert/strict";
import { RecordedCluster } from "./recorded.ts";

Deno.test("recorder: heartbeats that the engine refuses leave no record, and hide no later ones", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s");
  const { engine, clockMs } = cluster.world!.machines.find(({ name }) => name === "server1")!;
  const { incarnation, sentMs } = engine!.state().local;
  const heartbeat = engine!.state().peers.get("server2")!.heartbeat!;
  const groups = { failover1: { ...heartbeat.groups.failover1!, status: "online-failure" as const } };
  const count = cluster.records.length;
  // A packet from an earlier incarnation, and one that acknowledges a heartbeat that was never sent.
  engine!.step({ type: "heartbeat", heartbeat: { ...heartbeat, incarnation: "earlier", acks: {}, groups } }, clockMs);
  const acks = { server1: { incarnation, sentMs: sentMs + 1e6, taken: true } };
  engine!.step({ type: "heartbeat", heartbeat: { ...heartbeat, sequence: 1e12, acks, groups } }, clockMs);
  const about = () =>
    cluster.records.slice(count).flatMap(({ server, event }) =>
      server !== "server1"
        ? []
        : event.type === "peer-group"
        ? [event.status]
        : event.type === "last-heartbeat"
        ? ["last"]
        : []
    );
  assert.deepEqual(about(), []);
  cluster.play("move failover1 server2", "run 3s");
  assert.ok(about().includes("online"));
});

Deno.test("recorder: the outcome of a command includes a failure only if it failed", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1");
  cluster.play("fail activation server1 vip1 1 times", "start all", "run 5s");
  const failed = cluster.records.flatMap(({ event }) => event.type === "outcome" ? ["failure" in event] : []);
  assert.ok(failed.length > 2);
  assert.equal(failed.filter(Boolean).length, 1);
});

Deno.test("recorder: a command has one outcome, even if its result arrives twice", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 5s");
  const count = cluster.records.length;
  cluster.recorders.get("server1")!.stepping({ type: "activated", group: "failover1", resource: "app1", epoch: 1 });
  assert.equal(cluster.records.length, count);
});
