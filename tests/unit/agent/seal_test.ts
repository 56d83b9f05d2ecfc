import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import * as fc from "fast-check";
import { MAC_BYTES, MAX_MAC_INPUT_BYTES, ShortHmac } from "../../../core/agent/interconnect/packet_filter.ts";

const expected = (key: Uint8Array, message: Uint8Array) =>
  Uint8Array.from(createHmac("sha256", key).update(message).digest().subarray(0, MAC_BYTES));

Deno.test("a seal is the first half of the HMAC-SHA-256 that the runtime computes, for any key and message", async () => {
  await fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 200 }),
      fc.uint8Array({ maxLength: MAX_MAC_INPUT_BYTES }),
      (key, message) => {
        const seal = new ShortHmac(key);
        assert.deepEqual(Uint8Array.from(seal.of(message)), expected(key, message));
        assert.ok(seal.verify(message, expected(key, message)));
      },
    ),
    { numRuns: 500 },
  );
});

Deno.test("a seal does not verify for another message or key, or when truncated, and an overlong message is refused", () => {
  const seal = new ShortHmac(new Uint8Array(32).fill(7));
  const message = new Uint8Array(44).fill(1);
  for (let bit = 0; bit < MAC_BYTES * 8; bit++) {
    const other = Uint8Array.from(seal.of(message));
    other[bit >> 3]! ^= 1 << (bit & 7);
    assert.equal(seal.verify(message, other), false);
  }
  assert.equal(seal.verify(message, seal.of(message).subarray(0, 8)), false);
  assert.equal(new ShortHmac(new Uint8Array(32).fill(8)).verify(message, seal.of(message)), false);
  assert.throws(() => seal.of(new Uint8Array(MAX_MAC_INPUT_BYTES + 1)), RangeError);
});
