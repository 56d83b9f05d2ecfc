import { EC2Client, StartInstancesCommand } from "@aws-sdk/client-ec2";
import assert from "node:assert/strict";
import { join } from "node:path";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { assertContains } from "./facts.ts";
import { STANDARD } from "./times.ts";
import { answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** Starts the instance again, as an operator would in the AWS console. */
async function startInstance(cluster: DemoCluster, instanceId: string): Promise<void> {
  const client = new EC2Client({
    region: "ap-northeast-1",
    endpoint: cluster.sandbox.endpoint("server2"),
    credentials: { accessKeyId: "AKIAUNITTEST", secretAccessKey: "not-a-secret" },
  });
  try {
    await client.send(new StartInstancesCommand({ InstanceIds: [instanceId] }));
  } finally {
    client.destroy();
  }
}

/** The variants of the votes besides those of the servers. */
const VOTES = {
  "a weak vote": (yaml: string) => yaml,
  "no vote but those of two servers": (yaml: string) => {
    const without = yaml.replace(/^quorum:\n(?: .*\n)+/m, "");
    assert.notEqual(without, yaml);
    return without;
  },
};

for (const [votes, edit] of Object.entries(VOTES)) {
  Deno.test(`fence: with ${votes} a failover waits until the unreachable server's instance is stopped`, () =>
    failover(edit));
}

async function failover(edit: (yaml: string) => string): Promise<void> {
  // With a shorter timing a busy machine loses leases, and a server is fenced too early.
  await using cluster = await demoCluster("vip", { times: STANDARD });
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const instanceOf = (name: string) => cluster.topology.servers.find((server) => server.name === name)!.instanceId;
  const stateOf = (name: string) => cluster.sandbox.region.instances.find(({ id }) => id === instanceOf(name))!.state;
  const own = cluster.machines.map(({ name }) => `    ${name}: { instance: ${instanceOf(name)} }`).join("\n");
  const fence = `\nfence:\n  type: aws-stop\n  pollInterval: 200ms\n  individually:\n${own}\n`;
  for (const machine of cluster.machines) {
    const path = join(machine.directory, "cluster.yaml");
    await Deno.writeTextFile(path, edit(await Deno.readTextFile(path)) + fence);
  }
  cluster.observer.start();
  server1.start();
  server2.start();
  await ensureActiveOn(server1, [server2], cluster.observer);
  await until(
    "the fence is known to work",
    async () =>
      /normal\s+server1\s+.*i-\w+ is running.*permission/.test(
        (await server2.baton("status", "-o", "wide")).text,
      ),
  );
  const unsure = await server2.baton("confirm-stopped", "server1");
  assert.equal(unsure.status, 2);
  const refused = await server2.baton("confirm-stopped", "server1", "--yes", "--json");
  assert.equal(refused.status, 1);
  assertContains(JSON.parse(refused.answer).why, { kind: "not-off", server: "server1" });

  cluster.isolate(server1);
  await until("server2 carries", async () => await online(server2) && cluster.observer.answering() === "server2");
  assert.equal(stateOf("server1"), "stopped");
  assert.equal(stateOf("server2"), "running");
  assert.equal(server1.pid, undefined, "the machine is off");
  const { reasons } = await answerOf(server2);
  const at = (code: string) => reasons.findLastIndex((reason) => reason.code === code);
  assert.ok(at("fencing") >= 0 && at("fencing") < at("fence-confirmed") && at("fence-confirmed") < at("won"));
  assertContains(reasons[at("fence-confirmed")], { peer: "server1", message: /i-\w+ is stopped/ });

  cluster.heal();
  await startInstance(cluster, instanceOf("server1"));
  await until(
    "server1 is back, and ready",
    async () =>
      (await server2.status())?.view.groups[0]?.servers.find(({ name }) => name === "server1")?.ready === true,
  );
  assert.equal((await answerOf(server2)).view.groups[0]?.status, "online");
  assert.equal(cluster.observer.overlaps, 0);
  assert.ok(cluster.observer.looks > 100);
}
