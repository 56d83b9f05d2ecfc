/** Tests that forged or out-of-range numbers in heartbeats can't break the engine's safety or liveness. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { MAX_CLOCK_MS, MAX_COUNT } from "../../../core/cluster/numbers.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

const SPEC = clusterOf("two", 1);
const { leaseMs, intervalMs } = SPEC.timing;
const GROUP = SPEC.groups[0]!.name;

/** Returns two servers that can reach each other, of which the first runs the group, and the current time. */
function runningPair(): { activeServer: Engine; peer: Engine; nowMs: number } {
  const [activeServer, peer] = ["server1", "server2"].map((me) =>
    new Engine({
      spec: SPEC,
      me,
      incarnation: `${me}-1`,
      durable: emptyDurableState(),
      remembers: false,
      nowMs: 0,
      seed: 1,
    })
  ) as [Engine, Engine];
  for (const engine of [activeServer, peer]) {
    step(engine, { type: "tick" }, 0);
    step(engine, { type: "swept", group: GROUP }, 0);
  }
  let nowMs = 0;
  for (let round = 0; round < 20; round++) {
    nowMs += intervalMs;
    for (const [from, to] of [[activeServer, peer], [peer, activeServer]] as const) {
      let { heartbeat } = step(from, { type: "tick" }, nowMs);
      // Exchange replies until there are none, without advancing the time.
      for (let [at, next] = [to, from]; heartbeat; [at, next] = [next, at]) {
        heartbeat = step(at, { type: "heartbeat", heartbeat }, nowMs).heartbeat;
      }
    }
  }
  assert.ok(activeServer.leaseUntilMs(GROUP) > nowMs, "server1 carries");
  return { activeServer, peer, nowMs };
}

/** The next heartbeat of `from`. */
function heartbeatOf(from: Engine, nowMs: number): Heartbeat {
  const { heartbeat } = step(from, { type: "tick" }, nowMs);
  assert.ok(heartbeat, `a heartbeat is due at ${nowMs} ms`);
  return heartbeat;
}

Deno.test("an acknowledgement of a heartbeat that was not sent yet grants no lease, and does not make its sender reachable", async () => {
  await fc.assert(fc.property(
    fc.oneof(
      fc.constantFrom(1e15, Number.MAX_VALUE, Infinity, NaN, 2 ** 53),
      fc.double({ min: 0.001, max: 1e300, noNaN: true }).map((later) => 20 * intervalMs + later),
    ),
    (sentMs) => {
      const { activeServer, peer, nowMs } = runningPair();
      const at = nowMs + intervalMs;
      const heartbeat = heartbeatOf(peer, at);
      const silentMs = () => activeServer.view().servers.find(({ name }) => name === "server2")!.silentMs!;
      const before = silentMs();
      const forged = { ...heartbeat, acks: { server1: { ...heartbeat.acks.server1!, sentMs } } };
      const { reasons } = step(activeServer, { type: "heartbeat", heartbeat: forged }, nowMs);
      assert.ok(activeServer.leaseUntilMs(GROUP) <= nowMs + leaseMs, `${activeServer.leaseUntilMs(GROUP)}`);
      assert.equal(silentMs(), before);
      assert.ok(reasons.some(({ code }) => code === "peer-unclear"), JSON.stringify(reasons));
      // The whole heartbeat is rejected, not only its acknowledgement. The genuine one is accepted.
      step(activeServer, { type: "heartbeat", heartbeat }, at);
      assert.equal(silentMs(), 0);
    },
  ));
});

Deno.test("an active server that is cut off after a forged acknowledgement stops before its successor starts", () => {
  const world = new World(clusterOf("two-and-tie-breaker", 1), 3);
  world.startAll();
  world.run(4 * SPEC.timing.detectionMs);
  const [name] = world.online(GROUP);
  const activeServer = world.machine(name!);
  const other = world.machines.find((machine) => machine !== activeServer)!;
  // A forged packet from a sender that has the key.
  const { heartbeat } = step(
    other.engine!,
    { type: "operator", request: { op: "start", group: GROUP, by: "x" } },
    other.clockMs,
  );
  const ack = heartbeat!.acks[activeServer.name]!;
  activeServer.deliver({
    type: "heartbeat",
    heartbeat: { ...heartbeat!, acks: { [activeServer.name]: { ...ack, sentMs: 1e15 } } },
  });
  world.cut(activeServer.name, other.name);
  world.cut(other.name, activeServer.name);
  world.setTieBreakerReachable(activeServer.name, false);
  world.run(3 * SPEC.timing.detectionMs);
  assert.deepEqual(world.online(GROUP), [other.name]);
});

Deno.test("a heartbeat with a sequence number near the limit does not lock its sender out forever", () => {
  const { activeServer, peer, nowMs } = runningPair();
  const silentMs = () => activeServer.view().servers.find(({ name }) => name === "server2")!.silentMs;
  const forged = { ...heartbeatOf(peer, nowMs + intervalMs), sequence: MAX_COUNT };
  step(activeServer, { type: "heartbeat", heartbeat: forged }, nowMs + intervalMs);
  const rounds = [2, 3, 4, 5].map((round) => nowMs + round * intervalMs);
  const heartbeats = rounds.map((at) => {
    const answer = step(peer, { type: "heartbeat", heartbeat: heartbeatOf(activeServer, at) }, at);
    const heartbeat = answer.heartbeat ?? heartbeatOf(peer, at);
    step(activeServer, { type: "heartbeat", heartbeat }, at);
    assert.equal(silentMs(), 0);
    return heartbeat;
  });
  // Superseded heartbeats stay rejected.
  for (const heartbeat of heartbeats) step(activeServer, { type: "heartbeat", heartbeat }, rounds.at(-1)! + 5);
  assert.equal(silentMs(), 5);
});

