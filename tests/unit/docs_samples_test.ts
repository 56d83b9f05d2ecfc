/** The parts of `tests/integration/cli/docs_output_test.ts` that read pages and compare texts. */
import assert from "node:assert/strict";
import { samplesIn, shows } from "./docs_samples.ts";

Deno.test("docs: every block that may be output is a sample, and input is none", () => {
  const page = [
    "# One",
    "```sh\n# no heading\nbaton status\n```",
    "```\nbare\n```",
    "    baton status\n    # a comment",
    "    baton status\n    web: OK",
    "## Two",
    "1. A step:",
    "   ```console\n   $ silent\n   $ long \\\n     command\n   first\n   second\n   ```",
    "```json\n{}\n```\n",
  ].join("\n\n");
  assert.deepEqual(samplesIn(page), [
    { heading: "One", command: "", output: "bare" },
    { heading: "One", command: "", output: "baton status\n    web: OK" },
    { heading: "Two", command: "long \\\n  command", output: "first\nsecond" },
    { heading: "Two", command: "", output: "{}" },
  ]);
});

Deno.test("docs: a sample may differ from the output only in what is masked or left out", () => {
  const output = "web: OK since 2027-01-02 03:04:05 +09:00 (80 ms)\n\nGROUP  STANDBY\nmain   a\n\nVotes: 3 of 3";
  const sample = "web: OK since 2026-12-29 02:32:14 UTC (3.2 s)\n\nGROUP STANDBY\n…\nVotes: 3 of 3";
  assert.ok(shows(sample, output, ["time", "duration"]));
  assert.ok(!shows(sample, output, ["time"]));
  for (
    const [right, wrong] of [["STANDBY", "RESERVE"], ["STANDBY", "STAND"], ["3 of 3", "2 of 3"], ["…\n", ""], [
      "\nVotes: 3 of 3",
      "x",
    ]]
  ) {
    assert.ok(!shows(sample.replace(right!, wrong!), output, ["time", "duration"]), wrong);
  }
  assert.ok(!shows("one", "one\ntwo", []));
  assert.ok(!shows("one\n…", "one", []));
  assert.ok(shows("ok cluster.yaml: fine", "ok /tmp/x/cluster.yaml: fine", ["directory"]));
});
