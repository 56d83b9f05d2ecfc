import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ROUND_TRIP_MS, type Timing, TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { failed, type GroupOutcome, simulateScenario } from "../../../core/features/whatif/model/outcome.ts";
import { DEFAULT_TIMES, type Fault, type Scenario } from "../../../core/features/whatif/model/scenario.ts";
import type { Kind } from "../../sim/kinds.ts";
import { CRASH, CUT, specOf, whatIf } from "../../unit/whatif/bench.ts";
import "../../kit/property_seed.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

/** The outcome of the only group. */
function groupOf(question: Scenario): GroupOutcome {
  const { groups, broken } = simulateScenario(question);
  assert.deepEqual(broken, []);
  assert.equal(groups.length, 1);
  return groups[0]!;
}

function assertNear(actualMs: number, fromMs: number, toMs: number, what: string): void {
  assert.ok(actualMs >= fromMs && actualMs <= toMs, `${what}: ${actualMs} ms is not in ${fromMs}..${toMs} ms`);
}

/**
 * Returns the bounds of the outage after a crash. Silence counts from the last heartbeat received, at most an interval
 * before the crash. It is noticed within an interval, and the takeover then needs a round trip and the activation.
 */
function crashBounds({ detectionMs, intervalMs }: Timing): [number, number] {
  return [detectionMs - intervalMs - ROUND_TRIP_MS, detectionMs + intervalMs + 2 * ROUND_TRIP_MS];
}

for (const [name, timing] of Object.entries(TIMING_PRESETS)) {
  Deno.test(`with timing ${name} the outage of a crash is the detection time and no more`, () => {
    for (const kind of ["two-and-tie-breaker", "two-and-witness", "three", "five"] as const) {
      for (const seed of SEEDS) {
        const group = groupOf(whatIf(specOf(kind, { timing }), [CRASH], { seed }));
        assertNear(group.outageMs, ...crashBounds(timing), `${kind}, seed ${seed}`);
        assert.deepEqual([group.before, group.after, group.two], [["server1"], ["server2"], null]);
        assert.match(group.decides, /^server2 acquired failover1 \(epoch 2\): .*server1 has been unreachable/);
      }
    }
  });
}

Deno.test("a fence that has to be waited for makes the outage longer by its time", async (t) => {
  const times = { ...DEFAULT_TIMES, fenceMs: 8_000 };
  const spec = specOf("two-and-fence");
  const [least, most] = crashBounds(spec.timing);
  const group = groupOf(whatIf(spec, [CRASH], { times }));
  // The other server gets a head start before this one may fence.
  assertNear(group.outageMs, least + 8_000, most + 8_000 + 2_100, "outage");
  await wording(t, group.decides);
});

Deno.test("a cut link between two servers causes split brain only with a weak vote", () => {
  for (const seed of SEEDS) {
    for (const kind of ["two-and-witness", "two-and-fence", "two-and-tie-breaker-and-fence", "three"] as const) {
      const group = groupOf(whatIf(specOf(kind), [CUT], { seed }));
      assert.deepEqual([group.two, group.outages, group.after.length], [null, [], 1], `${kind}, seed ${seed}`);
    }
    const { groups: [group], trace } = simulateScenario(whatIf(specOf("two-and-tie-breaker"), [CUT], { seed }));
    assert.ok(group);
    assert.equal(group.two?.why, "weak vote");
    const won = trace.map(({ reason }) => reason).findLast(({ kind }) => kind === "won");
    assert.deepEqual(won?.kind === "won" && won.votes, ["server2", "(tie-breaker)"]);
    assert.deepEqual([group.two.servers, group.two.untilMs], [["server1", "server2"], null]);
    assertNear(group.two.fromMs, ...crashBounds(specOf("two").timing), `seed ${seed}`);
    assert.deepEqual(group.after, ["server1", "server2"]);
  }
});

Deno.test("a split brain ends when the servers reach each other, and the group then stays down", async (t) => {
  const outcome = simulateScenario(whatIf(specOf("two-and-tie-breaker"), [CUT], { healMs: 10_000 }));
  const group = outcome.groups[0]!;
  assertNear(group.two?.untilMs ?? NaN, 10_000, 13_000, "the end");
  assert.equal(group.down, true);
  await wording(t, group.decides);
  assert.ok(failed(outcome));
});

Deno.test("two servers without a third vote: no failover, and the group returns once the fault is repaired", async (t) => {
  const spec = specOf("two");
  const down = simulateScenario(whatIf(spec, [CRASH]));
  assert.deepEqual([down.groups[0]?.down, down.off, failed(down)], [true, ["server1"], true]);
  await wording(t, down.groups[0]!.decides);
  const healed = simulateScenario(whatIf(spec, [CRASH], { healMs: 5_000 }));
  assert.equal(failed(healed), false);
  assertNear(healed.groups[0]!.outageMs, 5_000, 15_000, "outage");
});

