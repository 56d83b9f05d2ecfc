/**
 * Maintenance with whole agents: they are stopped, killed and started under a frozen group, and its clients notice
 * nothing.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import type { Times } from "../../../sandbox/demo/times.ts";
import { countRequests, serveHttp } from "./counted_requests.ts";
import { assertContains } from "./facts.ts";
import { STANDARD } from "./times.ts";
import { allReady, ensureActiveOn, online } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** Longer than the detection time, by which another server would take a group over, in milliseconds. */
const AWAY_MS = 8_000;

async function onCluster(
  work: (cluster: DemoCluster, one: Machine, two: Machine) => Promise<void>,
  times?: Times,
): Promise<void> {
  await using cluster = await demoCluster("vip", { times });
  const [one, two] = cluster.machines as [Machine, Machine];
  for (const machine of cluster.machines) await serveHttp(machine);
  cluster.observer.start();
  one.start();
  two.start();
  await ensureActiveOn(one, [two], cluster.observer);
  await until("server2 could take over", () => allReady(two));
  await work(cluster, one, two);
  assert.equal(cluster.observer.overlaps, 0);
}

async function done(machine: Machine, ...command: string[]): Promise<string> {
  const { status, text } = await machine.baton(...command, "--wait", "120");
  assert.equal(status, 0, text);
  return text;
}

Deno.test("freeze: the agent is stopped and started while the service runs, and no request is lost", () =>
  onCluster(async (cluster, one, two) => {
    const stop = countRequests(one);
    const sinceMs = performance.now();
    assert.match(
      await done(one, "freeze", "failover1", "--for", "2h", "--reason", "another version"),
      /frozen on server1/,
    );
    assert.match((await one.baton("stop", "failover1")).text, /baton thaw failover1/);
    assert.equal(await one.stop(), 0);
    await sleep(AWAY_MS);
    assert.equal(cluster.observer.answering(), "server1");
    const { problems } = JSON.parse((await two.baton("status", "--json")).answer);
    const frozen = problems.find(({ kind }) => kind === "group-frozen");
    assertContains(frozen, { subject: { name: "failover1" }, facts: { server: "server1", confirmed: true } });
    assert.ok(frozen.facts.away, "the problem does not mention that the agent is unreachable");
    assert.match((await two.baton("explain", "failover1")).text, /start the agent on server1/);
    one.start();
    await until("the agent goes on with the group", () => online(one));
    assert.match(await done(two, "thaw", "failover1"), /no longer frozen/);
    const { sent, lost } = await stop();
    assert.equal(lost, 0, `${lost} of ${sent} requests were lost`);
    console.log(`${sent} requests in ${Math.round(performance.now() - sinceMs)} ms, ${lost} lost`);

    // The dead man's switch is armed again, and another server takes over as always.
    await one.kill();
    await until("server2 carries", async () => await online(two) && cluster.observer.answering() === "server2");
  }));

Deno.test("freeze: an agent that can't read the format of the stored state does not start, and the service keeps running", () =>
  onCluster(async (cluster, one, two) => {
    const stop = countRequests(one);
    await done(one, "freeze", "failover1");
    assert.equal((await one.baton("check", "--here", "--server", "server1")).text.includes("written by"), false);
    assert.equal(await one.stop(), 0);

    // Simulates a downgrade by making the state look as if a later release had written it.
    const paths = ["state.json", "state.before.json"].map((name) => join(one.directory, "state", name));
    const before = await Promise.all(paths.map((path) => Deno.readTextFile(path)));
    const later = before.map((text) => text.replace(/"format":\d+/, '"format":99'));
    const write = (texts: string[]) => Promise.all(paths.map((path, index) => Deno.writeTextFile(path, texts[index]!)));
    await write(later);
    const checked = await one.baton("check", "--here", "--server", "server1");
    assert.equal(checked.status, 2, checked.text);
    assert.match(checked.text.replaceAll(/\s+/g, " "), /format version 99\b/);
    const run = await one.baton("run", "--server", "server1");
    assert.equal(run.status, 1, run.text);
    assert.match(run.text.replaceAll(/\s+/g, " "), /format version 99\b.*explain 308/);
    assert.deepEqual(await Promise.all(paths.map((path) => Deno.readTextFile(path))), later);
    assert.equal(cluster.observer.answering(), "server1");

    // The downgrade can be reverted: the version that wrote the state resumes control of the group.
    await write(before);
    one.start();
    await until("the agent goes on with the group", () => online(one));
    await done(two, "thaw", "failover1");
    const { sent, lost } = await stop();
    assert.equal(lost, 0, `${lost} of ${sent} requests were lost`);
  }, STANDARD));

Deno.test("freeze: the group of a killed agent keeps running, and is taken over only when its server is confirmed off", () =>
  onCluster(async (cluster, one, two) => {
    await done(one, "freeze", "failover1");
    const stop = countRequests(one);
    await one.kill();
    await sleep(AWAY_MS);
    assert.equal(cluster.observer.answering(), "server1");
    assert.equal((await two.baton("thaw", "failover1", "--wait", "0")).status, 0);
    await sleep(AWAY_MS);
    assert.equal(cluster.observer.answering(), "server1");
    assert.equal((await stop()).lost, 0);
    assert.notEqual(await online(two), true);

    await one.powerOff();
    await sleep(AWAY_MS);
    assert.notEqual(await online(two), true, "nobody said that server1 is off");
    assert.equal((await two.baton("confirm-stopped", "server1", "--yes")).status, 0);
    await until("server2 carries", async () => await online(two) && cluster.observer.answering() === "server2");
  }));
