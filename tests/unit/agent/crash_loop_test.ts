import assert from "node:assert/strict";
import { CrashLoop } from "../../../core/agent/crash_loop.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { inDirectory } from "../../kit/directory.ts";

const SPEC = clusterOf("three", 1);

Deno.test("crash loop: every third crash is followed by a wait, unless no standby would take over", async () => {
  const group = { carrier: "me", status: "online", intent: { run: true }, servers: [{ name: "other", ready: true }] };
  const servers = [{ name: "other", ready: false }];
  const cases = [
    [{}, "0001001"],
    [{ carrier: null, status: "offline", servers }, "0001001"],
    [{ carrier: "other" }, "0000"],
    [{ servers }, "0000"],
    [{ byHand: true }, "0000"],
    [{}, "0000", { ...SPEC, servers: SPEC.servers.slice(0, 2) }],
  ];
  for (const [facts, expected, spec = SPEC] of cases) {
    await inDirectory(async (dir) => {
      let waits = "";
      while (waits.length < expected.length) {
        const [loop, crash] = [await CrashLoop.read(dir), new AbortController()];
        waits += Number(loop.waitMs(spec) > SPEC.timing.detectionMs);
        await loop.count();
        await loop.watch("me", () => (crash.abort(), [{ ...group, ...facts }]), crash.signal);
      }
      assert.equal(waits, expected);
    });
  }
});

Deno.test("crash loop: an old or damaged record delays nothing", () =>
  inDirectory(async (dir) => {
    for (const text of [JSON.stringify({ format: 1, starts: 3, atMs: Date.now() - 61_000 }), "{"]) {
      await Deno.writeTextFile(`${dir}/starts.json`, text);
      assert.equal((await CrashLoop.read(dir)).waitMs(SPEC), 0);
    }
  }));
