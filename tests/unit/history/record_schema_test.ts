import assert from "node:assert/strict";
import { recordsIn } from "../../../core/features/history/record_schema.ts";

Deno.test("records: a failure from another server keeps its symptom", () => {
  const failure = { code: 5, symptom: "unauthorized", message: "refused" };
  const event = { type: "outcome", of: 1, tookMs: 20, failure };
  const record = { server: "server1", incarnation: "a", number: 2, atMs: 10, wallMs: 10, event };
  assert.deepEqual(recordsIn([record]), [record]);
});
