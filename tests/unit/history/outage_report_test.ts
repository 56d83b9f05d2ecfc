/**
 * Tests outage reports, using the histories of simulated clusters. In these, a resource takes 10 ms to start or stop,
 * and a packet takes 1 ms.
 */
import assert from "node:assert/strict";
import { info } from "../../../core/cluster/reasons.ts";
import { buildWhyReport, type OutageReport } from "../../../core/features/history/outage/report.ts";
import { outageTitle } from "../../../core/messages/outage.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { beginningText, phaseText } from "../../../core/features/history/outage/text.ts";
import { BEGIN_MS, CLOCK_OFFSET_MS, RecordedCluster } from "./recorded.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const FILE = ["cluster servers=server1,server2 tie-breaker", "group failover1", "start all", "run 15s"];

function storyOf(
  { records, world }: { records: RecordedCluster["records"]; world: RecordedCluster["world"] },
  reference = "server2",
) {
  const { story } = buildWhyReport(records, reference, { nowMs: BEGIN_MS + CLOCK_OFFSET_MS + world!.nowMs });
  assert.ok(story);
  const { phases, began, servedMs } = story;
  if (began && servedMs !== null) {
    assert.equal(phases[0]!.fromMs, began.ms);
    assert.equal(phases.at(-1)!.toMs, servedMs);
  }
  for (const [index, { fromMs }] of phases.slice(1).entries()) assert.equal(fromMs, phases[index]!.toMs);
  return story;
}

/** Each phase with its length in milliseconds. */
function lengths({ phases }: OutageReport): string[] {
  return phases.map(({ kind, server, resource, fromMs, toMs }) =>
    `${kind} ${server}${resource === undefined ? "" : ` ${resource}`} ${Math.round(toMs - fromMs)}`
  );
}

Deno.test("outage report: a move by an operator combines the records of both servers", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "move failover1 server2", "run 3s");
  const story = storyOf(cluster);
  assert.deepEqual(lengths(story), [
    "stop server1 app1 10",
    "stop server1 vip1 10",
    "votes server2 2",
    "start server2 vip1 10",
    "start server2 app1 10",
  ]);
  await wording(t, [outageTitle(story), ...beginningText(story)]);
  assert.ok(Math.abs(story.began!.ms - (BEGIN_MS + CLOCK_OFFSET_MS + 15_000)) < 5, "in the time of server2");
  // Every server gives the same report, on its own clock.
  const other = storyOf(cluster, "server1");
  assert.deepEqual(other.phases.map(({ kind }) => kind), story.phases.map(({ kind }) => kind));
  assert.ok(Math.abs(other.began!.ms - (BEGIN_MS + 15_000)) < 5, "in the time of server1");
});

Deno.test("outage report: clients count as served until a resource is taken from them", () => {
  const cluster = new RecordedCluster();
  cluster.lasting.add("app1");
  cluster.play(...FILE, "move failover1 server2", "run 3s");
  const moved = storyOf(cluster);
  assert.deepEqual(lengths(moved), [
    "stop server1 vip1 10",
    "votes server2 2",
    "start server2 vip1 10",
    "start server2 app1 10",
  ]);
  assert.ok(Math.abs(moved.began!.ms - (BEGIN_MS + CLOCK_OFFSET_MS + 15_010)) < 5);

  // The stop waits for an address that only a change in the cloud removes.
  cluster.lasting.add("any");
  cluster.play("run 10s", "cut server1 server2", "tie-breaker server2 off", "run 5s");
  const records = cluster.records;
  const lost = records.findLast(({ event }) => event.type === "reason" && event.reason.kind === "lease-lost")!;
  const stopped = records.findLast(({ event }) => event.type === "outcome" && event.changedMs === event.tookMs)!;
  const { began, outageMs } = storyOf(cluster);
  assert.ok(stopped.atMs > lost.atMs);
  assert.ok(Math.abs(began!.ms - stopped.wallMs) < 5, `${began!.ms - stopped.wallMs}`);
  assert.ok(Math.abs(outageMs! + began!.cutOffMs - 3_050) < 150, `${outageMs} and ${began!.cutOffMs}`);
});

