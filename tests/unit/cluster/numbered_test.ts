import assert from "node:assert/strict";
import * as fc from "fast-check";
import { formatWithCode, shownCode } from "../../../core/cluster/numbers.ts";

Deno.test("a code precedes its message, and without a code the parentheses stay", () => {
  assert.equal(formatWithCode(5, "no such VPC"), "(5 : no such VPC)");
  assert.equal(formatWithCode(null, "no such VPC"), "(no such VPC)");
  assert.equal(formatWithCode(undefined, "no such VPC"), "(no such VPC)");
});

Deno.test("100 is added to a warning's code only once, however often it is formatted; an error keeps its code", async () => {
  for (const status of ["warning", "unknown"]) {
    assert.deepEqual([shownCode(status, 5), shownCode(status, 105)], [105, 105]);
    await fc.assert(fc.property(fc.integer({ min: 1, max: 255 }), (code) => {
      const once = shownCode(status, code)!;
      assert.equal(shownCode(status, once), once);
      assert.ok(once >= 100);
    }));
  }
  assert.deepEqual([shownCode("error", 5), shownCode("error", 137), shownCode("normal", undefined)], [
    5,
    137,
    undefined,
  ]);
});
