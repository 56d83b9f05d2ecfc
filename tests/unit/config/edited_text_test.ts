import assert from "node:assert/strict";
import * as fc from "fast-check";
import { editedText, valuesIn } from "../../../core/config/edited_text.ts";

Deno.test("setup: unchanged parts keep their comments, and a change to an alias leaves its anchor alone", () => {
  const text = "# ours\ncluster: a # its name\nold: 1\none: &same { port: 1 }\ntwo: *same\n";
  assert.equal(editedText(text, valuesIn(text)), text);
  assert.equal(
    editedText(text, { cluster: "b", one: { port: 1 }, two: { port: 2 }, more: ["x"] }),
    "# ours\ncluster: b # its name\none: &same { port: 1 }\ntwo:\n  port: 2\nmore:\n  - x\n",
  );
  const anchored = { cluster: "a", old: 1, one: { port: 3 }, two: { port: 1 } };
  assert.deepEqual(valuesIn(editedText(text, anchored)), anchored);
  assert.deepEqual(valuesIn(editedText(text, { two: { port: 1 } })), { two: { port: 1 } });
});

Deno.test("setup: the edited text has exactly the values of the forms", async () => {
  const key = fc.constantFrom("a", "b", "1", "true");
  const leaf = fc.oneof(fc.string(), fc.nat(), fc.boolean(), fc.array(fc.string(), { maxLength: 2 }));
  const map = <Value>(of: fc.Arbitrary<Value>) => fc.dictionary(key, of, { noNullPrototype: true });
  const values = map(fc.oneof(leaf, map(leaf)));
  await fc.assert(fc.property(values, values, (before, after) => {
    assert.deepEqual(valuesIn(editedText(editedText("", before), after)), after);
  }));
});