Deno.test("an isolated server serves no clients, and has stopped the group before another starts it", () => {
  for (const kind of ["two-and-tie-breaker", "two-and-witness", "three"] as const) {
    const group = groupOf(whatIf(specOf(kind), [{ kind: "isolate", server: "server1" }]));
    assert.deepEqual([group.outages[0]?.fromMs, group.after, group.two], [0, ["server2"], null], kind);
  }
});

Deno.test("a killed agent's group is taken down by its switch, then taken over", () => {
  const spec = specOf("three");
  const group = groupOf(whatIf(spec, [{ kind: "kill", server: "server1" }]));
  assert.equal(group.outages[0]!.fromMs, 0, "the switch removes the address at once");
  assertNear(group.outages[0]!.untilMs ?? NaN, ...crashBounds(spec.timing), "the failover");
});

Deno.test("a stalled machine goes unnoticed or causes split brain, but never the latter if failovers wait for fencing", () => {
  const still = (forMs: number): Fault => ({ kind: "pause", server: "server1", forMs });
  const spec = specOf("three");
  const short = groupOf(whatIf(spec, [still(spec.timing.pauseMs)]));
  assert.deepEqual([short.two, short.after], [null, ["server1"]]);
  assertNear(short.outageMs, spec.timing.pauseMs - 1, spec.timing.pauseMs + 1, "it serves nobody meanwhile");
  const long = groupOf(whatIf(spec, [still(20_000)]));
  assert.equal(long.two?.why, "standstill");
  assert.ok(long.two.stillMs > 16_000 && long.two.totalMs - long.two.stillMs < spec.timing.stopMs);
  assert.deepEqual(long.after, ["server2"]);
  const fenced = groupOf(whatIf({ ...spec, fence: { wait: "always" } }, [still(20_000)], {
    times: { ...DEFAULT_TIMES, fenceMs: 5_000 },
  }));
  assert.deepEqual([fenced.two, fenced.after], [null, ["server2"]]);
  const suspended = groupOf(whatIf(spec, [{ ...still(20_000), kind: "suspend" } as Fault]));
  assert.equal(suspended.two?.why, "standstill");
});

Deno.test("the group of an agent that hangs is served until its switch takes it down, and never by two servers", () => {
  for (const kind of ["two-and-tie-breaker", "two-and-witness", "three"] as const) {
    const spec = specOf(kind);
    const { leaseMs, pauseMs, stopMs, intervalMs } = spec.timing;
    const group = groupOf(whatIf(spec, [{ kind: "hang", server: "server1", forMs: 20_000 }]));
    assert.deepEqual([group.two, group.after], [null, ["server2"]], kind);
    assertNear(group.outages[0]!.fromMs, leaseMs - 2 * intervalMs, leaseMs + pauseMs + stopMs, `${kind}: the switch`);
    assertNear(group.outages[0]!.untilMs ?? NaN, ...crashBounds(spec.timing), `${kind}: the failover`);
  }
});

Deno.test("operators: a move costs a stop and a start, a stop is no failure, a leave hands over", () => {
  const times = { ...DEFAULT_TIMES, activationMs: 700, deactivationMs: 300 };
  const spec = specOf("three");
  const resources = spec.groups[0]!.resources.length;
  const moved = groupOf(whatIf(spec, [{ kind: "move", group: "failover1", to: "server3" }], { times }));
  assert.deepEqual(moved.after, ["server3"]);
  // Clients are gone once the first resource is down.
  assertNear(moved.outageMs, 700 * resources + 300 * (resources - 1), 1_000 * resources + 500, "outage");
  const stopped = simulateScenario(whatIf(spec, [{ kind: "stop", group: "failover1" }]));
  assert.deepEqual([stopped.groups[0]?.down, stopped.groups[0]?.stopped, failed(stopped)], [true, true, false]);
  const left = simulateScenario(whatIf(spec, [{ kind: "leave", server: "server1" }]));
  assert.deepEqual([left.groups[0]?.after, left.off], [["server2"], ["server1"]]);
  assertNear(left.groups[0]!.outageMs, 0, 500, "outage");
});

