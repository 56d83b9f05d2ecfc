import assert from "node:assert/strict";
import {
  ago,
  duration,
  formatApproximate,
  formatMaximum,
  formatMinimum,
  measured,
} from "../../../core/base/durations.ts";

Deno.test("durations: a bound is rounded so that it still holds, in readable units", () => {
  const bounds: readonly (readonly [ms: number, least: string, most: string, near: string])[] = [
    [993, "993 ms", "993 ms", "993 ms"],
    [1_237, "1.3 s", "1.2 s", "1.2 s"],
    [11_006, "11.1 s", "11 s", "11 s"],
    [43_500, "44 s", "43 s", "44 s"],
    [259_767, "4 min 20 s", "4 min 19 s", "4 min 20 s"],
    [300_000, "5 min", "5 min", "5 min"],
    [9_000_000, "2.5 h", "2.5 h", "2.5 h"],
  ];
  for (const [ms, least, most, near] of bounds) {
    assert.deepEqual([formatMinimum(ms), formatMaximum(ms), formatApproximate(ms)], [least, most, near]);
  }
});

Deno.test("durations: a configured time is exact, a measured one is rounded, and both have readable units", () => {
  const times: readonly (readonly [ms: number, exact: string, rounded: string])[] = [
    [0, "0 ms", "0 ms"],
    [200, "200 ms", "200 ms"],
    [999, "999 ms", "999 ms"],
    [1_000, "1 s", "1.0 s"],
    [4_236, "4.236 s", "4.2 s"],
    [9_960, "9.96 s", "10 s"],
    [32_138, "32.138 s", "32 s"],
    [119_000, "119 s", "119 s"],
    [119_600, "119.6 s", "2 min"],
    [120_000, "2 min", "2 min"],
    [121_000, "121 s", "2 min"],
    [330_000, "5.5 min", "6 min"],
    [7_200_000, "2 h", "2 h"],
    [10_800_000, "3 h", "3 h"],
    [172_800_000, "2 days", "2 days"],
    [180_000_000, "50 h", "2 days"],
  ];
  for (const [ms, exact, rounded] of times) assert.deepEqual([duration(ms), measured(ms)], [exact, rounded]);
  assert.equal(measured(12.7), "13 ms");
  assert.equal(measured(999.7), "1.0 s");
  assert.equal(ago(4_210), "4.2 s ago");
});
