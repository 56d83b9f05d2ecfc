/** Failovers that don't wait for the detection time: before an instance is terminated, and after an agent has died. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { SHORTEST } from "../../../sandbox/demo/times.ts";
import { assertContains } from "./facts.ts";
import { allReady, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** As in docs/types.md. */
const HEALTHY = "    healthy: { monitors: [events], otherwise: any }\n";
const MONITOR = `  events:
    type: aws-instance-event
    recovery: { target: all groups, reactivations: 0, failovers: 1 }
`;
const SPOT = { "spot/instance-action": '{"action": "terminate", "time": "2026-12-26T08:22:00Z"}' };

Deno.test("a group moves at a Spot notice, and comes back at once when the agent there is killed", async () => {
  await using cluster = await demoCluster("witness", { times: { ...SHORTEST, timing: "standard" } });
  const { observer } = cluster;
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const moves = async (what: string, to: Machine, injectFault: () => unknown) => {
    observer.takeLongest();
    const injectedAtMs = performance.now();
    await injectFault();
    await until(`${to.name} serves`, () => observer.answering() === to.name, { everyMs: 5 });
    const servedMs = Math.round(performance.now() - injectedAtMs);
    await until(`${to.name} is online`, () => online(to));
    const { fromMs, toMs } = observer.takeLongest()!;
    console.log(`figure ${what}: served elsewhere after ${servedMs} ms, outage ${Math.round(toMs - fromMs)} ms`);
    return JSON.parse((await to.baton("why", "--last", "--json")).answer).story;
  };
  for (const machine of cluster.machines) {
    const path = join(machine.directory, "cluster.yaml");
    await Deno.writeTextFile(
      path,
      (await Deno.readTextFile(path)).replace("  failover1:\n", `$&${HEALTHY}`) + MONITOR,
    );
    machine.start();
  }
  observer.start();
  await ensureActiveOn(server1, [server2], observer);
  await until("both are ready", async () => await allReady(server1) && await allReady(server2));

  const imds = cluster.sandbox.imds("server1");
  const noticed = await moves("Spot notice", server2, () => imds.notices = SPOT);
  assertContains(noticed.because, { text: /terminate this Spot/ });
  const killed = await moves("kill -9 of the agent", server1, () => server2.kill());
  assertContains(killed, { from: { server: "server2" }, began: { how: "agent-ended" } });
  assertContains(killed.phases, { kind: "detection", reason: { kind: "peer-died", peer: "server2" } });
  assertContains(killed.phases, { kind: "votes", reason: { kind: "won" } });
  assert.equal(observer.overlaps, 0);
});
