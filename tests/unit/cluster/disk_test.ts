/** Tests which parts of a heartbeat may be sent while a write of the stored state is in flight. */
import assert from "node:assert/strict";
import { slowWriteMs } from "../../../core/cluster/votes/state_disk.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

const GROUP = "failover1";
const SPEC = clusterOf("two", 1);
const { intervalMs, leaseMs, detectionMs } = SPEC.timing;

function engineOf(me: string, spec = SPEC): Engine {
  const durable = emptyDurableState();
  durable.voteTransfer.closed[me] = 0;
  durable.detectionMs = detectionMs;
  return new Engine({ spec, me, incarnation: me, durable, remembers: true, nowMs: 0, seed: 1 });
}

/**
 * Returns server1 and server2, which can reach each other. server2 has received a claim from server1 and has begun to
 * persist its vote.
 */
function withPendingVote(): { server1: Engine; server2: Engine; write: number; nowMs: number } {
  const [server1, server2] = [engineOf("server1"), engineOf("server2")];
  for (const engine of [server1, server2]) step(engine, { type: "swept", group: GROUP }, 0);
  for (let nowMs = intervalMs; nowMs < 20 * detectionMs; nowMs += intervalMs) {
    const theirs = step(server2, { type: "tick" }, nowMs).heartbeat;
    const answer = theirs && step(server1, { type: "heartbeat", heartbeat: theirs }, nowMs).heartbeat;
    const mine = answer ?? step(server1, { type: "tick" }, nowMs).heartbeat;
    if (mine?.groups[GROUP]?.claim !== undefined) {
      const { persist } = server2.step({ type: "heartbeat", heartbeat: mine }, nowMs);
      assert.ok(persist, "a yes is written");
      return { server1, server2, write: persist.number, nowMs };
    }
    if (mine) step(server2, { type: "heartbeat", heartbeat: mine }, nowMs);
  }
  assert.fail("nobody claims");
}

const heartbeatAt = (engine: Engine, nowMs: number): Heartbeat => {
  const { heartbeat } = engine.step({ type: "tick" }, nowMs);
  assert.ok(heartbeat, `a heartbeat is due at ${nowMs} ms`);
  return heartbeat;
};

Deno.test("a vote that is not on disk yet is sent as a promise and wins nothing, until it is written", () => {
  const { server1, server2, write, nowMs } = withPendingVote();
  const at = nowMs + intervalMs;
  const early = heartbeatAt(server2, at);
  assert.equal(early.groups[GROUP]!.voteRecord.holder, null);
  assert.equal(early.groups[GROUP]!.promise?.holder, "server1");
  const still = step(server1, { type: "heartbeat", heartbeat: early }, at);
  assert.deepEqual(still.commands, []);
  // However long it takes.
  for (let ms = at + intervalMs; ms < at + 5 * leaseMs; ms += intervalMs) {
    const mine = step(server1, { type: "tick" }, ms).heartbeat;
    if (!mine) continue;
    assert.ok(mine.groups[GROUP]!.claim !== undefined, `the claim waits at ${ms} ms`);
    const reply = server2.step({ type: "heartbeat", heartbeat: mine }, ms).heartbeat;
    const theirs = reply ?? server2.step({ type: "tick" }, ms + 1).heartbeat;
    if (theirs) assert.deepEqual(step(server1, { type: "heartbeat", heartbeat: theirs }, ms + 1).commands, []);
  }
  const late = server2.step({ type: "written", number: write }, at + 5 * leaseMs).heartbeat;
  assert.equal(late!.groups[GROUP]!.voteRecord.holder, "server1");
  const won = step(server1, { type: "heartbeat", heartbeat: late! }, at + 5 * leaseMs);
  assert.deepEqual(won.commands.map(({ do: name }) => name), ["activate"]);
});

Deno.test("no vote is requested or won before the claim is on disk", () => {
  const spec = {
    ...SPEC,
    servers: ["server1"],
    groups: SPEC.groups.map((group) => ({ ...group, servers: ["server1"] })),
  };
  const engine = engineOf("server1", spec);
  const { persist, commands } = engine.step({ type: "swept", group: GROUP }, 1);
  assert.ok(persist && persist.state.voteRecords[GROUP]!.holder === "server1");
  assert.deepEqual(commands, []);
  for (let ms = intervalMs; ms < 3 * leaseMs; ms += intervalMs) {
    const { heartbeat, commands: early } = engine.step({ type: "tick" }, ms);
    assert.equal(heartbeat?.groups[GROUP]?.claim, undefined);
    assert.deepEqual(early, []);
  }
  const then = engine.step({ type: "written", number: persist.number }, 3 * leaseMs);
  assert.deepEqual(then.commands.map(({ do: name }) => name), ["activate"]);
});

Deno.test("all changes during a write go into the next write together", () => {
  const engine = engineOf("server1");
  const first = engine.step({ type: "operator", request: { op: "stop", group: GROUP, by: "a" } }, 1).persist!;
  for (const by of ["b", "c"]) {
    const { persist } = engine.step({ type: "operator", request: { op: "stop", group: GROUP, by } }, 2);
    assert.equal(persist, undefined);
  }
  assert.equal(engine.step({ type: "written", number: first.number + 7 }, 3).persist, undefined, "of somebody else");
  const second = engine.step({ type: "written", number: first.number }, 4).persist!;
  assert.equal(second.state.intents[GROUP]!.by, "c");
  assert.equal(engine.step({ type: "written", number: second.number }, 5).persist, undefined);
});

Deno.test("a slow disk is reported and retested, and counts as healthy after a quick write", () => {
  const engine = engineOf("server1");
  const limitMs = slowWriteMs(SPEC.timing);
  const { number } = engine.step({ type: "operator", request: { op: "stop", group: GROUP, by: "a" } }, 1).persist!;
  assert.equal(engine.view().disk.slow, null);
  assert.ok(engine.step({ type: "tick" }, 2).wakeMs <= 2 + limitMs);
  const late = engine.step({ type: "tick" }, 1 + limitMs + 10);
  assert.deepEqual(late.reasons.filter(({ code }) => code === "disk-slow").length, 1);
  assert.deepEqual(engine.view().disk.slow, { kind: "disk-waits", forMs: limitMs + 10 });
  engine.step({ type: "written", number }, 2_000);
  assert.deepEqual(engine.view().disk.slow, { kind: "disk-took", tookMs: 1_999 });
  const again = engine.step({ type: "tick" }, 2_000 + leaseMs).persist!;
  const { reasons } = engine.step({ type: "written", number: again.number }, 2_003 + leaseMs);
  assert.deepEqual(reasons.filter(({ code }) => code === "disk-well").length, 1);
  assert.equal(engine.view().disk.slow, null);
});
