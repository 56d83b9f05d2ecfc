import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { contains } from "./facts.ts";
import { STANDARD } from "./times.ts";
import { allReady, answerOf, ensureActiveOn } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

Deno.test("witness: in a partition one server runs the group, none while the bucket is unreachable, and there is no split brain afterwards", async () => {
  await using cluster = await demoCluster("witness", { times: STANDARD });
  const { observer, sandbox } = cluster;
  const [server1, server2] = cluster.machines as [Machine, Machine];
  /**
   * One server runs the group, and the other knows that the witness has voted for it. On a slow machine it need not be
   * server1.
   */
  const decided = async () => {
    const activeServer = observer.answering();
    if (activeServer === null || observer.activeServers().length !== 1) return false;
    const group = (await cluster.other(cluster.machine(activeServer)).status())?.view.groups[0];
    return contains(group?.waiting, { kind: /^witness-(waits|knows)$/, holder: activeServer });
  };
  // Preflight leaves small records of its own there.
  const records = () =>
    [...sandbox.buckets.values()].flatMap((objects) => [...objects.keys()]).filter((key) => !key.includes("probe"));
  observer.start();
  server1.start();
  server2.start();
  await ensureActiveOn(server1, [server2], observer);
  await until("server2 is ready", () => allReady(server1));
  cluster.cut();
  await until("one carries by the vote of the witness", decided);
  assert.deepEqual(records(), ["baton/demo-witness/failover1"]);

  // A server with neither a reachable peer nor the witness's vote stops the group, and no server starts it.
  for (const action of ["GetObject", "PutObject"]) sandbox.faults.add({ kind: "hang", action });
  await until("nobody carries without the bucket", () => observer.activeServers().length === 0);
  sandbox.faults.clear();
  await until("one carries when the bucket is back", decided);

  cluster.heal();
  await until("each hears the other", async () => await allReady(server1) && await allReady(server2));
  assert.equal(observer.activeServers().length, 1);
  assert.equal(observer.overlaps, 0);
  for (const machine of cluster.machines) {
    const splitBrains = (await answerOf(machine)).reasons.filter(({ code }) => code === "dual-active");
    assert.deepEqual(splitBrains, []);
  }
});
