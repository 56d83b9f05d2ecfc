/** Agents whose output can't be written still start, run the group and hand it over. */
import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";
import { BATON } from "../../kit/baton.ts";

const WAYS: readonly (readonly [name: string, shell: string])[] = [
  // The pipe is full before the agent writes anything.
  [
    "a full pipe that nobody reads",
    'mkfifo out err; exec 1<>out 2<>err; head -c 65536 /dev/zero >&2; head -c 65536 /dev/zero; exec "$@"',
  ],
  ["/dev/full", 'exec "$@" >/dev/full 2>/dev/full'],
  ["nothing: both are closed", 'exec "$@" >&- 2>&-'],
];

for (const [name, shell] of WAYS) {
  Deno.test({
    name: `an agent whose output goes into ${name} runs its group, responds and shuts down gracefully`,
    ignore: Deno.build.os !== "linux",
    fn: async () => {
      await using cluster = await demoCluster("vip");
      const [one, two] = cluster.machines as [Machine, Machine];
      one.startAs(["sh", "-c", shell, "sh", ...BATON]);
      two.start();
      await ensureActiveOn(one, [two]);
      assert.equal(await one.stop(), 0);
      await until("server2 carries", () => online(two));
    },
  });
}
