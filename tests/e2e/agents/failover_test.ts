import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { STANDARD } from "./times.ts";
import { answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

for (const kind of ["vip", "eip"] as const) {
  Deno.test(`${kind}: the group fails over between two agent processes after kill -9 and a graceful stop, and never runs on both`, async () => {
    await using cluster = await demoCluster(kind, { times: STANDARD });
    const [server1, server2] = cluster.machines as [Machine, Machine];
    cluster.observer.start();
    server1.start();
    server2.start();
    await ensureActiveOn(server1, [server2], cluster.observer);

    await server1.kill();
    await until(
      "nothing of the group is left on server1",
      () => !server1.appRuns() && server1.addresses().length === 0,
    );
    await until("server2 carries", async () => await online(server2) && cluster.observer.answering() === "server2");
    const status = await answerOf(server2);
    assert.match(
      status.reasons.findLast(({ code }) => code === "won")?.text ?? "",
      /^server2 acquired failover1 \(epoch \d+\): .*server1 has been unreachable for [\d.]+ m?s.*2 of 3\.$/,
    );

    server1.start();
    await until(
      "server1 is ready again",
      async () =>
        (await server2.status())?.view.groups[0]?.servers.find(({ name }) => name === "server1")?.ready === true,
    );
    const refused = await server2.baton("move", "failover1", "server3");
    assert.equal(refused.status, 1);
    assert.match(refused.text, /There is no server server3; the servers of failover1 are server1(,| and) server2/);

    // A graceful stop of the active server moves the group, and the agent exits with 0.
    assert.equal(await server2.stop(), 0);
    await until("server1 carries", async () => await online(server1) && cluster.observer.answering() === "server1");
    assert.deepEqual(cluster.observer.activeServers(), ["server1"]);

    assert.equal(await server1.stop(), 0);
    assert.deepEqual(cluster.observer.activeServers(), [], "the last server left something behind");
    assert.equal(cluster.observer.overlaps, 0);
    assert.ok(cluster.observer.looks > 100);
  });
}
