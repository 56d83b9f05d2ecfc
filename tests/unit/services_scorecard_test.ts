/** The order of the scorecard's tries, and its tables. */
import assert from "node:assert/strict";
import { PAGES, rendered, sectionOf } from "../lab/scorecard/pages.ts";
import { TABLES, turnsOf, withRounds } from "../lab/scorecard/tables.ts";

/** Each try takes a second longer than the one before. */
function measured(table = TABLES.mirror) {
  const figures = { recovered: true, failedRequests: 2, powerActions: 0, overlapMs: 0, load: 0 };
  const results = [];
  for (const cell of turnsOf(table).flat()) {
    const earlier = results.filter(({ column, event }) => column === cell.column && event === cell.event);
    results.push({ ...cell, ...figures, downMs: 1_000 * (1 + earlier.length) });
  }
  return { setup: "", results };
}

Deno.test("scorecard: the columns take turns, and swap places each round", () => {
  const columns = turnsOf(TABLES.mirror).map(([cell]) => cell.column);
  assert.deepEqual(columns.slice(0, 4), ["script", "baton", "baton", "script"]);
});

Deno.test("scorecard: a cell has the median and the range, and a try without recovery is the worst", () => {
  const recorded = measured();
  Object.assign(recorded.results.findLast(({ column, event }) => column === "baton" && event === "move"), {
    recovered: false,
    powerActions: 1,
  });
  const text = sectionOf("mirror", recorded);
  assert.match(text, /switchover +\| 3\.0 \(1\.0–5\.0\) +\| 3\.0 \(1\.0–down\) P \|/);
  assert.match(text, /standby reboot +\| 1\.0 +\| 1\.0 /);
});

Deno.test("scorecard: a section gives the range of the load under which it was measured", () => {
  const recorded = measured();
  recorded.results[3].load = 2.5;
  assert.match(sectionOf("mirror", recorded), /Load average: 0\.0 to 2\.5\.$/);
});

Deno.test("scorecard: a section states its rounds, marks lost clients, and omits a row that can't happen", () => {
  const recorded = { ...measured(withRounds("conditions", 3)), rounds: 3 };
  recorded.results.find(({ event }) => event === "lock").cutOff = 1;
  const text = sectionOf("conditions", recorded);
  assert.match(text, /table lock +\| 2\.0 \(1\.0–3\.0\) C \|[^]*Rounds: 3\./);
  assert.doesNotMatch(text, /nginx.*lock/);
  assert.throws(() => sectionOf("conditions", { ...recorded, rounds: 4 }), /has 3 of 4 tries/);
});

Deno.test("scorecard: a missing try is refused", () => {
  const { results } = measured();
  assert.throws(
    () => sectionOf("mirror", { setup: "", results: results.slice(1) }),
    /script_quorum-5s has 0 of 1 tries/,
  );
  assert.throws(
    () => sectionOf("mirror", { setup: "", results: results.slice(0, -1) }),
    /script_power has 4 of 5 tries/,
  );
});

Deno.test("scorecard: the pages show the recorded results", async () => {
  for (const path of PAGES) {
    const page = await Deno.readTextFile(path);
    assert.match(page, /<!-- scorecard: /);
    assert.equal(page, rendered(page), `run deno task suite tests/lab/scorecard --render to renew ${path}`);
  }
});
