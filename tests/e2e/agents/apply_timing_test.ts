import assert from "node:assert/strict";
import { withCluster } from "./apply_cluster.ts";
import { until } from "../../kit/wait.ts";

Deno.test("apply: all servers apply a shorter timing while the groups are stopped, although no votes count meanwhile", () =>
  withCluster(async (cluster) => {
    for (const machine of cluster.machines) await cluster.write(machine, cluster.file({ timing: "standard" }));
    await cluster.start();
    const server1 = cluster.machine("server1");
    const online = async () => {
      const seen = await Promise.all(cluster.machines.map((machine) => machine.status()));
      return seen.map((one) => one?.view.groups[0]?.status).filter((status) => status !== "offline");
    };
    const stopped = await server1.ask("stop", "failover1");
    assert.equal(stopped.status, 0, stopped.text);
    await until("failover1 is down everywhere", async () => (await online()).length === 0);
    const text = cluster.file({ timing: "fast" });
    const { status, text: output } = await cluster.apply(server1, text, "--wait", "40");
    assert.equal(status, 0, output);
    await cluster.allRun(text);
    const started = await server1.ask("start", "failover1");
    assert.equal(started.status, 0, started.text);
    await until("failover1 is online on one server", async () => (await online()).join() === "online");
  }));
