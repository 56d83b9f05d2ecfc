/** An operator patches a service and its servers, from one place: suspended monitors, drains, and what they say. */
import assert from "node:assert/strict";
import { DemoCluster } from "../../sandbox/demo/cluster.ts";
import type { Machine } from "../../sandbox/demo/machine.ts";
import { removeFolder } from "../../sandbox/demo/remove_folder.ts";
import { STANDARD } from "./times.ts";
import { allReady, answerOf, carriesFirst, online, until } from "./waiting.ts";

/**
 * Types a command until it says what it should. On a machine that is busy with other things, a group may just have lost
 * its lease when it is asked.
 */
async function says(machine: Machine, expected: RegExp, ...args: string[]): Promise<void> {
  let said = "";
  await until(`baton ${args.join(" ")} says ${expected}`, async () => {
    // Long lines are broken to fit a terminal.
    said = (await machine.baton(...args)).text.replace(/\s+/g, " ");
    return expected.test(said);
  }, { told: () => Promise.resolve(said) });
}

Deno.test("maintenance: a service and both of its servers are patched, from any of them", async () => {
  const folder = await Deno.makeTempDir({ prefix: "baton-maintenance-" });
  const cluster = await DemoCluster.make("vip", folder, undefined, STANDARD);
  const [one, two] = cluster.machines as [Machine, Machine];
  try {
    cluster.machines.forEach((machine) => machine.start());
    await carriesFirst(one, [two]);
    await until("both are ready", async () => await allReady(one) && await allReady(two));
    const [group] = (await answerOf(one)).view.groups;
    const name = group!.name;
    const versionOf = async (machine: Machine) => (await answerOf(machine)).view.groups[0]!.intent.version;
    const version = await versionOf(two);

    // What would happen is known before, and nothing is asked for.
    const rehearsed =
      /can move from server\d to server2 now\. Nothing was done\. .*Expected outage: [\d.]+ m?s \(the group's last/;
    await says(two, rehearsed, "move", name, two.name, "--dry-run");
    await says(two, /: active on server\d before the fault, on server1/, "simulate", "--running", "--crash", two.name);
    assert.equal(await versionOf(two), version);

    // The service is patched.
    const suspend = ["suspend", "ipw1", "--for", "2h", "--reason", "a new version"];
    await says(two, /ipw1 is suspended by .+, until .+: a new version/, ...suspend);
    await says(one, /has suspended the monitor ipw1 \(a new version\)/, "status");
    await says(two, /ipw1 was suspended by/, "fail", "ipw1", "--on", one.name);
    await says(one, /ipw1 runs again/, "resume", "ipw1");

    // The first server is patched.
    await carriesFirst(one, [two]);
    await says(two, /server1 is drained: it runs no groups, after/, "drain", one.name, "--reason", "kernel");
    await until("server2 carries", () => online(two));
    assert.equal(await one.stop(), 0);
    one.start();
    await until("server1 is back", async () => (await one.status())?.view.votes.quorum === true);
    await says(two, /can't move to server1, which was drained by .* \(kernel\)/, "move", name, one.name);

    // The second one has to wait for the first, and then goes on by itself.
    const stays = /stays on server2: no other server can take over the group \(server1 was drained by .* \(kernel\)\)/;
    await says(one, stays, "drain", two.name);
    await until("server2 still carries", () => online(two));
    await says(two, /server1 may run groups again/, "undrain", one.name);
    await until("the drain goes on", () => online(one));
    await says(one, /server2 may run groups again/, "undrain", two.name);

    // All groups, from any server.
    await says(two, /failover1 is offline, after/, "stop", "--all");
    await says(two, /failover1 is online on server\d, epoch \d+, after/, "start", "--all", "--on", one.name);
    await says(two, /clearing the errors, retry delays and recovery progress of failover1/, "reset", name);
  } finally {
    await cluster.close();
    await removeFolder(folder);
  }
});
