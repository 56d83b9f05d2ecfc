/** The first actions of an active server after a stall: real agents on the sandbox, with the fast timing. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { SHORTEST } from "../../../sandbox/demo/times.ts";
import { assertContains, jsonLines } from "./facts.ts";
import { answerOf, ensureActiveOn, type JournalLine, journalOf, statusOf } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const MUTATING = ["ReplaceRoute", "CreateRoute", "AssociateAddress", "DisassociateAddress"];

async function withCluster(work: (cluster: DemoCluster, one: Machine, two: Machine) => Promise<void>): Promise<void> {
  await using cluster = await demoCluster("vip");
  const [one, two] = cluster.machines as [Machine, Machine];
  try {
    cluster.observer.start();
    await work(cluster, one, two);
    assert.equal(cluster.observer.overlaps, 0);
  } finally {
    for (const { pid } of [one, two]) if (pid !== undefined) Deno.kill(pid, "SIGCONT");
  }
}

/** The lines in the journal of a server since `fromMs`. Earlier ones may reach the file later than that. */
function journal(machine: Machine, fromMs: number): JournalLine[] {
  return journalOf(machine).filter(({ time }) => Date.parse(time) >= fromMs);
}

/** Returns a server's mutating EC2 calls after `sinceMs`. The sandbox lists a call once it has responded to it. */
function changes(cluster: DemoCluster, { name }: Machine, sinceMs: number) {
  return cluster.sandbox.calls.list({ server: name }).filter(({ action, at, params }) =>
    MUTATING.includes(action) && params.DryRun !== "true" && at > sinceMs
  );
}

/** Sends SIGSTOP to the agent. Returns a time by which everything that it had sent has arrived. */
async function stop({ pid }: Machine): Promise<number> {
  Deno.kill(pid!, "SIGSTOP");
  await sleep(500);
  return Date.now();
}

/** Wakes `one` and asserts that all it does with the group before anything else is to stop it. */
async function wakes(cluster: DemoCluster, one: Machine, two: Machine, stoppedMs: number): Promise<void> {
  Deno.kill(one.pid!, "SIGCONT");
  const codes = () => journal(one, stoppedMs).filter(({ group }) => group === "failover1").map(({ code }) => code);
  await until(`${one.name} has stopped its group`, () => codes().includes("emergency-stopped"));
  const seen = codes();
  assert.equal(seen[0], "lease-lost", seen.join(" "));
  const before = seen.slice(0, seen.indexOf("emergency-stopped"));
  for (const code of ["activated", "online", "won", "claim"]) assert.ok(!before.includes(code), before.join(" "));
  // Long enough for whatever was in flight when it was stopped.
  await sleep(1_000);
  assert.deepEqual(
    changes(cluster, one, stoppedMs),
    [],
    "a call that changes something was sent by one without a lease",
  );
  assert.equal(one.appRuns(), false);
  assert.deepEqual(one.addresses(), []);
  assert.equal(await statusOf(two), "online");
  assert.equal(cluster.observer.answering(), two.name);
}

Deno.test("after a SIGSTOP that lasts until the failover, the old active server stops its group, starts nothing and changes nothing", () =>
  withCluster(async (cluster, one, two) => {
    one.start();
    two.start();
    await ensureActiveOn(one, [two]);
    const stoppedMs = await stop(one);
    await until(
      "its dead man's switch has taken everything down",
      () => !one.appRuns() && one.addresses().length === 0,
    );
    await until("server2 carries", async () => await statusOf(two) === "online");
    await wakes(cluster, one, two, stoppedMs);
  }));

Deno.test("after a SIGSTOP in the middle of an activation, the remaining steps do not run", () =>
  withCluster(async (cluster, ...both) => {
    // Slow EC2 reads leave time to stop the agent between a read and the change that would follow.
    cluster.sandbox.faults.add({ kind: "latency", ms: 700 });
    both.forEach((machine) => machine.start());
    // On a busy machine either may be the first.
    await until("a server is activating", () => both.some((machine) => machine.appRuns()), { everyMs: 10 });
    const [one, two] = both[0].appRuns() ? both : [both[1], both[0]];
    // A SIGSTOP during the step after the service's start would give its journal line a time after the stop.
    await until("the service is up", () => journal(one, 0).some(({ code }) => code === "activated"), {
      everyMs: 10,
    });
    const stoppedMs = await stop(one);
    assert.ok(!journal(one, 0).some(({ code }) => code === "online"), "it was stopped too late");
    await until(`${two.name} carries`, async () => await statusOf(two) === "online");
    await wakes(cluster, one, two, stoppedMs);
  }));

Deno.test("a dead man's switch that was stalled fires although its agent is alive, and the group restarts", async () => {
  // With `fast`, self-fencing may not finish in time on a busy machine.
  await using cluster = await demoCluster("vip", { times: { ...SHORTEST, timing: "standard" } });
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const epochOf = async () => (await answerOf(server1)).view.groups[0]!.epoch;
  cluster.observer.start();
  cluster.machines.forEach((machine) => machine.start());
  await ensureActiveOn(server1, [server2], cluster.observer);
  const epoch = await epochOf();
  const pid = Number(await Deno.readTextFile(join(server1.directory, "state", "switch.failover1.pid")));
  Deno.kill(pid, "SIGSTOP");
  // The switch never waits longer than a lease plus the tolerated stall.
  const { leaseMs, pauseMs } = TIMING_PRESETS.standard;
  await sleep(leaseMs + 2 * pauseMs);
  Deno.kill(pid, "SIGCONT");
  await until("it serves under a later epoch", async () => await epochOf() > epoch && !!cluster.observer.answering());
  assertContains(jsonLines((await server1.baton("journal", "--json")).answer), {
    kind: "switch-fired",
    group: "failover1",
  });
  assert.equal(cluster.observer.overlaps, 0);
});
