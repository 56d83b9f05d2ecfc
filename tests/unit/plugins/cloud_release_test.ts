import assert from "node:assert/strict";
import type { DeactivateContext } from "../../../core/plugin/contract.ts";
import { releaseInCloud } from "../../../plugins/lib/cloud_release.ts";

/** Releases an address while the time runs out. Returns the warnings. */
async function tooLate(reason: DeactivateContext<unknown>["reason"]): Promise<string[]> {
  const [time, warnings] = [new AbortController(), [] as string[]];
  const context = { reason, signal: time.signal, log: { warn: (line: string) => warnings.push(line) } };
  await releaseInCloud("the address", "its interface", context as never, () => {
    time.abort(new Error("too late"));
    return Promise.reject(time.signal.reason);
  });
  return warnings;
}

Deno.test("release in the cloud: an emergency stop leaves to the next carrier what an operator's stop must do", async () => {
  assert.match((await tooLate("emergency-stop")).join(), /too late.*; the next active server will take it over/);
  await assert.rejects(tooLate("stop"), /too late/);
});
