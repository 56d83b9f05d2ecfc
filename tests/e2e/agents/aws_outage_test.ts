/** Real agents while the EC2 API fails. The simulator has the many combinations. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { allReady, answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const CHANGES = ["ReplaceRoute", "AssociateAddress", "DisassociateAddress"];
const WAIT = { withinMs: 60_000, everyMs: 100 };

const baton = (machine: Machine, ...args: string[]) => machine.ask(...args);
const text = async (machine: Machine) => (await baton(machine, "status")).text.replaceAll(/\s+/g, " ");
const count = async (machine: Machine, kind: string) =>
  (await answerOf(machine)).reasons.filter((line) => line.kind === kind).length;

/** Returns whether a server has read from EC2 what a start needs. A new one may be ready before that. */
async function hasRead({ directory }: Machine, kind: "witness" | "eip"): Promise<boolean> {
  const stored = await Deno.readTextFile(join(directory, "state", "remembered.json")).catch(() => "");
  const expected = kind === "eip" ? ["interface eni-"] : ["interface eni-", "cidrs vpc-", "rtb-"];
  return expected.every((part) => stored.includes(part));
}

/** Lets all EC2 calls fail, but not those to the witness. Returns a function that ends this. */
function breakEc2({ sandbox: { faults } }: DemoCluster): () => void {
  const ids = ["Describe*", ...CHANGES].map((action) =>
    faults.add({ kind: "error", code: "Unavailable", status: 503, action })
  );
  return () => ids.forEach((id) => faults.remove(id));
}

async function withCluster(
  kind: "witness" | "eip",
  test: (cluster: DemoCluster, a: Machine, b: Machine) => Promise<void>,
) {
  await using cluster = await demoCluster(kind);
  const [a, b] = cluster.machines;
  a.start();
  b.start();
  cluster.observer.start();
  await ensureActiveOn(a, [b], cluster.observer);
  await until("both are ready", () => allReady(a), WAIT);
  for (const one of [a, b]) await until(`${one.name} has read from EC2`, () => hasRead(one, kind), WAIT);
  await test(cluster, a, b);
}

for (const kind of ["witness", "eip"] as const) {
  Deno.test(`without EC2 (${kind}): a move is refused, and a group returns to the server that its address leads to`, () =>
    withCluster(kind, async (cluster, a, b) => {
      const { sandbox: { calls }, observer } = cluster;
      calls.clear();
      assert.equal((await baton(a, "restart", "failover1")).status, 0);
      assert.deepEqual(
        calls.list().filter(({ action, params }) => CHANGES.includes(action) && !params.DryRun),
        [],
      );

      const recover = breakEc2(cluster);
      const stops = await count(a, "deactivating");
      const refused = await baton(a, "move", "failover1", b.name);
      assert.equal(refused.status, 1, refused.text);
      assert.match(refused.text.replaceAll(/\s+/g, " "), /gets no answer from AWS.*Unavailable.*--force/);
      assert.match(
        (await baton(a, "drain", a.name)).text.replaceAll(/\s+/g, " "),
        /stays on server1.*no answer from AWS/,
      );
      assert.equal((await baton(a, "undrain", a.name)).status, 0);
      assert.equal(await count(a, "deactivating"), stops);

      assert.equal(await a.stop(), 0);
      await until(
        "the standby waits for AWS",
        async () => /waiting for AWS on server2.*Unavailable/.test(await text(b)),
        WAIT,
      );
      assert.ok(b.appRuns());
      a.start();
      await until(
        "the first server serves again",
        async () => await online(a) && observer.answering() === a.name,
        WAIT,
      );
      await until("the doubt is reported", async () => /address \w+ is unconfirmed/.test(await text(b)), WAIT);

      recover();
      await until("the doubt ends", async () => !/unconfirmed|no answer from AWS/.test(await text(a)), WAIT);
      const moved = await baton(a, "move", "failover1", b.name);
      assert.equal(moved.status, 0, moved.text);
    }));
}

Deno.test("a survivor keeps its service up while EC2 is down, and needs no read once its change is accepted", () =>
  withCluster("witness", async (cluster, a, b) => {
    const { sandbox: { faults }, observer } = cluster;
    const recover = breakEc2(cluster);
    await a.powerOff();
    await until("the survivor has tried", async () => await count(b, "address-unanswered") > 0, WAIT);
    faults.add({ kind: "throttle", action: "Describe*" });
    recover();
    await until("it serves", async () => await online(b) && observer.answering() === b.name, WAIT);
    assert.equal(await count(b, "deactivating"), 0);
  }));

Deno.test("a wrong hint is corrected although EC2 answers no read, and such an EC2 allows a move", () =>
  withCluster("witness", async ({ sandbox, observer, topology }, a, b) => {
    assert.equal((await baton(a, "stop", "failover1")).status, 0);
    for (const route of sandbox.region.routeTables.flatMap(({ routes }) => routes)) {
      if (route.destination === "10.1.0.20/32") route.eniId = topology.servers[1].eniId;
    }
    sandbox.faults.add({ kind: "throttle", action: "Describe*" });
    assert.equal((await baton(a, "start", "failover1")).status, 0);
    for (const { destination, eniId } of sandbox.region.routeTables.flatMap(({ routes }) => routes)) {
      if (destination === "10.1.0.20/32") assert.equal(eniId, topology.servers[0].eniId, "the start corrects it");
    }
    await until("the first server serves", () => observer.answering() === a.name, WAIT);
    const moved = await baton(a, "move", "failover1", b.name);
    assert.equal(moved.status, 0, moved.text);
  }));
