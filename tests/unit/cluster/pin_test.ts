/** Tests that pins, the voters' records of frozen groups, do not depend on the order in which servers receive them. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { type GroupPins, isInForce, mergePins } from "../../../core/cluster/freeze/pin.ts";

const pin = fc.record({ number: fc.integer({ min: 1, max: 6 }), boot: fc.constantFrom("boot") }, {
  requiredKeys: ["number"],
  noNullPrototype: true,
});
const pins = fc.dictionary(fc.constantFrom("server1", "server2", "server3"), pin, {
  noNullPrototype: true,
}) as fc.Arbitrary<GroupPins>;
const sorted = (of: GroupPins) => Object.entries(of).toSorted(([a], [b]) => a.localeCompare(b));

Deno.test("pins: neither the order nor the number of times in which they are received matters", async () => {
  await fc.assert(
    fc.property(pins, pins, pins, (a, b, c) => {
      assert.deepEqual(sorted(mergePins(a, b)), sorted(mergePins(b, a)));
      assert.deepEqual(sorted(mergePins(mergePins(a, b), c)), sorted(mergePins(a, mergePins(b, c))));
      const all = mergePins(a, b);
      assert.equal(mergePins(all, b), all);
    }),
    { numRuns: 300 },
  );
});

Deno.test("pins: the end of one server's pin leaves those of other servers as they are", () => {
  const both: GroupPins = { server1: { number: 1 }, server2: { number: 1, boot: "boot" } };
  const merged = mergePins(both, { server1: { number: 2 } });
  assert.deepEqual(Object.values(merged).map(isInForce), [false, true]);
  assert.equal(mergePins(merged, both), merged, "an end is not taken back by an older word");
});
