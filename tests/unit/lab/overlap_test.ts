/** Tests the judge of overlaps that the labs share. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { beginsDuring, overlapMs, overlapsOf, Presence } from "../../kit/overlap.ts";

const during = (fromMs, toMs = fromMs) => ({ fromMs, toMs });

Deno.test("overlap: one server after the other is none, also without a gap", () => {
  const activity = [[during(0, 100), during(300, 400)], [during(100, 300)], []];
  assert.deepEqual(overlapsOf(activity), []);
  assert.equal(overlapMs(activity), 0);
  assert.equal(overlapMs([]), 0);
  assert.equal(overlapMs([[during(0, 100), during(50, 150)]]), 0);
});

Deno.test("overlap: those of two servers add up, and the worst pair counts, within the given time", () => {
  const activity = [[during(0, 100), during(200, 300)], [during(295, 400)], [during(90, 220)]];
  assert.deepEqual(overlapsOf(activity), [during(295, 300), during(90, 100), during(200, 220)]);
  assert.equal(overlapMs(activity), 30);
  assert.equal(overlapMs(activity, 95, 210), 15);
  assert.equal(overlapMs(activity, 250), 5);
  assert.equal(overlapMs(activity, 300), 0);
});

Deno.test("overlap: a single instant within another server's activity is one, without a length", () => {
  assert.deepEqual(overlapsOf([[during(50)], [during(0, 100)]]), [during(50)]);
  assert.equal(overlapMs([[during(50)], [during(0, 100)]]), 0);
  assert.deepEqual([-1, 0, 99, 100].map((ms) => beginsDuring(during(ms, 200), during(0, 100))), [
    false,
    true,
    true,
    false,
  ]);
});

Deno.test("overlap: its length is the number of milliseconds in which both were active", async () => {
  await fc.assert(fc.property(fc.array(fc.tuple(fc.boolean(), fc.boolean()), { maxLength: 40 }), (states) => {
    const activity = [0, 1].map((server) => states.flatMap((state, ms) => state[server] ? [during(ms, ms + 1)] : []));
    assert.equal(overlapMs(activity), states.filter(([one, other]) => one && other).length);
  }));
});

Deno.test("overlap: of samples that alternate between two servers, exactly three active ones in a row are one", async () => {
  await fc.assert(fc.property(fc.array(fc.boolean(), { maxLength: 14 }), (samples) => {
    const servers = [new Presence(), new Presence()];
    samples.forEach((isActive, number) => servers[number % 2].note(isActive, number));
    const hasThree = samples.some((isActive, at) => isActive && samples[at + 1] && samples[at + 2]);
    assert.equal(overlapsOf(servers.map(({ times }) => times)).length > 0, hasThree);
  }));
});

Deno.test("presence: an interval covers only what its samples prove", () => {
  const remote = new Presence();
  for (const [isThere, askedMs] of [[true, 0], [true, 100], [false, 200], [true, 300]]) {
    remote.note(isThere, askedMs, askedMs + 10);
  }
  assert.deepEqual([remote.times, remote.isThere], [[during(10, 100), during(310)], true]);
  const stalled = new Presence(500);
  for (const ms of [0, 500, 1_001, 1_002]) stalled.note(true, ms);
  assert.deepEqual(stalled.times, [during(0, 500), during(1_001, 1_002)]);
});
