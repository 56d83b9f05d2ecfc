/** Two agents watch each other's instances in the sandbox's EC2. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { assertContains, contains, type Facts } from "./facts.ts";
import { answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** A fence that never works, so that only the instance state in EC2 can end the wait. */
const MORE = `
fence: { type: script, command: ["false"], ready: ["true"] }
`;

Deno.test("instances: EC2's checks and events are problems; a stopped instance is only reported, and a terminated one counts as fenced", async () => {
  await using cluster = await demoCluster("vip");
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const instance = cluster.sandbox.region.instances.find(({ id }) => id === cluster.topology.servers[0]!.instanceId)!;
  const shows = (text: RegExp) =>
    until(`${text}`, async () => text.test((await server2.baton("status")).text.replaceAll(/\s+/g, " ")));
  const reports = (problem: Facts) =>
    until(
      `server2 reports ${problem.kind}`,
      async () => contains(JSON.parse((await server2.baton("status", "--json")).answer).problems, problem),
    );
  instance.impaired = ["attachedEbs"];
  instance.events = [
    { code: "system-reboot", description: "[Completed] scheduled reboot", notBefore: "2030-01-10T12:00:00Z" },
    { code: "instance-retirement", description: "degraded hardware", notBefore: "2030-01-15T12:00:00Z" },
  ];
  for (const machine of cluster.machines) {
    const path = join(machine.directory, "cluster.yaml");
    const yaml = await Deno.readTextFile(path);
    await Deno.writeTextFile(path, yaml.replace("aws: {", "$& watchInstances: true,") + MORE);
    machine.start();
  }
  cluster.observer.start();
  await ensureActiveOn(server1, [server2], cluster.observer);
  await shows(
    /the attached EBS status of i-\w+ as impaired.* Scheduled for i-\w+: instance-retirement \(2030-01-1[^)]*\)\./,
  );

  server1.kill();
  instance.state = "stopped";
  await reports({ kind: "instance-off", subject: { name: "server1" }, facts: { state: "stopped" } });
  await reports({ kind: "fence-failed", subject: { name: "server1" } });
  assert.equal(await online(server2), false);

  instance.state = "terminated";
  await until("server2 carries", () => online(server2));
  const confirmed = (await answerOf(server2)).reasons.filter(({ code }) => code === "fence-confirmed");
  assert.equal(confirmed.length, 1);
  assertContains(confirmed, { kind: "terminated", peer: "server1", instance: instance.id });
  assert.equal(cluster.observer.overlaps, 0);
});
