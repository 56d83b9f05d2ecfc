/**
 * With the example configuration of a release, today's code behaves as that release did. The snapshots of the public
 * surface can't show that.
 */
import assert from "node:assert/strict";
import { executableOf, RELEASES } from "../releases/releases.ts";
import { play } from "./release_site.ts";
import { STORIES } from "./release_stories.ts";

for (const [index, release] of RELEASES.entries()) {
  for (const story of STORIES) {
    if (index < RELEASES.findIndex(({ name }) => name === story.since)) continue;
    Deno.test(`the example of ${release.name}: ${story.name}`, async () => {
      const executable = await executableOf(release);
      const isWorse = story.worse?.includes(release.name);
      const both = await Promise.allSettled([
        isWorse ? story.wanted : play(story, release, executable),
        play(story, release),
      ]);
      const [then, today] = both.map(({ status, value, reason }) =>
        status === "fulfilled" ? value : assert.ifError(reason)
      );
      assert.deepEqual(today, then);
      if (story.wanted) assert.deepEqual(today, story.wanted);
      assert.ok(!("served" in today) || today.served?.startsWith("server"), JSON.stringify(today));
      assert.notEqual(today.tookEffect, false);
    });
  }
}
