/** The evidence that a daemon has died during its start. */
import assert from "node:assert/strict";
import { findDeath } from "../../../core/agent/monitors/failed_start.ts";
import { contextsOn, FakeOs, monitor } from "./helpers.ts";

const FAILS = { status: "error", code: 1, symptom: "program-failed", message: "no daemon" };
const [PROGRAM, UNIT] = [{ type: "exec", trustsStart: true }, { type: "service" }];

for (
  const [what, own, verdict, facts, hasDied] of [
    ["a program whose processes have exited", PROGRAM, FAILS, { hasExited: true }, true],
    ["a program that still has processes, or never had one", PROGRAM, FAILS, {}, false],
    ["a program whose own monitor passes", PROGRAM, { status: "normal", message: "" }, { hasExited: true }, false],
    ["a program whose own monitor is suspended", PROGRAM, FAILS, { hasExited: true, isSuspended: true }, false],
    ["a unit that is down", UNIT, { ...FAILS, symptom: "service-down" }, {}, true],
    ["a unit that is being restarted", UNIT, { ...FAILS, status: "warning", symptom: "service-down" }, {}, false],
    ["a unit that systemd has restarted often", UNIT, { ...FAILS, symptom: "service-restarts" }, {}, false],
  ]
) {
  Deno.test(`failed start: ${what} ${hasDied ? "has died" : "keeps its grace period"}`, async () => {
    const contexts = contextsOn(new FakeOs());
    const check = { ...monitor(() => Promise.resolve(FAILS)), checks: { group: "g", resource: "db" } };
    const death = await findDeath(check, {
      contexts,
      monitors: () => [check, { ...monitor(() => Promise.resolve(verdict)), ...own, companionOf: "db" }],
      isSuspended: () => facts.isSuspended ?? false,
      markOf: () => ":m:",
      hasExited: () => facts.hasExited ?? false,
    }, new AbortController().signal);
    contexts.close();
    assert.equal(death?.symptom, hasDied ? "service-down" : undefined);
  });
}
