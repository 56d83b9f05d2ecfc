/**
 * Tests standing requests, such as a drain or a suspension, which stay in force until an operator withdraws them: which
 * one wins, and how long a suspension lasts.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Engine } from "../../../core/cluster/engine.ts";
import type { OperatorRequest } from "../../../core/cluster/events.ts";
import { replaces, type StandingRequest } from "../../../core/cluster/protocol/standing.ts";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const request: fc.Arbitrary<StandingRequest> = fc.record({
  version: fc.integer({ min: 1, max: 2 }),
  on: fc.boolean(),
  by: fc.constantFrom("alice", "bob"),
  reason: fc.constantFrom("patch", "test"),
  force: fc.constant(true as const),
}, { requiredKeys: ["version", "on", "by"] });

const key = ({ version, on, by, reason, force }: StandingRequest) => JSON.stringify([version, on, by, reason, force]);

Deno.test("of two different standing requests, exactly one replaces the other", async () => {
  await fc.assert(fc.property(request, request, (a, b) => {
    assert.equal(Number(replaces(a, b)) + Number(replaces(b, a)), key(a) === key(b) ? 0 : 1);
  }));
});

Deno.test("the precedence of standing requests has no cycle", async () => {
  await fc.assert(fc.property(request, request, request, (a, b, c) => {
    if (replaces(a, b) && replaces(b, c)) assert.ok(replaces(a, c));
  }));
});

/** Returns an engine that loads this stored state, as after a restart. */
function alone(durable: DurableState, nowMs: number): Engine {
  const spec = clusterOf("three", 1);
  return new Engine({ spec, me: "server1", incarnation: `${nowMs}`, durable, remembers: true, nowMs, seed: 1 });
}

function ask(engine: Engine, request: OperatorRequest, nowMs: number) {
  return engine.step({ type: "operator", request }, nowMs);
}

const HOUR_MS = 3_600_000;

Deno.test("a suspension continues after a restart, and at most a minute of it is counted twice", () => {
  const engine = alone(emptyDurableState(), 0);
  let written = emptyDurableState();
  const suspend = { op: "suspend", monitor: "service1", forMs: 2 * HOUR_MS, reason: "patch", by: "alice" } as const;
  let { persist } = ask(engine, suspend, 0);
  for (let nowMs = 0; nowMs <= HOUR_MS; nowMs += 500) {
    if (persist) {
      written = persist.state;
      engine.step({ type: "written", number: persist.number }, nowMs);
    }
    ({ persist } = engine.step({ type: "tick" }, nowMs));
  }
  const leftMs = written.standing!.suspend!["service1"]!.leftMs!;
  assert.ok(leftMs >= HOUR_MS && leftMs <= HOUR_MS + 61_000, `${leftMs} ms`);
  // The clock of a new incarnation has an arbitrary origin.
  const next = alone(written, 7 * HOUR_MS);
  const { suspended } = next.view().monitors.find(({ name }) => name === "service1")!;
  assert.deepEqual(suspended, { by: "alice", reason: "patch", leftMs, unheard: ["server2", "server3"] });
  next.step({ type: "tick" }, 7 * HOUR_MS + leftMs - 1);
  assert.ok(next.queries.suspended("service1"));
  const { reasons } = next.step({ type: "tick" }, 7 * HOUR_MS + leftMs);
  assert.ok(!next.queries.suspended("service1"));
  assert.deepEqual(reasons.filter(({ kind }) => kind === "monitor-resumed").map((reason) => reason.monitor), [
    "service1",
  ]);
});

Deno.test("two operators at once: all servers end up with the same request, and with the earlier end", () => {
  const world = new World(clusterOf("three", 1), 3);
  world.startAll();
  world.run(10_000);
  const suspend = (server: string, forMs: number, by: string) =>
    world.machine(server).deliver({
      type: "operator",
      request: { op: "suspend", monitor: "service1", forMs, by },
    });
  suspend("server1", 60_000, "alice");
  suspend("server2", 30_000, "alice");
  world.run(1_000);
  const left = world.machines.map(({ engine }) => engine!.view().monitors[0]!.suspended!.leftMs!);
  assert.ok(left.every((ms) => ms > 28_000 && ms < 29_200), left.join(", "));
  suspend("server3", 90_000, "bob");
  world.run(1_000);
  const views = world.machines.map(({ engine }) => engine!.view().monitors[0]!.suspended!);
  assert.ok(views.every(({ by, leftMs, unheard }) => by === "bob" && leftMs! > 88_000 && unheard.length === 0));
});

Deno.test("a request about something that is no longer configured is dropped, and one whose version is at the limit is refused", () => {
  const at = (version: number) => ({ version, on: true, by: "alice" });
  const standing = { drain: { server9: at(1), server2: at(2 ** 48) }, suspend: { gone: at(1) } };
  const engine = alone({ ...emptyDurableState(), standing }, 0);
  assert.deepEqual(engine.state().durable.standing, { drain: { server2: at(2 ** 48) }, suspend: {} });
  const { refused } = ask(engine, { op: "undrain", server: "server2", by: "bob" }, 1);
  assert.deepEqual(refused, { kind: "requests-ended", of: "server2", version: 2 ** 48 });
  assert.equal(
    ask(engine, { op: "drain", server: "server9", force: false, by: "bob" }, 2).refused?.kind,
    "unknown-server",
  );
  assert.equal(ask(engine, { op: "suspend", monitor: "gone", by: "bob" }, 3).refused?.kind, "no-monitor");
});
