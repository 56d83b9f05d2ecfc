import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  CLOCK_DRIFT,
  MAX_DETECTION_MS,
  MIN_DETECTION_MS,
  TIMING_PRESETS,
  timingFor,
} from "../../../core/cluster/timing.ts";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { feedEveryMs, resetWithinMs, watchdogProblems } from "../../../core/config/watchdog.ts";
import { problemsOf, read, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const file = (watchdog: string, timing = "standard") => yaml({ top: `timing: ${timing}\nwatchdog: ${watchdog}` });

Deno.test("watchdog: there is none by default; a configured one is required and has the usual device name", async () => {
  assert.equal("watchdog" in await read(yaml({})), false);
  assert.deepEqual((await read(file("{ timeout: 4s }"))).watchdog, {
    device: "/dev/watchdog",
    timeoutMs: 4_000,
    required: true,
  });
  assert.deepEqual((await read(file("{ device: /dev/watchdog1, timeout: 2s, required: false }"))).watchdog, {
    device: "/dev/watchdog1",
    timeoutMs: 2_000,
    required: false,
  });
});

Deno.test("watchdog: check prints the sum that shows it to be safe", async (t) => {
  const lines = describeTiming(await read(file("{ timeout: 4s }")));
  await wording(t, lines.filter((line) => line.startsWith("watchdog")));
});

Deno.test("watchdog: an unsafe setting is refused with the numbers", async (t) => {
  const cases: [string, string, RegExp][] = [
    [
      "{ timeout: 5s }",
      "standard",
      /watchdog\.timeout: .*too late.* 10 s.* 10\.522 s .* 2 s to 4 s/,
    ],
    ["{ timeout: 4s }", "fast", /too late.*timeout of 1 s/],
    [
      "{ timeout: 1s }",
      "standard",
      /healthy server.* 1\.25 s .* 250 ms.*timing\.pause .* 1 s/,
    ],
    [
      "{ timeout: 1s }",
      "{ detection: 1500ms }",
      /raise `timing\.detection` .*`timing\.lease`/,
    ],
    [
      "{ timeout: 2500ms }",
      "standard",
      /watchdog\.timeout: .*2\.5 s.*whole number/,
    ],
    ["{ device: /dev/sda, timeout: 4s }", "standard", /watchdog\.device: .*\/dev\/watchdog0/],
    ["{ device: /dev/watchdog }", "standard", /watchdog\.timeout: is missing/],
    ["{ timeout: 4s, nowayout: true }", "standard", /nowayout: .*known key/],
  ];
  for (const [watchdog, timing, expected] of cases) {
    const problems = (await problemsOf(file(watchdog, timing))).join("\n");
    assert.match(problems, expected);
    await wording(t, problems);
  }
});

Deno.test("watchdog: an accepted one resets before another server may take over, and allows for the tolerated stall", async () => {
  const times = fc.record({
    detectionMs: fc.integer({ min: MIN_DETECTION_MS, max: MAX_DETECTION_MS }),
    seconds: fc.integer({ min: 1, max: 300 }),
  });
  await fc.assert(fc.property(times, ({ detectionMs, seconds }) => {
    const timing = timingFor(detectionMs);
    const timeoutMs = seconds * 1_000;
    if (watchdogProblems(timing, timeoutMs).length > 0) return;
    const everyMs = feedEveryMs(timing, timeoutMs);
    assert.ok(everyMs <= timeoutMs / 4);
    assert.ok(everyMs + timing.pauseMs < timeoutMs);
    // Fed one last time right before the lease ends.
    const slowest = (timing.leaseMs + timeoutMs) * (1 + CLOCK_DRIFT) / (1 - CLOCK_DRIFT);
    assert.ok(slowest <= detectionMs);
    assert.ok(timeoutMs <= resetWithinMs(timing));
  }));
  const accepted = Object.entries(TIMING_PRESETS).map(([name, timing]) => {
    const seconds = [...Array(30).keys()].filter((n) => n > 0 && watchdogProblems(timing, n * 1_000).length === 0);
    return [name, seconds[0], seconds.at(-1)];
  });
  assert.deepEqual(accepted, [["fast", 1, 1], ["standard", 2, 4], ["relaxed", 5, 13]]);
});
