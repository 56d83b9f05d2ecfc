/**
 * Drills on real agents: the outage that a client measures, the outage that the servers report, and how each drill
 * ends.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Lateness } from "../../../sandbox/demo/lateness.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { assertContains, contains, jsonLines } from "./facts.ts";
import { allReady, answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

/** The tolerance: the probe runs every 100 ms, and the histories are exact to 100 ms. */
const EXACT_MS = 200;

interface Result {
  carrier: string;
  passed: boolean;
  outageMs: number;
  promisedMs: number;
  probe: { failed: number };
  story: { drill: { how: string }; to: { server: string }; outageMs: number } | null;
}

/** Retries a drill until the cluster is healthy enough for it: a busy machine may have slow disks for a moment. */
async function drill(machine: Machine, ...args: string[]): Promise<{ status: number; text: string }> {
  let output = { status: -1, text: "" };
  await until("the drill begins", async () => {
    output = await machine.baton("drill", "failover1", "--yes", ...args);
    return !/drill refused: (?!no standby is eligible|without |\S+ does not fail over)/.test(output.text);
  }, { withinMs: 60_000, describeFailure: () => Promise.resolve(output.text) });
  return output;
}

Deno.test("baton drill: for a move, a killed agent and an isolation, the servers report the outage that a client sees", async () => {
  await using cluster = await demoCluster("vip");
  const { observer } = cluster;
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const client = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response(null, { status: observer.answering() === null ? 503 : 200 }),
  );
  const probe = ["--probe", `http://127.0.0.1:${client.addr.port}/`];
  const lateness = new Lateness();
  const polling = setInterval(() => lateness.look(cluster.machines.flatMap(({ pids }) => pids)), 20);
  const measured = async (machine: Machine, ...args: string[]): Promise<Result> => {
    const beforeMs = lateness.totalMs;
    const { status, text } = await drill(machine, ...probe, "--json", ...args);
    const result: Result = JSON.parse(text.slice(text.indexOf("{"), text.lastIndexOf("}") + 1));
    const lateMs = lateness.totalMs - beforeMs;
    const reportedMs = result.story!.outageMs;
    console.log(
      `figure drill ${args.join(" ")}: ${Math.round(result.outageMs)} ms measured, ${Math.round(reportedMs)} ms told`,
    );
    assert.deepEqual([status, result.passed], [0, true], text);
    // A move may be over between two checks.
    assert.ok((args.length === 0 || result.probe.failed > 0) && result.outageMs < result.promisedMs);
    assert.ok(Math.abs(reportedMs - result.outageMs) <= EXACT_MS + lateMs, `${text}\n${lateMs} ms late`);
    return result;
  };
  try {
    observer.start();
    cluster.machines.forEach((machine) => machine.start());
    await ensureActiveOn(server1, [server2], observer);
    await until("both are ready", async () => await allReady(server1) && await allReady(server2));

    // A refused drill and a dry run leave the group where it is.
    const { epoch } = (await answerOf(server1)).view.groups[0]!;
    await server2.baton("drain", "server2");
    const refused = await server2.baton("drill", "failover1", "--yes");
    assert.deepEqual([refused.status, /drill refused: failover1 has no eligible standby/.test(refused.text)], [
      1,
      true,
    ]);
    await server2.baton("undrain", "server2");
    let output = "";
    await until("a dry run says what would happen", async () => {
      output = (await server2.baton("drill", "failover1", "--how", "agent", "--json")).answer;
      return contains(JSON.parse(output), { how: "agent", carrier: "server1", to: "server2", begun: false });
    }, { withinMs: 60_000, describeFailure: () => Promise.resolve(output) });
    assert.equal((await answerOf(server1)).view.groups[0]!.epoch, epoch);

    const moved = await measured(server2);
    assert.deepEqual([moved.carrier, moved.story!.drill.how, moved.story!.to.server], [
      "server1",
      "move",
      "server2",
    ]);

    // The standby requests that the active server's agent be killed, and reports the outage afterwards.
    const killed = await measured(server1, "--how", "agent");
    assert.deepEqual([killed.carrier, killed.story!.to.server], ["server2", "server1"]);
    const { story } = JSON.parse((await server1.baton("why", "--json")).answer);
    assertContains(story, {
      group: "failover1",
      from: { server: "server2" },
      to: { server: "server1" },
      drill: { by: /\S/, result: { probed: true } },
    });
    const { outageMs, limitMs } = story.drill.result;
    assert.ok(story.outageMs > 0 && outageMs > 0 && outageMs <= limitMs, JSON.stringify(story));
    await server2.kill();
    server2.start();
    await until("server2 is back", () => allReady(server1));

    // The isolated server self-fences, and rejoins by itself.
    const isolated = await measured(server2, "--how", "isolation");
    assert.deepEqual([isolated.carrier, isolated.story!.to.server], ["server1", "server2"]);
    await until("server1 is heard again", () => allReady(server2));
    assert.ok(await online(server2));
    const journal = jsonLines((await server1.baton("journal", "--since", "10min", "--json")).answer);
    assertContains(journal, { kind: "drill", group: "failover1", how: "isolation", carrier: "server1" });
    assertContains(journal, { kind: "isolation-ended", me: "server1" });
    assert.equal(observer.overlaps, 0);
  } finally {
    clearInterval(polling);
    await client.shutdown();
  }
});

Deno.test("baton drill: with consent, the fence powers off the active server", async () => {
  await using cluster = await demoCluster("vip");
  const [server1, server2] = cluster.machines as [Machine, Machine];
  const { servers } = cluster.topology;
  const own = servers.map(({ name, instanceId }) => `    ${name}: { instance: ${instanceId} }`).join("\n");
  for (const machine of cluster.machines) {
    const path = join(machine.directory, "cluster.yaml");
    const fence = `\nfence:\n  type: aws-stop\n  pollInterval: 200ms\n  individually:\n${own}\n`;
    await Deno.writeTextFile(path, await Deno.readTextFile(path) + fence);
    machine.start();
  }
  cluster.observer.start();
  await ensureActiveOn(server1, [server2], cluster.observer);
  await until("both are ready", async () => await allReady(server1) && await allReady(server2));
  const refused = await drill(server2, "--how", "agent");
  assert.equal(refused.status, 1);
  assert.match(refused.text.replaceAll(/\s+/g, " "), /server1.*\bfence\b.*--consent-power/);
  assert.ok(await online(server1));

  const { status, text } = await drill(server2, "--how", "power", "--consent-power", "--json");
  assert.equal(status, 0, text);
  const result = JSON.parse(text.slice(text.indexOf("{"), text.lastIndexOf("}") + 1));
  assertContains(result, {
    passed: true,
    carrier: "server1",
    fencing: { confirmed: true },
    story: { from: { server: "server1" }, to: { server: "server2" }, drill: { how: "power" } },
  });
  assert.ok(result.limitMs < result.promisedMs, "the limit comes from the group's recent times");
  assert.equal(server1.pid, undefined, "the machine is off");
  assert.ok(await online(server2));
  assert.equal(cluster.observer.overlaps, 0);
});
