/** Tests that plans are shrunk, and that removing an action does not change the other random choices. */
import { strict as assert } from "node:assert";
import type { Plan } from "./plan.ts";
import { type Line, textOf } from "../../core/simulation/trace.ts";
import { planOf } from "./faults.ts";
import { kindOf, play } from "./history.ts";
import { search } from "./pool.ts";
import { shrink } from "./shrink.ts";

/** The cut that a tie-breaker can't survive, at the end of a history of other faults. */
function broken(seed: number): Plan {
  const plan = planOf(seed, { kind: "two-and-tie-breaker" });
  const cutMs = plan.quietMs + 10_000;
  const cut = { cut: "server1>server2,server2>server1", reach: "server1,server2" };
  return {
    ...plan,
    quietMs: cutMs + 10_000,
    actions: [
      ...plan.actions,
      { atMs: plan.quietMs, what: "heal", params: {} },
      { atMs: plan.quietMs, what: "weather", params: {} },
      { atMs: plan.quietMs, what: "start", params: { server: "all" } },
      { atMs: plan.quietMs, what: "ask", params: { server: "server1", op: "start", group: "failover1" } },
      { atMs: cutMs, what: "network", params: cut },
    ],
  };
}

Deno.test("shrink: a long history becomes the few lines that matter, and still breaks the same invariant", () => {
  const long = Array.from({ length: 20 }, (_, seed) => broken(seed)).filter(({ actions }) => actions.length > 15);
  // A group that is frozen or stopped at the end breaks nothing.
  const breaking = long.map((plan) => ({ plan, before: play(plan).violation ?? "" })).filter(({ before }) => before);
  assert.ok(breaking.length >= 3, `${breaking.length} of ${long.length}`);
  for (const { plan, before } of breaking.slice(0, 3)) {
    assert.match(before, /active on server\d and server\d at once/);
    const { plan: short, violation } = shrink(plan);
    assert.ok(short.actions.length <= 4, `${short.actions.length} lines`);
    assert.equal(kindOf(violation), kindOf(before));
    assert.equal(play(short).violation, violation, "it replays");
    assert.ok(short.actions.some(({ what }) => what === "network"));
  }
});

Deno.test("shrink: a history without a violation can't be shrunk", () => {
  assert.throws(() => shrink(planOf(1, { kind: "three" })), /breaks no invariant/);
});

Deno.test("simulator: removing an action changes nothing before it, and none of the network's random numbers after it", () => {
  const traceLines = (trace: readonly Line[], untilMs: number) =>
    trace.filter(({ ms }) => ms < untilMs).map((line) => `${line.ms} ${line.server} ${textOf(line)}`);
  for (let seed = 1; seed <= 10; seed++) {
    const plan = planOf(seed, { kind: "three" });
    const kept = plan.actions.slice(0, Math.floor(plan.actions.length / 2));
    const untilMs = plan.actions[kept.length]!.atMs;
    const whole = traceLines(play(plan, { keepTrace: true }).world.trace, untilMs);
    const half = traceLines(play({ ...plan, actions: kept }, { keepTrace: true }).world.trace, untilMs);
    assert.deepEqual(half, whole, `seed ${seed}`);
  }
});

Deno.test("simulator: two workers produce the same statistics as a single thread", async () => {
  const alone = await search({ first: 1, seeds: 120, jobs: 1, enough: 1, kind: "two" });
  const together = await search({ first: 1, seeds: 120, jobs: 2, enough: 1, kind: "two" });
  assert.ok(alone.simulatedMs > 0 && alone.heartbeats > 0);
  for (const figure of ["seeds", "simulatedMs", "heartbeats", "kinds", "faults"] as const) {
    // Sums of the same numbers in another order differ in the last digits.
    if (figure === "simulatedMs") assert.ok(Math.abs(together[figure] - alone[figure]) < 1);
    else assert.deepEqual(together[figure], alone[figure], figure);
  }
});