Deno.test("outage report: while an agent hangs, its dead man's switch stops the group, and the agent's later records do not date the outage", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE);
  cluster.world!.machine("server1").hang(14_000);
  cluster.play("run 40s");
  const [first, second] = cluster.services.get("failover1")!;
  const really = second!.fromMs - first!.toMs;
  const story = storyOf(cluster);
  assert.deepEqual([story.from?.server, story.to?.server, story.began?.how], ["server1", "server2", "switch"]);
  assert.ok(story.outageMs! >= really && story.outageMs! < 3_000, `${story.outageMs} told, ${really} really`);
  await wording(t, [outageTitle(story), ...beginningText(story)]);

  const alone = storyOf({ ...cluster, records: cluster.without("server1"), world: cluster.world });
  assert.ok(alone.outageMs! >= really, `${alone.outageMs} told by server2 alone, ${really} really`);
  assert.equal(alone.began?.how, "silent");

  cluster.play("move failover1 server1", "run 3s");
  const back = storyOf({ ...cluster, records: cluster.without("server1"), world: cluster.world });
  assert.deepEqual([back.from?.server, back.to?.server], ["server2", "server1"], "server2 alone tells the move");
});

Deno.test("outage report: a drill is marked as one, whichever server recorded it, and later events are not", async (t) => {
  const drill = {
    kind: "drill",
    group: "failover1",
    by: "ann",
    how: "agent",
    carrier: "server1",
    forMs: null,
  } as const;
  const cluster = new RecordedCluster();
  cluster.play(...FILE);
  cluster.recorders.get("server2")!.reason(info(drill));
  cluster.play("kill server1", "run 5s");
  const killed = storyOf({ ...cluster, records: cluster.without("server1"), world: cluster.world });
  assert.deepEqual(killed.drill, { by: "ann", how: "agent", result: null });
  await wording(t, outageTitle(killed));
  cluster.play("start server1", "run 20s", "move failover1 server1", "run 3s");
  assert.equal(storyOf(cluster).drill, null, "an operator moves it back");

  cluster.recorders.get("server1")!.reason(info({ ...drill, how: "move" }));
  cluster.play("move failover1 server2", "run 3s");
  const moved = storyOf(cluster);
  assert.equal(moved.drill?.how, "move");
  await wording(t, beginningText(moved).slice(0, 2));
});

Deno.test("outage report: a drill has its own measured result, not that of a later drill", async (t) => {
  const part = { group: "failover1", by: "ann", how: "move", carrier: "server1" } as const;
  const result = { ...part, probed: true, outageMs: 210, promisedMs: 60_000, limitMs: 60_000 } as const;
  const cluster = new RecordedCluster();
  cluster.play(...FILE);
  const recorder = cluster.recorders.get("server1")!;
  recorder.reason(info({ kind: "drill", ...part, forMs: null }));
  cluster.play("move failover1 server2", "run 3s");
  assert.equal(storyOf(cluster).drill?.result, null, "nobody has measured it yet");
  recorder.reason(info({ kind: "drill-ended", ...result }));
  const measured = storyOf(cluster).drill!.result!;
  assert.equal(measured.outageMs, 210);
  await wording(t, messageOf(measured));

  recorder.reason(info({ kind: "drill", ...part, carrier: "server2", forMs: null }));
  cluster.play("move failover1 server1", "run 3s");
  assert.equal(storyOf(cluster).drill?.result, null, "the second one has no result");
});

Deno.test("outage report: a drain moves a group", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, 'drain server1 "kernel"', "run 3s");
  assert.deepEqual(beginningText(storyOf(cluster)), [
    "alice drained server1: kernel.",
    "Moving failover1 to server2, because server1 is drained.",
    "Stopping failover1: the drain of server1 by alice moved the group to server2.",
  ]);
});

