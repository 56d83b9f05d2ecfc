import assert from "node:assert/strict";
import { CrashLoop } from "../../../core/agent/crash_loop.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { inFolder } from "./helpers.ts";

const SPEC = clusterOf("three", 1);

Deno.test("crash loop: every third crash is followed by a wait, unless the groups run elsewhere", async () => {
  for (const [carrier, expected] of [["me", "0001001"], [null, "0001001"], ["other", "0000000"]]) {
    await inFolder(async (dir) => {
      let waits = "";
      while (waits.length < expected.length) {
        const [loop, crash] = [await CrashLoop.read(dir), new AbortController()];
        waits += Number(loop.waitMs(SPEC) > SPEC.timing.detectionMs);
        await loop.count();
        await loop.watch("me", () => (crash.abort(), [{ carrier, intent: { run: true } }]), crash.signal);
      }
      assert.equal(waits, expected);
    });
  }
});

Deno.test("crash loop: an old or damaged record delays nothing", () =>
  inFolder(async (dir) => {
    for (const text of [JSON.stringify({ format: 1, starts: 3, atMs: Date.now() - 61_000 }), "{"]) {
      await Deno.writeTextFile(`${dir}/starts.json`, text);
      assert.equal((await CrashLoop.read(dir)).waitMs(SPEC), 0);
    }
  }));