Deno.test("a failing monitor counts at its own interval, and a server that it reboots comes back", () => {
  const monitor = {
    name: "dbw",
    timing: "always" as const,
    retries: 1,
    recovery: {
      target: { kind: "local-server" as const },
      maxReactivations: 0,
      maxFailovers: 0,
      finalAction: "reboot" as const,
      onUnknown: "warn" as const,
    },
  };
  const spec = { ...specOf("three"), monitors: [monitor] };
  const fault = { kind: "monitor", monitor: "dbw", server: "server1", status: "error" } as const;
  const question: Scenario = {
    ...whatIf(spec, [], { monitorIntervals: new Map([["dbw", 4_000]]), runMs: 90_000 }),
    // The monitor recovers before the server comes back.
    faults: [{ atMs: 0, fault }, { atMs: 8_100, fault: { ...fault, status: "normal" } }],
  };
  const outcome = simulateScenario(question);
  const group = outcome.groups[0]!;
  assertNear(group.outages[0]!.fromMs, 8_000, 8_100, "the second check");
  assert.deepEqual([group.after, outcome.off], [["server2"], []]);
  const heard = outcome.trace.find(({ server, reason }) => server === "server2" && reason.code === "peer-heard");
  assertNear(heard?.ms ?? NaN, 68_000, 69_000, "the return");
  const gone = simulateScenario({ ...question, runMs: 60_000 });
  assert.deepEqual(gone.off, ["server1"]);
});

Deno.test("a fence that does not work keeps the group down, and says so", () => {
  const group = groupOf(whatIf(specOf("two-and-fence"), [{ kind: "fence-fails" }, CRASH]));
  assert.equal(group.down, true);
  assert.match(group.decides, /server1 must be fenced first/);
});

Deno.test("later faults are timed from the beginning, and the same scenario gives the same result", () => {
  const question: Scenario = {
    ...whatIf(specOf("two-and-witness"), []),
    faults: [{ atMs: 0, fault: { kind: "tie-breaker" } }, { atMs: 20_000, fault: CRASH }],
    runMs: 40_000,
  };
  const outcome = simulateScenario(question);
  assert.deepEqual(outcome, simulateScenario(question));
  assert.deepEqual(outcome.groups[0]?.outages, [{ fromMs: 20_000, untilMs: null }]);
  assert.notDeepEqual(outcome.trace, simulateScenario({ ...question, seed: 2 }).trace);
});

Deno.test("with strong votes and no stalls there is never split brain, whatever happens", async () => {
  const server = fc.constantFrom("server1", "server2");
  const fault: fc.Arbitrary<Fault> = fc.oneof(
    server.map((name): Fault => ({ kind: "kill", server: name })),
    server.map((name): Fault => ({ kind: "crash", servers: [name] })),
    server.map((name): Fault => ({ kind: "isolate", server: name })),
    server.map((name): Fault => ({ kind: "tie-breaker", servers: [name] })),
    server.map((name): Fault => ({ kind: "leave", server: name })),
    fc.record({ server, both: fc.boolean() }).map(({ server, both }): Fault => ({
      kind: "cut",
      from: server,
      to: server === "server1" ? "server2" : "server1",
      both,
    })),
    server.map((to): Fault => ({ kind: "move", group: "failover1", to })),
  );
  const kind = fc.constantFrom<Kind>("two", "two-and-witness", "two-and-fence", "three", "four-and-witness");
  const times = { ...DEFAULT_TIMES, fenceMs: 6_000 };
  await fc.assert(
    fc.property(
      kind,
      fc.array(fc.record({ atMs: fc.integer({ min: 0, max: 12_000 }), fault }), { minLength: 1, maxLength: 4 }),
      fc.nat(1_000),
      (kind, faults, seed) => {
        faults.sort((a, b) => a.atMs - b.atMs);
        const outcome = simulateScenario({ ...whatIf(specOf(kind), []), faults, seed, times, healMs: 40_000 });
        assert.deepEqual([outcome.groups[0]?.two, outcome.broken], [null, []]);
        assert.deepEqual([outcome.groups[0]?.down, outcome.off], [false, []], "and all is well once it is mended");
      },
    ),
    { numRuns: 60 },
  );
});

Deno.test("a simulated failure of a check does not date an outage by the check's last pass", () => {
  const base = specOf("three"), group = base.groups[0]!.name;
  const recovery = { target: { kind: "group", group }, maxReactivations: 1, maxFailovers: 1, finalAction: "none" };
  const monitor = { name: "up", timing: "active", retries: 0, service: { group }, recovery };
  const fault = { kind: "monitor", monitor: "up", server: "server1", status: "error" };
  const { trace } = simulateScenario({
    ...whatIf({ ...base, monitors: [monitor] }, [], { monitorIntervals: new Map([["up", 1_000]]) }),
    faults: [{ atMs: 0, fault }],
  });
  const kinds = new Set(trace.map(({ reason }) => reason.kind));
  assert.deepEqual([kinds.has("monitor-error"), kinds.has("service-fails")], [true, false]);
});
