/**
 * Configuration changes on two servers with a tie-breaker, where a server that has just started gets the tie-breaker's
 * vote only after a delay.
 */
import assert from "node:assert/strict";
import { type ApplyCluster, startedAt, TIE_BREAKERS, withCluster } from "./apply_cluster.ts";
import { assertContains } from "./facts.ts";
import { sleep, until } from "../../kit/wait.ts";
import { answerOf } from "../../kit/agents.ts";

/** Polls the status of failover1 continuously. `end` returns the longest time in which it was online nowhere. */
function watch(cluster: ApplyCluster): { end(): Promise<{ longestMs: number; lateMs: number }> } {
  let ended = false;
  const polling = (async () => {
    let [onlineMs, longestMs, lateMs] = [performance.now(), 0, 0];
    while (!ended) {
      const askedMs = performance.now();
      const seen = await Promise.all(cluster.machines.map((machine) => machine.status()));
      const online = seen.some((one) => one?.view.groups[0]?.status === "online");
      const nowMs = performance.now();
      if (online) onlineMs = nowMs;
      longestMs = Math.max(longestMs, nowMs - onlineMs);
      await sleep(20);
      lateMs = Math.max(lateMs, performance.now() - askedMs - 20);
    }
    return { longestMs: Math.round(longestMs), lateMs: Math.round(lateMs) };
  })();
  return { end: () => (ended = true, polling) };
}

Deno.test("apply: with two servers and a tie-breaker, the active server moves its group away before it restarts, and the group stays there", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server2 = cluster.machine("server2");
    const text = cluster.file({ top: "emergencyStop: reboot\n" });
    const watched = watch(cluster);
    const { status, text: output, answer } = await cluster.apply(server2, text, "--allow-restart", "--json");
    const { longestMs, lateMs } = await watched.end();
    assert.equal(status, 0, output);
    assertContains(JSON.parse(answer).results, { about: "failover1", state: "done", text: /server2/ });
    await cluster.allRun(text);
    const group = (await answerOf(server2)).view.groups[0]!;
    assert.deepEqual([group.carrier, group.status], ["server2", "online"]);
    // Without the other server's vote it would have been down for the detection time, 3 s, and then back on server1.
    assert.ok(longestMs < 2_000 + 3 * lateMs, `down for ${longestMs} ms; this machine was late by ${lateMs} ms`);
  }, 2));

Deno.test("apply: a new tie-breaker, new recovery rules and a new group need no restart, and an unreachable tie-breaker does not replace the old one", () =>
  withCluster(async (cluster) => {
    await cluster.start();
    const server2 = cluster.machine("server2");
    const [before, epoch] = [await startedAt(cluster), (await answerOf(server2)).view.groups[0]!.epoch];
    const added = '  failover2: { resources: { app2: { type: script, start: ["true"], stop: ["true"] } } }\n';
    const text = cluster.file({ tieBreaker: TIE_BREAKERS[1], groups: added }).replace(
      "finalAction: none",
      "finalAction: reboot",
    );
    const { status, text: output } = await cluster.apply(server2, text);
    assert.equal(status, 0, output);
    await cluster.allRun(text);
    await until("both know the new group", async () => {
      const seen = await Promise.all(cluster.machines.map((machine) => machine.status()));
      return seen.every((one) => one?.view.groups[1]?.carrier === "server1");
    });

    const wrong = cluster.file({ tieBreaker: "10.0.30.100", groups: added }).replace(
      "finalAction: none",
      "finalAction: reboot",
    );
    const refused = await cluster.apply(server2, wrong, "--wait", "14");
    assert.equal(refused.status, 1, refused.text);
    assert.match(refused.text, /server\d can't reach .*tie-breakers/);
    assert.deepEqual(await startedAt(cluster), before);
    const seen = await answerOf(server2);
    assert.deepEqual([seen.view.groups[0]!.carrier, seen.view.groups[0]!.epoch], ["server1", epoch]);
    const good = await cluster.apply(server2, text);
    assert.equal(good.status, 0, good.text);
    assert.deepEqual(await startedAt(cluster), before);
  }, 2));
