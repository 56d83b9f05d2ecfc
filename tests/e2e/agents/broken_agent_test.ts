/** After an internal error, an agent logs the error with its source location, shuts down gracefully, and exits. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { ensureActiveOn, exitStatusOf, journalOf, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const FAULTY = fileURLToPath(new URL("./faulty_agent.ts", import.meta.url));

for (const how of ["error", "rejection"]) {
  Deno.test(`an uncaught ${how} in the active server's agent is journaled with its location; the group moves, and the agent exits with 1`, async () => {
    await using cluster = await demoCluster("vip");
    const [one, two] = cluster.machines as [Machine, Machine];
    const trigger = join(cluster.directory, "trigger");
    one.startAs([Deno.execPath(), "run", "-A", "--no-check", "-q", FAULTY, trigger, how]);
    cluster.observer.start();
    two.start();
    await ensureActiveOn(one, [two]);
    await Deno.writeTextFile(trigger, "");
    assert.equal(await exitStatusOf(one), 1);
    await until("server2 carries", () => online(two));
    const lines = journalOf(one);
    const messages = lines.filter(({ code }) => code === "broken").map(({ text }) => text);
    assert.equal(messages.length, 1, messages.join("\n"));
    assert.match(messages[0]!, /this must not happen \(at faulty_agent\.ts:\d+:\d+\).*gracefully/);
    assert.ok(lines.some(({ code }) => code === "deactivated"), "its group did not go down in order");
    assert.equal(cluster.observer.overlaps, 0);
  });
}
