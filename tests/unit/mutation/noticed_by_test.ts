import assert from "node:assert/strict";
import type { Mutant } from "../../sim/random_mutations/select.ts";
import { failedTestIn, NoticedBy } from "../../sim/random_mutations/noticed_by.ts";

const MUTANT: Mutant = { file: "core/a.ts", line: 1, what: "turned round", from: "a < b", to: "a > b" };
const FILE = "tests/unit/a/b_test.ts";

Deno.test("the test that killed a mutant is found again if the line has moved, but not if it has changed", async () => {
  const path = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(path, "{}");
    const first = await NoticedBy.open(path);
    first.add(MUTANT, { files: [FILE], name: "one" });
    await first.write();
    const second = await NoticedBy.open(path);
    assert.deepEqual(second.testOf({ ...MUTANT, line: 9, from: "  a < b" }), { files: [FILE], name: "one" });
    assert.equal(second.testOf({ ...MUTANT, from: "a <= b" }), undefined);
  } finally {
    await Deno.remove(path);
  }
});

Deno.test("a line of the test runner's output narrows a run to a file and a test, as far as it names them", () => {
  const files = [FILE, "tests/unit/a/c_test.ts"];
  assert.deepEqual(failedTestIn(`a => b: c => ./${FILE}:4:6`, files), { files: [FILE], name: "a => b: c" });
  assert.deepEqual(failedTestIn(`one ... its step => ./${FILE}:4:6`, files), { files: [FILE], name: "one" });
  assert.deepEqual(failedTestIn("one => ./tests/conformance/register.ts:4:6", files), { files, name: "one" });
  assert.deepEqual(failedTestIn(`./${FILE} (uncaught error)`, files), { files: [FILE] });
  assert.deepEqual(failedTestIn("not done after 12 s", files), { files });
});
