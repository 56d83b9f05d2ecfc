/**
 * The one history in which a tie-breaker can't prevent split brain: the link between two servers is cut in both
 * directions, and both still reach the tie-breaker, which gives each its vote. What Baton guarantees instead: when they
 * hear each other again, both stop, and neither starts until an operator has intervened.
 */
import { strict as assert } from "node:assert";
import { findReason } from "../../core/cluster/reasons/find_reason.ts";
import { clusterOf } from "./kinds.ts";
import type { Line } from "../../core/simulation/trace.ts";
import { World } from "../../core/simulation/world.ts";

/** The default seed of this history. */
export const WEAK_VOTE_SEED = 7;

/** The result. */
export interface WeakVoteResult {
  /** How long the group was active on both, in milliseconds of true time. */
  bothActiveMs: number;
  /** The time from the repair of the link until the group was down on both. */
  detectedAfterMs: number;
  lines: Line[];
}

/** Runs the history and asserts each of its steps. */
export function weakVote(seed = WEAK_VOTE_SEED): WeakVoteResult {
  const world = new World(clusterOf("two-and-tie-breaker", 1), seed);
  const { timing } = world.spec;
  const group = world.spec.groups[0]!.name;
  const activeServers = () => world.machines.filter((machine) => machine.active(group)).map(({ name }) => name);
  world.keepTrace = true;
  world.startAll();
  world.run(2 * timing.detectionMs);
  assert.deepEqual(activeServers(), ["server1"], "one carrier while all is well");

  world.tolerated = [];
  world.cut("server1", "server2");
  world.cut("server2", "server1");
  const bothSinceMs = until(world, () => activeServers().length === 2, 2 * timing.detectionMs, "both carry");
  world.run(timing.detectionMs);
  assert.deepEqual(activeServers(), ["server1", "server2"], "and nothing tells them");
  assert.ok(world.tolerated.length > 0, "the world has seen it");

  world.heal();
  const repairedMs = world.nowMs;
  const downMs = until(world, () => activeServers().length === 0, timing.detectionMs, "both are down");
  for (const server of world.spec.servers) {
    const told = world.trace.some(({ server: who, reason }) =>
      who === server &&
      (reason.code === "dual-active" || (reason.kind === "deactivating" && findReason(reason, "dual-active")))
    );
    assert.ok(told, `${server} says why it stops`);
  }

  world.run(20 * timing.detectionMs);
  assert.deepEqual(activeServers(), [], "nobody starts it again by itself");
  const views = world.machines.map((machine) => machine.engine?.view().groups[0]);
  for (const view of views) {
    assert.equal(view?.waiting?.kind, "stopped");
    assert.ok(findReason(view.waiting, "dual-active"), "by the discovery of two carriers");
  }

  world.tolerated = null;
  const request = { op: "start", group, by: "operator" } as const;
  world.machine("server2").deliver({ type: "operator", request });
  world.run(timing.detectionMs);
  assert.equal(activeServers().length, 1, "an operator starts it, once");
  return { bothActiveMs: downMs - bothSinceMs, detectedAfterMs: downMs - repairedMs, lines: world.trace };
}

/** Lets time pass until something is true; returns when. */
function until(world: World, isTrue: () => boolean, withinMs: number, what: string): number {
  const startMs = world.nowMs;
  while (!isTrue()) {
    assert.ok(world.nowMs - startMs < withinMs, `${what}, within ${withinMs} ms`);
    world.run(10);
  }
  return world.nowMs;
}