Deno.test("a heartbeat whose time also lies in the future does not lock its sender out forever either", () => {
  const { activeServer, peer, nowMs } = runningPair();
  const forged = { ...heartbeatOf(peer, nowMs + intervalMs), sequence: MAX_COUNT, sentMs: MAX_CLOCK_MS };
  step(activeServer, { type: "heartbeat", heartbeat: forged }, nowMs + intervalMs);
  let refused = 0;
  for (let at = nowMs + 2 * intervalMs; at < nowMs + 8 * intervalMs; at += intervalMs) {
    const answer = step(peer, { type: "heartbeat", heartbeat: heartbeatOf(activeServer, at) }, at);
    refused += answer.reasons.filter(({ code }) => code === "peer-unclear").length;
    step(activeServer, { type: "heartbeat", heartbeat: answer.heartbeat ?? heartbeatOf(peer, at) }, at);
    assert.ok(activeServer.leaseUntilMs(GROUP) > at, `the carrier has lost its lease after ${at - nowMs} ms`);
  }
  assert.equal(refused, 1);
  assert.ok(
    activeServer.leaseUntilMs(GROUP) > nowMs + 7 * intervalMs + leaseMs - 2 * intervalMs,
    "both hear each other again",
  );
});

Deno.test("a claim that more moves were served than requested does not block later moves", () => {
  const { activeServer, peer, nowMs } = runningPair();
  const heartbeat = heartbeatOf(peer, nowMs + intervalMs);
  const groupState = { ...heartbeat.groups[GROUP]!, served: MAX_COUNT };
  step(
    activeServer,
    { type: "heartbeat", heartbeat: { ...heartbeat, groups: { [GROUP]: groupState } } },
    nowMs + intervalMs,
  );
  const { intent, served } = heartbeatOf(activeServer, nowMs + 2 * intervalMs).groups[GROUP]!;
  assert.ok(served <= intent.version, `${served} of ${intent.version}`);
});

Deno.test("a beacon that echoes a heartbeat that was not sent yet does not prove that its sender is reachable", () => {
  const { activeServer, nowMs } = runningPair();
  const at = nowMs + 2 * intervalMs;
  const { sentMs } = heartbeatOf(activeServer, at);
  const moment = { incarnation: "server2-1", sentMs: 5 };
  const unclear = {
    type: "unclear",
    server: "server2",
    cause: "size",
    message: "only small ones come",
    moment,
  } as const;
  const sendBeacon = (echoMs: number, ms: number) => {
    step(activeServer, { ...unclear, echo: { incarnation: "server1-1", sentMs: echoMs } }, ms);
    return heartbeatOf(activeServer, ms + intervalMs).signs;
  };
  assert.deepEqual(sendBeacon(1e12, at + 1), {});
  assert.deepEqual(sendBeacon(sentMs, at + 2 * intervalMs), { server2: moment });
});

Deno.test("a forged echo of a future heartbeat does not keep an active server running next to its successor", () => {
  const world = new World(clusterOf("two-and-tie-breaker", 1), 3);
  const broadcast = world.broadcast.bind(world);
  let forged = 0;
  world.broadcast = (from, heartbeat) => {
    if (from.name === "server1") return broadcast(from, heartbeat);
    forged += 1;
    broadcast(from, { ...heartbeat, signs: { server1: { incarnation: "server1-1", sentMs: 1e12 } } });
  };
  world.startAll();
  world.run(4 * SPEC.timing.detectionMs);
  assert.deepEqual(world.online(GROUP), ["server1"]);
  // server2 receives nothing from the active server, but the other direction works, and both reach the tie-breaker.
  world.cut("server1", "server2");
  for (let round = 0; round < 40; round++) {
    world.run(SPEC.timing.detectionMs / 10);
    assert.ok(world.online(GROUP).length <= 1, `${world.online(GROUP)} after ${round} tenths of the detection time`);
  }
  assert.deepEqual([world.online(GROUP), forged > 0], [["server2"], true]);
});

Deno.test("a counter at its limit is not incremented: the request is refused, and heartbeats stay valid", () => {
  const durable = emptyDurableState();
  durable.intents[GROUP] = { version: MAX_COUNT, run: true, by: "x" };
  const engine = new Engine({
    spec: SPEC,
    me: "server1",
    incarnation: "1",
    durable,
    remembers: true,
    nowMs: 0,
    seed: 1,
  });
  const { refused } = step(engine, { type: "operator", request: { op: "stop", group: GROUP, by: "alice" } }, 1);
  assert.deepEqual(refused, { kind: "intents-ended", group: GROUP, version: MAX_COUNT });
  assert.equal(heartbeatOf(engine, 1_000).groups[GROUP]!.intent.version, MAX_COUNT);
});

Deno.test("a server whose epoch has no headroom does not claim, and says why", () => {
  const durable = emptyDurableState();
  durable.voteTransfer.closed.server1 = 0;
  durable.voteRecords[GROUP] = { epoch: MAX_COUNT, holder: "server1", won: true, released: true };
  const spec = {
    ...SPEC,
    servers: ["server1"],
    groups: SPEC.groups.map((group) => ({ ...group, servers: ["server1"] })),
  };
  const engine = new Engine({ spec, me: "server1", incarnation: "1", durable, remembers: true, nowMs: 0, seed: 1 });
  step(engine, { type: "swept", group: GROUP }, 1);
  step(engine, { type: "tick" }, 10_000);
  const { voteRecord, waiting } = engine.view().groups[0]!;
  assert.equal(voteRecord.epoch, MAX_COUNT);
  assert.deepEqual(waiting, { kind: "epochs-ended", epoch: MAX_COUNT });
});
