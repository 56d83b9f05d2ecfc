/** Agents whose output can't be written still start, run the group and hand it over. */
import assert from "node:assert/strict";
import { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { removeDirectory } from "../../../sandbox/demo/remove_directory.ts";
import { startAgent } from "./start_agent.ts";
import { ensureActiveOn, online } from "../../kit/waiting.ts";
import { until } from "../../kit/wait.ts";

const WAYS: readonly (readonly [name: string, shell: string])[] = [
  // The pipe is full before the agent writes anything.
  ["a full pipe that nobody reads", 'head -c 65536 /dev/zero >&2; head -c 65536 /dev/zero; exec "$@"'],
  ["/dev/full", 'exec "$@" >/dev/full 2>/dev/full'],
  ["nothing: both are closed", 'exec "$@" >&- 2>&-'],
];

for (const [name, shell] of WAYS) {
  Deno.test({
    name: `an agent whose output goes into ${name} runs its group, responds and shuts down gracefully`,
    ignore: Deno.build.os !== "linux",
    fn: async () => {
      const directory = await Deno.makeTempDir({ prefix: "baton-unread-" });
      const cluster = await DemoCluster.make("vip", directory);
      const [one, two] = cluster.machines as [Machine, Machine];
      const agent = startAgent(cluster, one, { shell });
      try {
        two.start();
        await ensureActiveOn(one, [two]);
        agent.stop();
        const { code } = await agent.status;
        assert.equal(code, 0);
        await until("server2 carries", () => online(two));
      } finally {
        await agent.end();
        await cluster.close();
        await removeDirectory(directory);
      }
    },
  });
}
