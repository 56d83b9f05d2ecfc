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

Deno.test("release in the cloud: self-fencing may leave it to the next active server, but an operator's stop must complete it", async () => {
  assert.match((await tooLate("emergency-stop")).join(), /too late.*next active server/);
  await assert.rejects(tooLate("stop"), /too late/);
});
