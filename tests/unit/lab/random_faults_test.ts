/** Tests the random faults of the network lab, and its calculation of when the cluster was able to serve. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { RECOVERY_MS, TOLERATED_STALL_MS } from "../../lab/network/bounds.ts";
import { longestAbleMs } from "../../lab/network/random_faults/ability.ts";
import { draw, nameOf } from "../../lab/network/random_faults/draw.ts";

const VOTERS = ["a", "b", "w"];
const SERVERS = ["a", "b"];
const host = (name: string, fromMs: number, toMs: number) => ({ what: { host: name }, fromMs, toMs });
const cut = (from: string, to: string, fromMs: number, toMs: number) => ({
  what: { direction: [from, to] as const },
  fromMs,
  toMs,
});
const able = (broken: Parameters<typeof longestAbleMs>[2], candidates = SERVERS) =>
  longestAbleMs(candidates, VOTERS, broken, { fromMs: 100, toMs: 1_100 });

Deno.test("random faults: the same seed and number give the same fault, and others give another", async () => {
  await fc.assert(fc.property(fc.nat(), fc.nat({ max: 10_000 }), (seed, number) => {
    assert.deepEqual(draw(seed, number), draw(seed, number));
  }));
  const texts = new Set<string>();
  for (let seed = 0; seed < 5; seed++) {
    for (let number = 0; number < 200; number++) texts.add(JSON.stringify({ ...draw(seed, number), number: 0 }));
  }
  assert.equal(texts.size, 1_000);
});

Deno.test("random faults: they stay within their limits, a second one overlaps the first, and the two never share a target", async () => {
  await fc.assert(fc.property(fc.nat(), fc.nat({ max: 10_000 }), (seed, number) => {
    const { strikes } = draw(seed, number);
    const [first, second] = strikes;
    assert.equal(first.fromMs, 0);
    for (const strike of strikes) {
      assert.ok(strike.lastsMs > 0 && strike.lastsMs <= 30_000);
      if (strike.kind === "stall") assert.ok(strike.lastsMs < TOLERATED_STALL_MS);
    }
    if (second) {
      assert.ok(second.fromMs <= first.lastsMs);
      assert.notEqual(nameOf(first), nameOf(second));
    }
  }));
});

Deno.test("random faults: two hundred cover every kind, one-way and two-way, alone and combined", () => {
  const all = Array.from({ length: 200 }, (_, number) => draw(1, number));
  const strikes = all.flatMap(({ strikes }) => [...strikes]);
  assert.deepEqual(
    new Set(strikes.map(({ kind }) => kind)),
    new Set(["kill", "pause", "stall", "link", "witness link", "witness stop", "witness pause"]),
  );
  assert.deepEqual(
    new Set(strikes.flatMap((strike) => strike.kind === "link" ? [`${strike.way} ${strike.part}`] : [])).size,
    6,
  );
  const double = all.filter(({ strikes }) => strikes.length === 2).length;
  assert.ok(double > 40 && double < 100, `${double} of 200 are two at once`);
});

Deno.test("ability: one of two voters is enough, none is not", () => {
  assert.equal(able([]), 1_000);
  assert.equal(able([host("a", 0, 2_000)]), 1_000);
  assert.equal(able([host("a", 0, 2_000), host("w", 0, 2_000)]), 0);
  assert.equal(able([host("w", 0, 2_000), cut("a", "b", 0, 2_000)]), 0);
  assert.equal(able([cut("a", "b", 0, 2_000), cut("b", "a", 0, 2_000)]), 1_000);
  assert.equal(able([cut("a", "b", 0, 2_000), cut("w", "a", 0, 2_000)], ["a"]), 0);
  assert.equal(able([cut("a", "b", 0, 2_000), cut("w", "a", 0, 2_000)], ["b"]), 1_000);
});

Deno.test("ability: it counts from the repair, and one server must be able to run the group without a break", () => {
  assert.equal(able([host("a", 0, 400), host("w", 0, 400)]), 700);
  assert.equal(able([host("w", 0, 2_000), host("a", 500, 600)]), 500);
  // Two servers in succession do not count as one.
  assert.equal(able([host("a", 0, 600), host("b", 600, 2_000)]), 500);
  assert.equal(able([host("w", 300, Infinity), host("a", 300, Infinity)]), 200);
  assert.equal(able([host("w", 5_000, 6_000), host("a", 0, 50)]), 1_000);
});

Deno.test("bounds: a recovery is longer than the detection time, and shorter than two of them", () => {
  assert.ok(RECOVERY_MS > 3_000 && RECOVERY_MS < 6_000, `${RECOVERY_MS} ms`);
});
