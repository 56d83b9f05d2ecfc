import assert from "node:assert/strict";
import type { Event, WitnessOutcome } from "../../../core/cluster/events.ts";
import { Machine } from "../../../core/simulation/machine.ts";
import { HEALTHY_WITNESS } from "../../../core/simulation/witness_store.ts";
import { HEALTHY_WORK } from "../../../core/simulation/conditions.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const RECORD = {
  epoch: 1,
  holder: "server1",
  won: false,
  released: false,
  detectionMs: 2_998,
  writer: "server1-1",
  write: 1,
};

/** Returns a world whose machines don't run. The tests only inspect the responses that reach them. */
function bench() {
  const world = new World(clusterOf("two-and-witness", 1), 1);
  const answers: { ms: number; outcome: WitnessOutcome }[] = [];
  class Listener extends Machine {
    override deliver(event: Event): undefined {
      if (event.type === "witness") answers.push({ ms: world.nowMs, outcome: event.outcome });
    }
  }
  const machine = new Listener("server1", world, HEALTHY_WORK);
  let request = 0;
  const ask = (
    operation: { expected: string | null; epoch?: number } | "read",
    waitMs = 5_000,
  ): WitnessOutcome | undefined => {
    request += 1;
    const group = "failover1";
    world.witness.request(
      machine,
      operation === "read" ? { do: "witness-read", group, request } : {
        do: "witness-write",
        group,
        request,
        expected: operation.expected,
        record: { ...RECORD, epoch: operation.epoch ?? 1 },
      },
    );
    const before = answers.length;
    world.run(waitMs);
    assert.ok(answers.length <= before + 1, "one answer for each question");
    return answers[before]?.outcome;
  };
  return { world, ask, answers };
}

Deno.test("a witness store replaces a record only for a writer that knows its version", () => {
  const { ask } = bench();
  assert.deepEqual(ask("read"), { kind: "none" });
  const first = ask({ expected: null });
  assert.ok(first?.kind === "written");
  assert.deepEqual(ask("read"), { kind: "record", version: first.version, record: RECORD });
  assert.deepEqual(ask({ expected: null, epoch: 2 }), { kind: "conflict" });
  assert.deepEqual(ask({ expected: "version 99", epoch: 2 }), { kind: "conflict" });
  const second = ask({ expected: first.version, epoch: 2 });
  assert.ok(second?.kind === "written");
  assert.notEqual(second.version, first.version);
});

Deno.test("a record that was deleted and recreated never reuses a version", () => {
  const { world, ask } = bench();
  const first = ask({ expected: null });
  world.witness.delete("failover1");
  assert.deepEqual(ask("read"), { kind: "none" });
  const again = ask({ expected: null });
  assert.ok(first?.kind === "written" && again?.kind === "written");
  assert.notEqual(again.version, first.version);
});

Deno.test("a write whose response is lost takes effect, one that never arrived does not, and both look the same to the writer", () => {
  for (const [share, done] of [["replyLost", true], ["lost", false]] as const) {
    const { world, ask } = bench();
    world.witness.conditions = { ...HEALTHY_WITNESS, [share]: 1 };
    assert.deepEqual(ask({ expected: null }), { kind: "unreached", message: "it timed out" });
    assert.equal(world.witness.record("failover1") !== undefined, done, share);
  }
});

Deno.test("a slow write times out at the lease time, and still takes effect later", () => {
  const { world, ask, answers } = bench();
  const { leaseMs } = world.spec.timing;
  world.witness.conditions = { ...HEALTHY_WITNESS, slow: 1, slowMs: [4_000, 4_000] };
  assert.deepEqual(ask({ expected: null }, leaseMs + 1), { kind: "unreached", message: "it timed out" });
  assert.ok(answers[0]!.ms <= leaseMs);
  assert.equal(world.witness.record("failover1"), undefined);
  world.run(4_000);
  assert.equal(world.witness.record("failover1")?.epoch, 1);
});

Deno.test("an outage, a cut and throttling change nothing in the store", () => {
  const { world, ask, answers } = bench();
  world.witness.outage = true;
  assert.equal(ask({ expected: null })?.kind, "unreached");
  world.witness.heal();
  world.witness.setReachable("server1", false);
  assert.equal(ask({ expected: null })?.kind, "unreached");
  world.heal();
  world.witness.conditions = { ...HEALTHY_WITNESS, throttled: 1 };
  const askedMs = world.nowMs;
  assert.equal(ask({ expected: null })?.kind, "unreached");
  assert.ok(answers.at(-1)!.ms - askedMs < 100, "and throttling is quick");
  assert.equal(world.witness.record("failover1"), undefined);
});

Deno.test("a stale read returns the previous record", () => {
  const { world, ask } = bench();
  const first = ask({ expected: null });
  assert.ok(first?.kind === "written");
  ask({ expected: first.version, epoch: 2 });
  world.witness.conditions = { ...HEALTHY_WITNESS, stale: 1 };
  const seen = ask("read");
  assert.ok(seen?.kind === "record");
  assert.equal(seen.version, first.version);
});