Deno.test("outage report: the active server's agent is killed, and its history is unavailable", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "kill server1");
  cluster.recorders.get("server2")!.connectionClosed("server1");
  cluster.play("run 5s");
  const story = storyOf({ ...cluster, records: cluster.without("server1"), world: cluster.world });
  assert.equal(story.began!.how, "agent-ended");
  assert.ok(Math.abs(story.began!.ms - (BEGIN_MS + CLOCK_OFFSET_MS + 15_000)) < 5);
  const [detection, ...others] = lengths(story);
  assert.match(detection!, /^detection server2 2[89]\d\d$/);
  assert.deepEqual(others, ["votes server2 0", "start server2 vip1 10", "start server2 app1 10"]);
  assert.match(
    phaseText(story.phases[0]!, story),
    /^server2 received no heartbeat from server1 for 3.0 s and declared it down\.$/,
  );
});

Deno.test("outage report: a killed agent has not stopped its group, even if its last heartbeat and the release share a step", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "releases", "start all", "run 15s");
  const { engine } = cluster.world.machine("server2");
  const step = engine.step;
  // A busy agent queues heartbeats until the next urgent event.
  const waiting = [];
  engine.step = (event, nowMs) => {
    if (event.type === "release") return step(event, nowMs, waiting.splice(0));
    if (event.type !== "heartbeat" || event.heartbeat.from !== "server1") return step(event, nowMs);
    waiting.push(event);
    return step({ type: "tick" }, nowMs);
  };
  cluster.play("run 1100ms", "kill server1");
  assert.notEqual(waiting.length, 0);
  cluster.recorders.get("server2").connectionClosed("server1");
  cluster.play("run 2s");
  assert.deepEqual(waiting, []);
  assert.equal(storyOf({ records: cluster.without("server1"), world: cluster.world }).began.how, "agent-ended");
});

Deno.test("outage report: a killed agent ended before its switch's release, however late its closed connection is noticed", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "releases", "start all", "run 15s");
  cluster.play("kill server1", "run 750ms");
  assert.ok(cluster.records.some(({ event }) => event.reason?.kind === "peer-died"));
  cluster.recorders.get("server2").connectionClosed("server1");
  cluster.play("run 2s");
  const story = storyOf({ records: cluster.without("server1"), world: cluster.world });
  assert.equal(story.began.how, "agent-ended");
  assert.deepEqual(story.phases.slice(0, 2).map(({ reason }) => reason.kind), ["peer-died", "won"]);
});

Deno.test("outage report: a power loss is dated before the next heartbeat was due, and is confirmed only when the server returns", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "run 130ms", "crash server1", "run 5s");
  const [first, second] = cluster.services.get("failover1")!;
  const reallyMs = second!.fromMs - first!.toMs;
  const intervalMs = cluster.world!.spec.timing.intervalMs;

  const away = storyOf({ records: cluster.without("server1"), world: cluster.world });
  assert.deepEqual([away.began!.how, away.began!.laterMs], ["silent", intervalMs]);
  assert.ok(reallyMs <= away.outageMs! && reallyMs >= away.outageMs! - intervalMs, `${away.outageMs}, ${reallyMs}`);
  await wording(t, outageTitle(away));

  cluster.play("start server1", "run 20s");
  const back = storyOf(cluster);
  assert.equal(back.began!.how, "ended");
  await wording(t, outageTitle(back));
  assert.ok(reallyMs <= back.outageMs! && reallyMs >= back.outageMs! - back.began!.laterMs!);
  await wording(t, beginningText(back));
});

Deno.test("outage report: it stays the same when the killed server returns", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "kill server1");
  cluster.recorders.get("server2")!.connectionClosed("server1");
  cluster.play("run 5s", "start server1", "run 20s");
  for (const records of [cluster.records, cluster.without("server1")]) {
    const { from, to, began, outageMs } = storyOf({ records, world: cluster.world });
    assert.deepEqual([from?.server, to?.server, began?.how], ["server1", "server2", "agent-ended"]);
    assert.ok(outageMs! > 2_800 && outageMs! < 3_100, `${outageMs}`);
  }
});

Deno.test("outage report: an agent that returns within the detection time", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "kill server1", "run 1s", "start server1", "run 20s");
  const story = storyOf(cluster);
  assert.deepEqual([story.from?.server, story.to?.server], ["server1", "server1"]);
  await wording(t, outageTitle(story));
});

