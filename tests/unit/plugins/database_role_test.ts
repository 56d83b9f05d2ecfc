/** The required role of a database whose check can't log in. */
import assert from "node:assert/strict";
import type { Symptom } from "../../../core/base/symptom.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { databaseMonitor } from "../../../plugins/lib/database_monitor.ts";
import { sleep } from "../../kit/wait.ts";
import { stack } from "../config/stack.ts";
import { timerTest } from "../fake_clock.ts";

for (
  const [answers, expected] of Object.entries({
    "replica login-refused": "error role-wrong",
    "replica login-refused login-refused": "error role-wrong",
    "replica certificate-invalid": "error role-wrong",
    "replica starting": "error starting",
    "replica primary": "normal undefined",
    "primary login-refused": "error login-refused",
    "primary overloaded": "warning overloaded",
    "primary pause login-refused": "error role-unknown",
    "login-refused": "error role-unknown",
    "overloaded": "warning role-unknown",
    "read-only": "error role-wrong",
  })
) {
  timerTest(`role primary: ${answers} gives ${expected}`, async () => {
    let [answer, found] = ["", ""];
    const monitor = databaseMonitor({
      name: "db",
      port: 1,
      socket: "",
      defaultDatabase: "",
      symptomOf: ({ message }) => message === "read-only" ? undefined : message as Symptom,
      connect({ login }, session) {
        if (answer === "primary" || answer === "replica") session.role = answer;
        if (answer === "read-only") session.role = "replica";
        const fails = answer === "read-only" ? login?.query : session.role === undefined;
        return fails ? Promise.reject(new Error(answer)) : Promise.resolve();
      },
    });
    const options = { host: "127.0.0.1", port: 1, user: "u", role: "primary", query: "q", requestTimeout: 1_000 };
    const context = { name: "m", options, memory: new Map(), signal: new AbortController().signal };
    for (answer of answers.split(" ")) {
      if (answer === "pause") await sleep(301_000);
      else {
        const { status, symptom } = await monitor.check(context as never);
        found = `${status} ${symptom}`;
      }
    }
    assert.equal(found, expected);
  });
}

Deno.test("under healthy, an overloaded standby is unhealthy only if its role is unknown", async () => {
  const base = toSpec(await stack());
  const healthy = { monitors: ["machine"], otherwise: "none" as const };
  const spec = { ...base, groups: base.groups.map((group) => ({ ...group, healthy })) };
  for (const symptom of ["overloaded", "role-unknown"]) {
    const durable = emptyDurableState();
    const engine = new Engine({ spec, me: "a", incarnation: "1", durable, remembers: true, nowMs: 0, seed: 1 });
    engine.step({ type: "swept", group: "g" }, 0);
    engine.step({ type: "verdict", monitor: "machine", verdict: { status: "warning", symptom, message: "" } }, 0);
    const { commands } = engine.step({ type: "tick" }, 5_000);
    assert.equal(JSON.stringify([commands, engine.view()]).includes('"kind":"unwell"'), symptom === "role-unknown");
  }
});
