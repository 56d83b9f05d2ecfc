/** Agents whose configuration names no AWS resource IDs. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { batonCommand } from "../../kit/baton.ts";
import { until } from "../../kit/wait.ts";
import { STANDARD } from "./times.ts";
import { ensureActiveOn, online } from "../../kit/agents.ts";
import { demoCluster } from "../../kit/loopback.ts";

Deno.test("discovery: each server finds its interface, shows it, and points the routes at it", async () => {
  await using cluster = await demoCluster("vip", { times: STANDARD });
  const [one, two] = cluster.machines as [Machine, Machine];
  const { eniId } = cluster.topology.servers[1]!;
  const edit = async ({ directory }: Machine, change: (text: string) => string) =>
    await Deno.writeTextFile(
      join(directory, "cluster.yaml"),
      change(await Deno.readTextFile(join(directory, "cluster.yaml"))),
    );
  for (const machine of cluster.machines) {
    await edit(machine, (text) => text.replaceAll(/(?:eni|vpc)-(?!auto)\w+/g, (id) => `${id.slice(0, 3)}-auto`));
    machine.start();
  }
  cluster.observer.start();
  await ensureActiveOn(one, [two], cluster.observer);
  assert.match(
    (await two.baton("check", "--here", "--server", two.name)).text,
    new RegExp(`found: this server has ${eniId} in vpc-`),
  );
  assert.equal((await one.baton("move", "failover1", two.name)).status, 0);
  assert.equal(cluster.target(), two.name);
  await two.kill();
  await until("the first one is back", async () => await online(one) && cluster.target() === one.name);
  assert.equal(cluster.observer.overlaps, 0);
});

Deno.test("selftest: tests the machine and AWS, and leaves nothing behind", async () => {
  await using cluster = await demoCluster("vip");
  const { directory } = cluster;
  const [machine] = cluster.machines as [Machine];
  const env = { ...cluster.sandbox.env(machine.name), BATON_SANDBOX: join(machine.directory, "machine") };
  const target = cluster.target();
  const { code, stdout } = await batonCommand(["selftest", "--aws", "--json", "--dir", directory], { env })
    .output();
  const { trials } = JSON.parse(new TextDecoder().decode(stdout));
  const names = ["address", "service", "processes", "switch", "pace", "metadata", "ec2", "dry runs"];
  assert.deepEqual(trials.map(({ name, ok, message }: Record<string, unknown>) => ok ? name : message), names);
  assert.match(trials.at(-1).message, /ReplaceRoute is allowed in rtb-/);
  assert.deepEqual([code, machine.addresses(), cluster.target()], [0, [], target]);
  const left = [directory, join(machine.directory, "machine", "services")].flatMap((
    one,
  ) => [...Deno.readDirSync(one)]);
  assert.deepEqual(left.filter(({ name }) => name.includes("selftest")), []);
});
