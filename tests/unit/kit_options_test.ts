import assert from "node:assert/strict";
import { Cluster } from "../kit/cluster.ts";
import { demoCluster, loopback } from "../kit/loopback.ts";

Deno.test("the kit rejects an option that it does not know", async () => {
  await using cluster = await Cluster.on(loopback);
  await assert.rejects(cluster.add("one", "", { mac: "", reachible: [] }), /unknown option: reachible$/);
  await assert.rejects(demoCluster("vip", { timing: "fast" }), /unknown option: timing$/);
  assert.deepEqual(cluster.hosts, []);

  const machine = await cluster.add("one", "", { key: "k", files: { "plugins/a.js": "text" }, reachable: [] });
  assert.equal(await Deno.readTextFile(`${machine.directory}/plugins/a.js`), "text");
});
