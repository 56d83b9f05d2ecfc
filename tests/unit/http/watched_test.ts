import assert from "node:assert/strict";
import { watch } from "../../../core/http/serve.ts";

Deno.test("watched files: a change and a problem are reported once, and a problem again if it recurs", async () => {
  const reads = ["a", "gone", "gone", "b", "b", "gone", "b"];
  const reported: string[] = [];
  const done = new AbortController();
  const read = () => {
    const next = reads.shift()!;
    if (reads.length === 0) done.abort();
    return next === "gone" ? Promise.reject(new Error(next)) : Promise.resolve(next);
  };
  const report = (text: string) => void reported.push(text);
  await watch("a", { read, onChange: report, onError: report }, done.signal, 1);
  assert.deepEqual(reported, ["gone", "b", "gone"]);
});
