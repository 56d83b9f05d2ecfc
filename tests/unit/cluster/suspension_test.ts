/** Tests which monitors a suspension turns off. */
import assert from "node:assert/strict";
import { Engine } from "../../../core/cluster/engine.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { stack } from "../config/stack.ts";

const spec = toSpec(await stack());

function server() {
  const durable = emptyDurableState();
  const engine = new Engine({ spec, me: "a", incarnation: "1", durable, remembers: true, nowMs: 0, seed: 1 });
  const clock = { nowMs: 0 };
  const ask = (op: "suspend" | "resume", monitor: string, forMs?: number): string => {
    const request = { op, monitor, by: "alice", ...forMs !== undefined && { forMs } };
    assert.equal(engine.step({ type: "operator", request }, clock.nowMs).refused, undefined);
    return engine.view().monitors.filter(({ suspended }) => suspended).map(({ name }) => name).sort().join(" ");
  };
  return { engine, ask, clock };
}

for (
  const [name, silenced] of Object.entries({
    "dbw": "dbw",
    "db-check": "db-check dbw",
    "page": "cachew dbw page webw",
    "machine": "machine",
    "vip": "vipw",
    "db": "cachew db-check dbw page web-check webw",
    "g": "cache-check cachew db-check dbw page vipw web-check webw",
  })
) {
  Deno.test(`suspend ${name} silences ${silenced}, and resume undoes it`, () => {
    const { ask } = server();
    assert.deepEqual([ask("suspend", name), ask("resume", name)], [silenced, ""]);
  });
}

Deno.test("the implicit watch stays silent until the last of its monitors is resumed", () => {
  const { ask } = server();
  for (const name of ["page", "db-check"]) ask("suspend", name);
  assert.equal(ask("resume", "page"), "db-check dbw");
});

Deno.test("the suspension of a resource is stored by monitor, which is all that 0.2.0 understands", () => {
  const { engine, ask } = server();
  ask("suspend", "web");
  assert.deepEqual(Object.keys(engine.state().durable.standing!.suspend!).sort(), ["page", "web-check", "webw"]);
});

for (const [first, other] of [["db", "web"], ["web", "db"], ["db", "web-check"], ["db", "g"]] as const) {
  Deno.test(`the suspension of ${other} outlasts that of ${first}`, () => {
    const { ask, clock } = server();
    const silenced = ask("suspend", other);
    ask("suspend", first);
    assert.equal(ask("resume", first), silenced);
    ask("suspend", first, 1_000);
    clock.nowMs = 2_000;
    assert.equal(ask("resume", "machine"), silenced);
    assert.equal(ask("resume", other), "");
  });
}

Deno.test("a suspension can be shortened by its own name, and ended by that of the monitor or the group", () => {
  const { ask, clock } = server();
  for (const forMs of [9_000, 1_000]) ask("suspend", "db", forMs);
  clock.nowMs = 2_000;
  ask("suspend", "db-check");
  assert.equal(ask("resume", "db"), "");
  for (const name of ["db", "web"]) ask("suspend", name);
  assert.doesNotMatch(ask("resume", "web-check"), /web-check/);
  assert.equal(ask("resume", "g"), "");
});
