import assert from "node:assert/strict";
import { parseXml } from "@rgrove/parse-xml";
import { slopeOf } from "../../bench/endurance/slope.ts";
import { bars, curves } from "../../bench/report/charts.ts";
import { type Figure, median, tableOf } from "../../bench/report/figure.ts";

Deno.test("bench: the slope and its error are those of least squares", () => {
  assert.deepEqual(slopeOf([[1, 5], [2, 7], [3, 9]]), { slope: 2, error: 0 });
  // The residuals are -1/3, 2/3 and -1/3.
  const { slope, error } = slopeOf([[0, 0], [1, 1], [2, 0]]);
  assert.deepEqual([slope, error.toFixed(6)], [0, (2 / Math.sqrt(3)).toFixed(6)]);
});

Deno.test("bench: the table shows each measurement's median and ratio, and the charts are valid XML", () => {
  assert.deepEqual([median([3, 1, 2]), median([4, 1, 2, 3])], [2, 2.5]);
  const figure: Figure = {
    what: "loss",
    who: "Baton",
    unit: "ms",
    values: [30, 10, 20],
    limit: { value: 16, why: "x" },
  };
  assert.match(tableOf([figure]), /\| 20 ms +\| 10 to 30 \| 3 +\| 16 ms \(x\) \| 1\.25 +\|/);
  const panel = {
    title: "t",
    along: "minutes",
    curves: [{ name: "a", points: [[1, 0], [2, 0]] as [number, number][] }],
  };
  for (const svg of [bars("b", [figure]), curves("c", [panel])]) {
    assert.equal(parseXml(svg).root?.name, "svg");
    assert.doesNotMatch(svg, /NaN|Infinity|undefined/);
  }
});
