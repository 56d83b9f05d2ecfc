/** Agents that run with `--no-power`: no machine is powered off, and none counts as powered off. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { assertContains } from "./facts.ts";
import { answerOf, ensureActiveOn, online, statusOf, withheldBy } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** How long to watch for a failover that must not happen. */
const WATCHED_MS = 4_000;

async function onCluster(
  work: (cluster: DemoCluster, one: Machine, two: Machine) => Promise<void>,
): Promise<void> {
  await using cluster = await demoCluster("vip");
  const [one, two] = cluster.machines as [Machine, Machine];
  await work(cluster, one, two);
}

async function edit(machine: Machine, change: (yaml: string) => string): Promise<void> {
  const path = join(machine.directory, "cluster.yaml");
  const yaml = await Deno.readTextFile(path);
  const changed = change(yaml);
  assert.notEqual(changed, yaml);
  await Deno.writeTextFile(path, changed);
}

Deno.test("--no-power: a server that can't stop its group stays on, reports the skipped action, and keeps retrying", () =>
  onCluster(async (cluster, one, two) => {
    // As long as this file is there, stopping the service on server1 takes for ever.
    const up = join(one.directory, "up");
    const hang = ["sh", "-c", `trap "" TERM INT HUP; test ! -e "${up}" || sleep 20; exec "$@"`, "stop"];
    const stop = one.appCommand("stop");
    await edit(one, (yaml) => yaml.replace(JSON.stringify(stop), JSON.stringify([...hang, ...stop])));
    one.start("--no-power");
    two.start();
    await ensureActiveOn(one, [two]);
    assert.deepEqual(await withheldBy(one), []);
    assert.equal(await withheldBy(two), undefined);
    assert.match((await two.baton("status")).text, /^NOTICE: server1 runs with --no-power/m);
    await Deno.writeTextFile(up, "");
    cluster.isolate(one);
    await until("server2 carries", () => online(two));
    await until("server1 says it", async () => ((await withheldBy(one))?.length ?? 0) > 0);
    const [withheld] = await withheldBy(one) ?? [];
    assertContains(withheld, { text: /app1: no response/ });
    assertContains(withheld, { kind: "power-withheld", action: "reboot", group: "failover1" });
    assert.equal((await answerOf(one)).view.groups[0]?.status, "offline-failure");
    const { text } = await one.baton("status", "-o", "wide");
    assert.match(text, /^Power actions: DISABLED \(--no-power\).*\n {2}\d\d:\d\d:\d\d .*--no-power/m);
    const power = join(one.directory, "machine", "power");
    await assert.rejects(Deno.stat(power), Deno.errors.NotFound, "the machine was turned off");
    // The stop script no longer hangs.
    await Deno.remove(up);
    await until("everything is down on server1", async () => await statusOf(one) === "offline");
    assert.deepEqual([one.addresses(), one.appRuns()], [[], false]);
    cluster.heal();
    await until(
      "server1 could carry again",
      async () => (await two.status())?.view.groups[0]?.servers.find(({ name }) => name === "server1")?.ready === true,
    );
    assert.equal((await answerOf(two)).view.groups[0]?.status, "online");
    assert.equal(await one.stop(), 0);
    await assert.rejects(Deno.stat(power), Deno.errors.NotFound);
  }));

Deno.test("--no-power: skipped fencing stops no server and confirms nothing, until an operator confirms the stop", () =>
  onCluster(async (cluster, one, two) => {
    const instanceOf = (name: string) => cluster.topology.servers.find((server) => server.name === name)!.instanceId;
    const stateOf = (name: string) => cluster.sandbox.region.instances.find(({ id }) => id === instanceOf(name))!.state;
    const own = cluster.machines.map(({ name }) => `    ${name}: { instance: ${instanceOf(name)} }`).join("\n");
    for (const machine of cluster.machines) {
      await edit(
        machine,
        (yaml) => `${yaml}\nfence:\n  type: aws-stop\n  pollInterval: 200ms\n  individually:\n${own}\n`,
      );
    }
    one.start();
    two.start("--no-power");
    await ensureActiveOn(one, [two]);
    cluster.isolate(one);
    await until("server2 says it", async () => ((await withheldBy(two))?.length ?? 0) > 0);
    assertContains((await withheldBy(two))![0], { kind: "fencing-withheld", me: "server2", peer: "server1" });
    await sleep(WATCHED_MS);
    const group = (await answerOf(two)).view.groups[0]!;
    assert.equal(group.status, "offline");
    assertContains(group.waiting, { kind: "failed", server: "server1", said: { kind: "confirm-by-hand" } });
    assert.match(group.waiting!.text, /baton confirm-stopped server1/);
    assert.equal(stateOf("server1"), "running");
    assert.ok(one.pid !== undefined);
    await one.powerOff();
    const confirmed = await two.baton("confirm-stopped", "server1", "--yes");
    assert.equal(confirmed.status, 0, confirmed.text);
    await until("server2 carries", () => online(two));
    assert.equal(stateOf("server1"), "running", "nobody asked EC2 to stop it");
  }));
