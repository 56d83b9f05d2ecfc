/**
 * The executable of the carrier's agent is replaced by another version under a freeze, while a client counts its
 * requests.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DemoCluster } from "../../sandbox/demo/cluster.ts";
import type { Machine } from "../../sandbox/demo/machine.ts";
import { countRequests, serveHttp } from "../e2e/counted_requests.ts";
import { allReady, carriesFirst, online, until } from "../e2e/waiting.ts";
import { buildExecutable, buildVersion, type Built } from "./executable.ts";

const NEXT = "0.2.0-next";

let built: Built[] = [];

Deno.test.beforeAll(async () => {
  built = [await buildExecutable()];
  built.push(await buildVersion(NEXT));
});

Deno.test.afterAll(async () => {
  for (const one of built) await one.remove();
});

async function done(machine: Machine, ...command: string[]): Promise<string> {
  const { status, text } = await machine.baton(...command);
  assert.equal(status, 0, text);
  return text;
}

Deno.test("an upgrade of the carrier's agent under a freeze loses no request", async () => {
  const folder = await Deno.makeTempDir({ prefix: "baton-upgrade-" });
  const [now, next] = built as [Built, Built];
  const cluster = await DemoCluster.make("vip", folder, now.path);
  const [one, two] = cluster.machines as [Machine, Machine];
  try {
    for (const machine of cluster.machines) {
      await serveHttp(machine);
      // This is about the upgrade, not about speed, and the machine may be busy.
      const file = join(machine.folder, "cluster.yaml");
      await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace("timing: fast", "timing: standard"));
    }
    cluster.observer.start();
    one.start();
    two.start();
    await carriesFirst(one, [two], cluster.observer);
    await until("server2 could take over", () => allReady(two));
    const before = await done(one, "status");
    assert.doesNotMatch(before, new RegExp(NEXT));

    const stop = countRequests(one);
    await done(one, "freeze", "failover1", "--wait", "120");
    assert.equal(await one.stop(), 0);
    const path = join(one.folder, "baton");
    await Deno.copyFile(next.path, `${path}.new`);
    await Deno.rename(`${path}.new`, path);
    one.start();
    await until("the new agent goes on with the group", () => online(one));
    assert.match(await done(one, "status"), new RegExp(`Baton ${NEXT}`));
    await done(two, "thaw", "failover1", "--wait", "120");
    const { sent, lost } = await stop();
    console.log(`figure: an upgrade under a freeze: ${sent} requests, ${lost} lost`);
    assert.ok(sent > 50);
    assert.equal(lost, 0);
    assert.equal(cluster.observer.overlaps, 0);

    // The two versions work together.
    await one.kill();
    await until("server2 carries", async () => await online(two) && cluster.observer.answering() === "server2");
  } finally {
    await cluster.close();
    await Deno.remove(folder, { recursive: true });
  }
});
