import assert from "node:assert/strict";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

function engineOf(me: string, incarnationNumber: number): Engine {
  const durable = emptyDurableState();
  return new Engine({
    spec: clusterOf("two", 1),
    me,
    incarnation: `${me}-${incarnationNumber}`,
    durable,
    remembers: incarnationNumber > 1,
    nowMs: 0,
    seed: 1,
  });
}

function heartbeatOf(engine: Engine, nowMs: number): Heartbeat {
  const { heartbeat } = step(engine, { type: "tick" }, nowMs);
  assert.ok(heartbeat, `a heartbeat is due at ${nowMs} ms`);
  return heartbeat;
}

const silentMs = (engine: Engine): number | null =>
  engine.view().servers.find(({ name }) => name === "server2")!.silentMs;

/**
 * Returns server1, which has seen the second incarnation of server2, and a delayed heartbeat of the first incarnation.
 */
function afterARestart(): { server1: Engine; late: Heartbeat } {
  const server1 = engineOf("server1", 1);
  const first = engineOf("server2", 1);
  step(first, { type: "heartbeat", heartbeat: heartbeatOf(server1, 0) }, 1);
  step(server1, { type: "heartbeat", heartbeat: heartbeatOf(first, 300) }, 301);
  step(first, { type: "heartbeat", heartbeat: heartbeatOf(server1, 600) }, 601);
  const late = heartbeatOf(first, 900);
  const second = engineOf("server2", 2);
  step(server1, { type: "heartbeat", heartbeat: heartbeatOf(second, 0) }, 1_000);
  step(second, { type: "heartbeat", heartbeat: heartbeatOf(server1, 1_200) }, 1);
  step(server1, { type: "heartbeat", heartbeat: heartbeatOf(second, 300) }, 1_300);
  assert.equal(silentMs(server1), 0, "the second life is heard");
  return { server1, late };
}

Deno.test("a late packet from an agent that has exited does not make its server reachable", () => {
  const { server1, late } = afterARestart();
  step(server1, { type: "tick" }, 1_400);
  step(server1, { type: "heartbeat", heartbeat: late }, 1_500);
  assert.equal(silentMs(server1), 200);
});

Deno.test("a packet from a new incarnation is not trusted before that incarnation has acknowledged this server", () => {
  const server1 = engineOf("server1", 1);
  const second = engineOf("server2", 2);
  step(server1, { type: "heartbeat", heartbeat: heartbeatOf(second, 0) }, 100);
  assert.equal(silentMs(server1), null, "it may have been recorded and sent again");
  step(second, { type: "heartbeat", heartbeat: heartbeatOf(server1, 300) }, 1);
  step(server1, { type: "heartbeat", heartbeat: heartbeatOf(second, 300) }, 400);
  assert.equal(silentMs(server1), 0);
});

Deno.test("a replayed packet from an earlier incarnation does not displace the current one", () => {
  const { server1, late } = afterARestart();
  step(server1, { type: "heartbeat", heartbeat: late }, 1_400);
  assert.deepEqual(heartbeatOf(server1, 1_600).acks.server2, { incarnation: "server2-2", sentMs: 300, taken: true });
});
