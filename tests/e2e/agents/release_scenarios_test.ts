/**
 * With the example configuration of a release, today's code behaves as that release did. The snapshots of the public
 * surface can't show that.
 */
import assert from "node:assert/strict";
import { executableOf, RELEASES } from "../releases/releases.ts";
import { play } from "./release_site.ts";
import { SCENARIOS } from "./release_scenarios.ts";

for (const [index, release] of RELEASES.entries()) {
  for (const scenario of SCENARIOS) {
    if (index < RELEASES.findIndex(({ name }) => name === scenario.since)) continue;
    Deno.test(`the example of ${release.name}: ${scenario.name}`, async () => {
      const executable = await executableOf(release);
      const isWorse = scenario.worse?.includes(release.name);
      const both = await Promise.allSettled([
        isWorse ? scenario.wanted : play(scenario, release, executable),
        play(scenario, release),
      ]);
      const [then, today] = both.map(({ status, value, reason }) =>
        status === "fulfilled" ? value : assert.ifError(reason)
      );
      assert.deepEqual(today, then);
      if (scenario.wanted) assert.deepEqual(today, scenario.wanted);
      assert.ok(!("served" in today) || today.served?.startsWith("server"), JSON.stringify(today));
      assert.notEqual(today.tookEffect, false);
    });
  }
}
