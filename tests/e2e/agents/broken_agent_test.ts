/** After an internal error, an agent logs the error with its source location, shuts down gracefully, and exits. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { removeDirectory } from "../../../sandbox/demo/remove_directory.ts";
import { startAgent } from "./start_agent.ts";
import { ensureActiveOn, online } from "../../kit/waiting.ts";
import { until } from "../../kit/wait.ts";

const FAULTY = fileURLToPath(new URL("./faulty_agent.ts", import.meta.url));

for (const how of ["error", "rejection"]) {
  Deno.test(`an uncaught ${how} in the active server's agent is journaled with its location; the group moves, and the agent exits with 1`, async () => {
    const directory = await Deno.makeTempDir({ prefix: "baton-broken-" });
    const cluster = await DemoCluster.make("vip", directory);
    const [one, two] = cluster.machines as [Machine, Machine];
    const trigger = join(directory, "trigger");
    const agent = startAgent(cluster, one, { program: [FAULTY, trigger, how] });
    try {
      cluster.observer.start();
      two.start();
      await ensureActiveOn(one, [two]);
      await Deno.writeTextFile(trigger, "");
      assert.equal((await agent.status).code, 1);
      await until("server2 carries", () => online(two));
      const journal = await Deno.readTextFile(join(one.directory, "state", "journal.jsonl"));
      const lines = journal.trim().split("\n").map((line) => JSON.parse(line) as { code: string; text: string });
      const messages = lines.filter(({ code }) => code === "broken").map(({ text }) => text);
      assert.equal(messages.length, 1, messages.join("\n"));
      assert.match(messages[0]!, /this must not happen \(at faulty_agent\.ts:\d+:\d+\).*gracefully/);
      assert.ok(lines.some(({ code }) => code === "deactivated"), "its group did not go down in order");
      assert.equal(cluster.observer.overlaps, 0);
    } finally {
      await agent.end();
      await cluster.close();
      await removeDirectory(directory);
    }
  });
}
