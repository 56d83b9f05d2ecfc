/**
 * Runs the `*.txt` files in this directory and compares the cluster's output with the expected output in them. The
 * escalations run in `slow`. After a change of behaviour: `UPDATE=1 deno test -A tests/sim/scenarios`, then read the diff.
 */
import { strict as assert } from "node:assert";
import { isEscalation, SCENARIOS, scenarioTest } from "./scenario_suite.ts";
import { parse } from "./transcript.ts";

for (const file of SCENARIOS) if (!isEscalation(file)) scenarioTest(file);

Deno.test("there are scenarios, and each says what it shows", () => {
  assert.ok(SCENARIOS.length >= 45, `${SCENARIOS.length} scenarios`);
  for (const file of SCENARIOS) {
    const text = Deno.readTextFileSync(new URL(file, import.meta.url));
    assert.match(text, /^# \S/, `${file} begins with a comment`);
    assert.ok(parse(text).blocks.some(({ expected }) => expected.length > 0), `${file} expects something`);
  }
});
