/**
 * `deno task suite tests/lab/windows --endure MINUTES`: an active server on Windows keeps its lease at `timing: fast` while all
 * processors are busy.
 */
import assert from "node:assert/strict";
import { sleep } from "../../kit/wait.ts";
import { PING_GATEWAY } from "./lab/gateway.ts";
import { Pair } from "./lab/pair.ts";
import { boot } from "./lab/windows.ts";

await boot();

Deno.test("Windows keeps its lease under load", { sanitizeOps: false, sanitizeResources: false }, async () => {
  const minutes = Number(Deno.env.get("BATON_MINUTES"));
  await using pair = await Pair.make("fast", "", {}, PING_GATEWAY);
  pair.startAgent();
  await pair.moveToWindows();
  const [{ group }, before] = [pair, pair.journal()];
  // The loops are killed with this file's sandbox (`lab/root.ts`).
  for (let loops = 0; loops < navigator.hardwareConcurrency; loops++) {
    new Deno.Command("sh", { args: ["-c", "while :; do :; done"] }).spawn().unref();
  }
  await sleep(60_000 * minutes);
  assert.deepEqual([pair.group, pair.overlaps], [group, 0], pair.journal());
  const news = pair.journal().split("\n").filter((line) => !before.includes(line));
  console.log([`${minutes} minutes at fast without a lost lease`, ...news].map((line) => `figure: ${line}`).join("\n"));
  console.log(`figure: an emergency stop under this load took ${await pair.cutOffWindows()} ms`);
});
