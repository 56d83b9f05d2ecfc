/** Tests that a fault's symptom stays with its code, from the plugin to the status, the journal and `baton explain`. */
import assert from "node:assert/strict";
import { failureDetailsOf, verdictDetailsOf } from "../../../core/agent/fault_text.ts";
import { reasonSchema } from "../../../core/agent/schemas.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { failuresIn } from "../../../core/explain/facts.ts";
import { faultVerdict, unknownVerdict } from "../../../core/plugin/verdict.ts";
import { findingOfThrown, findingOfVerdict } from "../../../core/plugin/finding.ts";

const fault = (uncertain: boolean) =>
  new Fault(FAULT_CODES.requestFailed, "10.0.0.9:80 refuses connections", { symptom: "connection-refused", uncertain });

Deno.test("a symptom stays in verdicts, findings and failures", () => {
  const { code, symptom } = fault(false);
  const verdicts = [faultVerdict(fault(false)), faultVerdict(fault(true)), unknownVerdict(fault(false))];
  const findings = [findingOfThrown("web", fault(true)), findingOfVerdict("web", verdicts[0]!)];
  for (const each of [...verdicts, ...findings, failureDetailsOf(fault(false))]) {
    assert.deepEqual([each.code, each.symptom], [code, symptom]);
  }
  assert.deepEqual(verdictDetailsOf(verdicts[1]!), { code: 105, symptom, message: "10.0.0.9:80 refuses connections" });
});

Deno.test("an error that is no Fault gets a symptom from its class, or from the system's message", () => {
  const late = new DOMException("signal timed out", "TimeoutError");
  const denied = new Error("Permission denied (os error 13)");
  assert.deepEqual([late, denied, new Error("oh")].map((thrown) => failureDetailsOf(thrown).symptom), [
    "too-slow",
    "no-rights",
    undefined,
  ]);
  assert.deepEqual([late, denied, new Error("oh")].map((thrown) => unknownVerdict(thrown).symptom), [
    "too-slow",
    "no-rights",
    "plugin-failed",
  ]);
  assert.equal(Object.hasOwn(failureDetailsOf(new Error("oh")), "symptom"), false);
});

Deno.test("a heartbeat contains symptoms, including those of another version", () => {
  const failure = { code: 5, symptom: "moon-phase", message: "no" };
  const why = { kind: "stuck", why: { kind: "stop-failed", resource: "app1", failure } };
  assert.deepEqual(reasonSchema().parse(why), why);
  assert.deepEqual(failuresIn(why), [failure]);
});