Deno.test("outage report: an isolated active server self-fences, and its own history shortens the outage", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "cut server1 server2", "tie-breaker server1 off", "run 5s");
  const known = storyOf({ records: cluster.without("server1"), world: cluster.world });
  assert.equal(known.began!.how, "silent");
  await wording(t, outageTitle(known));
  const whole = storyOf(cluster);
  assert.equal(whole.began!.how, "stopped");
  assert.deepEqual(lengths(whole).map((text) => text.replace(/ \d+$/, "")), [
    "emergency-stop server1",
    "detection server2",
    "votes server2",
    "start server2 vip1",
    "start server2 app1",
  ]);
  assert.ok(whole.outageMs! < known.outageMs! - 900);
  // It is unknown whether clients could reach the server meanwhile, so the report gives both figures.
  await wording(t, outageTitle(whole));
  assert.ok(Math.abs(whole.outageMs! + whole.began!.cutOffMs - known.outageMs!) < 5);
});

Deno.test("outage report: a group that came online without its service serves no clients", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2 tie-breaker", "group failover1 retries=0 activation-failovers=0");
  cluster.play("start all", "run 15s", "fail activation server2 app1 9 times", "move failover1 server2", "run 5s");
  await wording(t, outageTitle(storyOf(cluster)));
});

Deno.test("outage report: a split brain is the only cause of its stop, and a monitor's error is listed once", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "tolerate", "cut server1 server2", "run 8s", "mend server1 server2", "run 3s");
  const story = storyOf(cluster);
  assert.match(beginningText(story).at(-1)!, /^Split brain: failover1 /);
  await wording(t, phaseText(story.phases[0]!, story));

  const failing = new RecordedCluster();
  failing.play(FILE[0]!, FILE[1]!, "monitor app1w target=failover1 reactivations=0 failovers=1 retries=1");
  failing.play(...FILE.slice(2), ...Array(2).fill('verdict server1 app1w error 6 "refused"'), "run 3s");
  const because = beginningText(storyOf(failing));
  assert.equal(because.length, 2, because.join("\n"));
  assert.match(because[0]!, /^Monitor app1w detected an error/);
});

Deno.test("outage report: a fault that is over is not listed as a cause", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2,server3", "group failover1", "start all", "run 15s");
  cluster.play("cut server1 server2", "run 5s", "mend server1 server2", "run 5s");
  cluster.play("cut server1 server2", "cut server1 server3", "run 8s", "heal", "run 5s");
  const [first, ...more] = beginningText(storyOf(cluster));
  assert.match(first!, /^Self-fencing failover1/);
  assert.deepEqual(more, []);
});

Deno.test("outage report: a machine that slept served no clients meanwhile", () => {
  for (const arbiter of ["server1,server2 tie-breaker", "server1,server2,server3"]) {
    const cluster = new RecordedCluster();
    cluster.play(`cluster servers=${arbiter}`, "group failover1", "start all", "run 15s", "tolerate");
    cluster.play("suspend server1 20s", "run 40s");
    for (const reference of ["server1", "server2"]) {
      const story = storyOf(cluster, reference);
      assert.deepEqual([story.from?.server, story.to?.server], ["server1", "server2"], reference);
      assert.deepEqual(beginningText(story), ["The machine of server1 slept for 20 s."]);
      // The last second before the sleep is not part of any lease that a server must wait for.
      assert.ok(Math.abs(story.outageMs! - 2_900) < 200, `${story.outageMs} ms by the clock of ${reference}`);
    }
  }
});

Deno.test("outage report: a server that reached only the witness was alive until its last write there", () => {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2 witness", "group failover1", "start all", "run 15s");
  cluster.play("cut server1 server2", "run 10s", "kill server1", "run 10s");
  const [first, second] = cluster.services.get("failover1")!;
  const reallyMs = second!.fromMs - first!.toMs;
  const { began, outageMs } = storyOf({ records: cluster.without("server1"), world: cluster.world });
  assert.equal(began?.how, "silent");
  assert.ok(outageMs! > reallyMs && outageMs! < reallyMs + 1_000, `${outageMs} told, ${reallyMs} really`);
});

