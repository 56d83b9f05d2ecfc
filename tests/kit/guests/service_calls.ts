/** The test's side of `programs/service_calls.ts`. */
import assert from "node:assert/strict";
import type { Guest } from "./guest.ts";

const CALLS_MS = 360_000;

/** A call with the answer that it must get. */
export type Call = [call: string, answer: RegExp];

/** Returns calls that must simply succeed. */
export function does(...calls: string[]): Call[] {
  return calls.map((call) => [call, /^(?:done|true|0)$/]);
}

/** Returns the call that waits for a condition of `sh`. */
export function awaits(condition: string): string {
  return `sh until ${condition}; do sleep 0.2; done`;
}

/** Returns a function that makes calls in one process, as one step of a test. */
export function serviceCalls(
  test: Deno.TestContext,
  guest: Guest,
): (name: string, ...calls: Call[]) => Promise<boolean> {
  return (name, ...calls) =>
    test.step(name, async () => {
      const words = calls.map(([call]) => `'${call}'`).join(" ");
      const lines = (await guest.run(`/host/deno run -A /host/service_calls.js ${words}`, CALLS_MS)).split("\n");
      const wrong = calls.flatMap(([call, answer], at) =>
        answer.test(lines[at] ?? "") ? [] : `${at} ${call}: ${lines[at]}`
      );
      assert.deepEqual(wrong, []);
    });
}
