import { strict as assert } from "node:assert";
import { join } from "node:path";
import { inDirectory } from "../../kit/directory.ts";
import type { Mutant } from "../../sim/random_mutations/select.ts";
import { Saved } from "../../sim/random_mutations/saved.ts";

const mutant = (line: number): Mutant => ({
  file: "core/a.ts",
  line,
  what: "turned round",
  from: "a < b",
  to: "a > b",
});

Deno.test("a run resumes from the results of the previous run, even if those end in the middle of a line", () =>
  inDirectory(async (dir) => {
    const path = join(dir, "results");
    const first = await Saved.open(path);
    await first.add(mutant(1), { noticed: true, test: "a test" });
    await first.add(mutant(2), { noticed: false, judges: 3 });
    await Deno.writeTextFile(path, '["core/a.ts:3', { append: true });
    const second = await Saved.open(path);
    assert.deepEqual(second.outcome(mutant(1)), { noticed: true, test: "a test" });
    assert.deepEqual(second.outcome(mutant(2)), { noticed: false, judges: 3 });
    assert.equal(second.outcome(mutant(3)), undefined);
    assert.equal(second.outcome({ ...mutant(1), from: "a <= b" }), undefined, "the line has changed");
    await second.add(mutant(3), { noticed: true, test: "another" });
    assert.deepEqual((await Saved.open(path)).outcome(mutant(3)), { noticed: true, test: "another" });
  }));