Deno.test("outage report: connections that the network closed earlier do not begin the outage", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE);
  cluster.recorders.get("server2")!.connectionClosed("server1");
  cluster.play("run 20s", "kill server1");
  cluster.recorders.get("server2")!.connectionClosed("server1");
  cluster.play("run 5s");
  const { began } = storyOf(cluster);
  assert.ok(Math.abs(began!.ms - (BEGIN_MS + CLOCK_OFFSET_MS + 35_000)) < 5);
});

Deno.test("outage report: an unreachable server may still be active, and its own history shows no outage", async (t) => {
  const cluster = new RecordedCluster();
  // Only the active server reaches the tie-breaker.
  cluster.play(...FILE, "cut server1 server2", "tie-breaker server2 off", "run 10s");
  const alone = storyOf({ records: cluster.without("server1"), world: cluster.world });
  await wording(t, outageTitle(alone));
  assert.equal(outageTitle(storyOf(cluster)).split(".")[0], "failover1 came online on server1");
  // Once the server is reachable again, it is clear that there was no outage.
  cluster.play("mend server1 server2", "run 1s");
  const again = storyOf({ records: cluster.without("server1"), world: cluster.world });
  assert.equal(outageTitle(again).split(".")[0], "failover1 came online on server1");
});

Deno.test("outage report: if all servers lose power, the outage begins at the active server's last liveness record", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "crash server2");
  cluster.keepAlive("server1");
  cluster.play("crash server1", "run 60s", "start all", "run 10s");
  const { began, outageMs, phases } = storyOf(cluster);
  assert.deepEqual([began!.how, began!.laterMs], ["ended", null]);
  assert.ok(outageMs! > 60_000 && outageMs! < 61_000, `${outageMs}`);
  assert.equal(phases[0]!.kind, "agent-start");
});

Deno.test("outage report: an outage continues while no server runs the group", async (t) => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "stop failover1", "run 60s");
  const story = storyOf(cluster);
  assert.equal(story.to, null);
  await wording(t, outageTitle(story, true));
  await wording(t, outageTitle(story));
  assert.match(lengths(story).at(-1)!, /^waiting server2 59\d\d\d$/);
  await wording(t, beginningText(story));
});

Deno.test("outage report: a time selects an earlier outage", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "move failover1 server2", "run 30s", "move failover1 server1", "run 30s");
  const at = (seconds: number) =>
    buildWhyReport(cluster.records, "server1", { atMs: BEGIN_MS + seconds * 1_000, nowMs: Infinity }).story;
  assert.equal(at(20)!.to!.server, "server2");
  assert.equal(at(60)!.to!.server, "server1");
  assert.equal(buildWhyReport(cluster.records, "server1", { group: "failover2", nowMs: Infinity }).story, null);
  const earlier = (atMs: number) =>
    buildWhyReport(cluster.records, "server1", { atMs, nowMs: Infinity }).earlier.map(({ to }) => to!.server);
  assert.deepEqual([earlier(Infinity), earlier(BEGIN_MS + 20_000)], [["server2"], []], "a first start is no outage");
  const { now } = buildWhyReport(cluster.records, "server1", { nowMs: Infinity });
  assert.deepEqual(now.map(({ group, server }) => `${group} ${server}`), ["failover1 server1"]);
});

Deno.test("outage report: a frozen group that runs without its agent is no outage, but its server's death after the thaw is", () => {
  const cluster = new RecordedCluster();
  cluster.play(...FILE, "freeze failover1", "run 1s", "leave server1", "run 10s");
  const { from } = storyOf(cluster);
  assert.equal(from, null, "only the first start of the group is told");
  cluster.play("start server1", "run 5s", "thaw failover1", "run 2s");
  assert.equal(storyOf(cluster).from, null);
  cluster.play("kill server1", "run 8s");
  const { from: before, to, outageMs } = storyOf(cluster);
  assert.deepEqual([before?.server, to?.server], ["server1", "server2"]);
  assert.ok(outageMs! > 2_000 && outageMs! < 5_000, String(outageMs));
});
