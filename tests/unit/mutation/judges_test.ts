import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { inDirectory } from "../../kit/directory.ts";
import { TestFinder } from "../../sim/random_mutations/test_finder.ts";

Deno.test("mutants: a file is tested by the tests that reach it, first by those on the same topic, then by the nearest", async () => {
  const sources: Record<string, string> = {
    "core/room/cup_shelf.ts": "export const a = 1;",
    "core/room/other.ts": 'export { a } from "./cup_shelf.ts";',
    "core/room/types.ts": 'import type { a } from "./cup_shelf.ts"; export type A = typeof a;',
    "tests/unit/far/far_test.ts": 'import "../../../core/room/cup_shelf.ts";',
    "tests/unit/far/cup_test.ts": 'import "../../../core/room/other.ts";',
    "tests/unit/room/cup_test.ts": 'import "../../../core/room/other.ts";',
    "tests/unit/room/types_test.ts": 'import "../../../core/room/types.ts";',
    "tests/integration/room/shelf_test.ts": 'import "../../../core/room/cup_shelf.ts";',
    "tests/integration/environment/room/cup_shelf_test.ts":
      'import "../../../../core/room/other.ts";\nimport "./started.ts";',
    "tests/integration/environment/room/started.ts": "export const program = Deno.execPath();",
    "tests/e2e/agents/room_test.ts": 'import "../../../core/room/cup_shelf.ts";',
  };
  await inDirectory(async (root) => {
    for (const [file, source] of Object.entries(sources)) {
      await Deno.mkdir(join(root, dirname(file)), { recursive: true });
      await Deno.writeTextFile(join(root, file), source);
    }
    const judges = await TestFinder.of(root, Object.keys(sources));
    const tests = judges.testsOf("core/room/cup_shelf.ts");
    assert.deepEqual(tests, [
      "tests/integration/environment/room/cup_shelf_test.ts",
      "tests/integration/room/shelf_test.ts",
      "tests/unit/room/cup_test.ts",
      "tests/unit/far/cup_test.ts",
      "tests/unit/far/far_test.ts",
    ]);
    assert.deepEqual(tests.filter((test) => judges.runsElsewhere(test)), [
      "tests/integration/environment/room/cup_shelf_test.ts",
    ]);
  });
});
