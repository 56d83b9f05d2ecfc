/** An operator patches a service and its servers from one place, with suspended monitors and drains. */
import assert from "node:assert/strict";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { contains, type Facts } from "./facts.ts";
import { STANDARD } from "./times.ts";
import { allReady, answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/**
 * Retries a command until its output matches. On a busy machine, a group may just have lost its lease when the command
 * runs.
 */
async function waitForOutput(machine: Machine, expected: RegExp, ...args: string[]): Promise<void> {
  let output = "";
  await until(`baton ${args.join(" ")} says ${expected}`, async () => {
    // Long lines are broken to fit a terminal.
    output = (await machine.baton(...args)).text.replace(/\s+/g, " ");
    return expected.test(output);
  }, { describeFailure: () => Promise.resolve(output) });
}

/** Like `waitForOutput`, for facts in the output of `--json`. */
async function returns(machine: Machine, expected: Facts, ...args: string[]): Promise<void> {
  let answer = "";
  await until(`baton ${args.join(" ")} returns ${Deno.inspect(expected)}`, async () => {
    ({ answer } = await machine.baton(...args, "--json"));
    return contains(JSON.parse(answer), expected);
  }, { describeFailure: () => Promise.resolve(answer) });
}

Deno.test("maintenance: a service and both of its servers are patched, from any of them", async () => {
  await using cluster = await demoCluster("vip", { times: STANDARD });
  const [one, two] = cluster.machines as [Machine, Machine];
  cluster.machines.forEach((machine) => machine.start());
  await ensureActiveOn(one, [two]);
  await until("both are ready", async () => await allReady(one) && await allReady(two));
  const [group] = (await answerOf(one)).view.groups;
  const name = group!.name;
  const versionOf = async (machine: Machine) => (await answerOf(machine)).view.groups[0]!.intent.version;
  const version = await versionOf(two);

  // A dry run and a simulation predict the outcome, and change nothing.
  const rehearsed =
    /can move from server\d to server2 now\. Nothing was done\. .*Expected outage: [\d.]+ m?s \(the group's last/;
  await waitForOutput(two, rehearsed, "move", name, two.name, "--dry-run");
  await waitForOutput(
    two,
    /: active on server\d before the fault, on server1/,
    "simulate",
    "--running",
    "--crash",
    two.name,
  );
  assert.equal(await versionOf(two), version);

  // The service is patched.
  const suspend = ["suspend", "ipw1", "--for", "2h", "--reason", "a new version"];
  await waitForOutput(two, /ipw1 is suspended by .+, until .+: a new version/, ...suspend);
  await waitForOutput(one, /has suspended the monitor ipw1 \(a new version\)/, "status");
  await waitForOutput(two, /ipw1 was suspended by/, "fail", "ipw1", "--on", one.name);
  await waitForOutput(one, /ipw1 runs again/, "resume", "ipw1");

  // The first server is patched.
  await ensureActiveOn(one, [two]);
  await returns(two, { about: one.name, state: "done" }, "drain", one.name, "--reason", "kernel");
  await until("server2 carries", () => online(two));
  assert.equal(await one.stop(), 0);
  one.start();
  await until("server1 is back", async () => (await one.status())?.view.votes.quorum === true);
  const drained = { kind: "target-not-ready", server: one.name, is: { kind: "drained", reason: "kernel" } };
  await returns(two, drained, "move", name, one.name);

  // The second server's drain has to wait for the first server, and then continues by itself.
  await returns(one, { about: two.name, state: "failed", text: /failover1.*server1.*\(kernel\)/ }, "drain", two.name);
  await until("server2 still carries", () => online(two));
  await returns(two, { about: one.name, state: "accepted" }, "undrain", one.name);
  await until("the drain goes on", () => online(one));
  await returns(one, { about: two.name, state: "accepted" }, "undrain", two.name);

  // All groups, from any server.
  await returns(two, { about: name, state: "done", text: /offline/ }, "stop", "--all");
  await returns(
    two,
    { about: name, state: "done", text: /online.*server\d.*epoch \d/ },
    "start",
    "--all",
    "--on",
    one.name,
  );
  await returns(two, { about: name, state: "accepted" }, "reset", name);
});
