/** Failovers that wait for no silence: before the end of an instance, and after the death of an agent. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DemoCluster } from "../../sandbox/demo/cluster.ts";
import type { Machine } from "../../sandbox/demo/machine.ts";
import { removeFolder } from "../../sandbox/demo/remove_folder.ts";
import { SHORTEST } from "../../sandbox/demo/times.ts";
import { allReady, carriesFirst, online, until } from "./waiting.ts";

/** As in docs/types.md. */
const HEALTHY = "    healthy: { monitors: [events], otherwise: any }\n";
const MONITOR = `  events:
    type: aws-instance-event
    recovery: { target: all groups, reactivations: 0, failovers: 1 }
`;
const SPOT = { "spot/instance-action": '{"action": "terminate", "time": "2026-12-26T08:22:00Z"}' };

Deno.test("a group moves at a Spot notice, and comes back at once when the agent there is killed", async () => {
  const folder = await Deno.makeTempDir({ prefix: "baton-early-" });
  const cluster = await DemoCluster.make("witness", folder, undefined, { ...SHORTEST, timing: "standard" });
  const { observer } = cluster;
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const moves = async (what: string, to: Machine, strike: () => unknown): Promise<string> => {
    observer.takeLongest();
    const struckMs = performance.now();
    await strike();
    await until(`${to.name} serves`, () => observer.answering() === to.name, { everyMs: 5 });
    const servedMs = Math.round(performance.now() - struckMs);
    await until(`${to.name} is online`, () => online(to));
    const { fromMs, toMs } = observer.takeLongest()!;
    console.log(`figure ${what}: served elsewhere after ${servedMs} ms, outage ${Math.round(toMs - fromMs)} ms`);
    return (await to.baton("why", "--last")).text.replaceAll(/\s+/g, " ");
  };
  try {
    for (const machine of cluster.machines) {
      const path = join(machine.folder, "cluster.yaml");
      await Deno.writeTextFile(
        path,
        (await Deno.readTextFile(path)).replace("  failover1:\n", `$&${HEALTHY}`) + MONITOR,
      );
      machine.start();
    }
    observer.start();
    await carriesFirst(server1, [server2], observer);
    await until("both are ready", async () => await allReady(server1) && await allReady(server2));

    const imds = cluster.sandbox.imds("server1");
    assert.match(await moves("Spot notice", server2, () => imds.notices = SPOT), /AWS will terminate this Spot/);
    assert.match(
      await moves("kill -9 of the agent", server1, () => server2.kill()),
      /The agent on server2 exited unexpectedly: .* The dead man's switch \(a helper process\) on server2 stopped failover1 and notified the other servers\. .* was elected to run group failover1 by \d+ of \d+ voters/,
    );
    assert.equal(observer.overlaps, 0);
  } finally {
    await cluster.close();
    await removeFolder(folder);
  }
});
