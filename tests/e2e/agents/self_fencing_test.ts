/**
 * Self-fencing of an isolated active server whose stop script hangs: real agents on the sandbox, with the fast timing.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { contains } from "./facts.ts";
import { ensureActiveOn, journalOf, statusOf } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** Returns whether any part of the group is up on a machine. A zombie process does not count. */
function hasGroupUp(machine: Machine): boolean {
  if (machine.addresses().length > 0) return true;
  try {
    const pid = Deno.readTextFileSync(join(machine.directory, "app", "pid")).trim();
    return /^State:\s+[^ZX\s]/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}

for (const action of ["stop-service", "shutdown"] as const) {
  Deno.test(`emergencyStop ${action}: despite a stop script that hangs, the group is down before the other server serves`, async () => {
    await using cluster = await demoCluster("vip");
    const [one, two] = cluster.machines as [Machine, Machine];
    let overlaps = 0;
    const watching = setInterval(() => overlaps += hasGroupUp(one) && hasGroupUp(two) ? 1 : 0, 10);
    try {
      // From now on stopping the service on server1 takes for ever, whatever signal comes.
      const path = join(one.directory, "cluster.yaml");
      const hanging = JSON.stringify([
        "sh",
        "-c",
        'trap "" TERM INT HUP; test ! -e "$0/up" || sleep 20',
        one.directory,
      ]);
      const yaml = await Deno.readTextFile(path);
      const stop = JSON.stringify(one.appCommand("stop"));
      assert.ok(yaml.includes(stop));
      await Deno.writeTextFile(
        path,
        yaml.replace(stop, hanging).replace("timing: fast", `timing: fast\nemergencyStop: ${action}`),
      );
      cluster.observer.start();
      one.start();
      two.start();
      await ensureActiveOn(one, [two]);
      await Deno.writeTextFile(join(one.directory, "up"), "");
      cluster.isolate(one);
      await until("server2 carries", async () => await statusOf(two) === "online");
      assert.equal(cluster.observer.answering(), "server2");
      assert.deepEqual([hasGroupUp(one), hasGroupUp(two)], [false, true]);
      assert.equal(overlaps, 0, "something of the group was still up on server1");
      const failure = {
        code: "emergency-stop-failed",
        group: "failover1",
        text: /\(99 : app1: no response within \d+ ms/,
      };
      await until(
        "the journal of server1 reports what is left",
        () => contains(journalOf(one), failure),
      );
      const power = await Deno.readTextFile(join(one.directory, "machine", "power")).catch(() => "");
      // As far as it knows no other server is up, so it reboots instead of shutting down.
      assert.match(power, action === "shutdown" ? /"action":"reboot"/ : /^$/);
      // The agent has already exited: with 1, or with the status of a simulated machine that lost its power.
      assert.equal(await one.stop(), action === "shutdown" ? 143 : 1);
    } finally {
      clearInterval(watching);
    }
  });
}
