import assert from "node:assert/strict";
import { LinesRun } from "../../sim/random_mutations/lines_run.ts";

/** Returns the covered lines of a file, given each line's count in the coverage report and its source. */
function runOf(...lines: [count: number | null, source: string][]): number[] {
  const report = lines.flatMap(([count], index) => count === null ? [] : [`DA:${index + 1},${count}`]);
  const lcov = ["SF:/copy/core/a.ts", "FN:1,f", ...report, "end_of_record", ""].join("\n");
  const run = new LinesRun(lcov, "/copy", () => lines.map(([, source]) => source).join("\n"));
  return lines.map((_, index) => index + 1).filter((line) => run.includes("core/a.ts", line));
}

Deno.test("mutants: a line is covered if the report says so or omits it, but not in a file that was never loaded", () => {
  assert.deepEqual(runOf([3, "const a = b();"], [0, "c();"], [null, ""], [10, "d();"]), [1, 3, 4]);
  assert.ok(!new LinesRun("", "/copy", () => "").includes("core/a.ts", 1));
});

Deno.test("mutants: a line whose condition was evaluated is covered, however seldom it was true", () => {
  assert.deepEqual(
    runOf(
      [1, "const answer = await ask();"],
      [0, "if (!answer) throw new Error();"],
      [0, "if (answer.late) return undefined;"],
      [1, "if (answer.wrong) {"],
      [0, "  tell();"],
      [0, "  if (again) return;"],
      [0, "}"],
      [0, "if (answer.old) return undefined;"],
      [1, "return answer;"],
      [0, "function never() {"],
      [0, "  if (again) return;"],
      [0, "}"],
    ),
    [1, 2, 3, 4, 8, 9],
  );
});
