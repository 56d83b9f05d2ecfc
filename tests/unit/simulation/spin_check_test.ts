import assert from "node:assert/strict";
import type { Output } from "../../../core/cluster/events.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { SpinCheck } from "../../../core/simulation/machine.ts";

const HEARTBEAT = {} as Heartbeat;

function output(wakeMs: number, heartbeat?: Heartbeat): Output {
  return { commands: [], reasons: [], wakeMs, ...(heartbeat ? { heartbeat } : {}) };
}

Deno.test("an engine that asks to be woken at once breaks an invariant", () => {
  const pace = new SpinCheck();
  pace.afterStep("server1", output(100.5), 100);
  assert.throws(() => pace.afterStep("server1", output(100), 100), /Violation: server1 .*woken/);
  assert.throws(() => pace.afterStep("server1", output(50), 100), /Violation: server1 .*woken/);
});

Deno.test("hundreds of heartbeats within a second break an invariant; as many in ten seconds do not", () => {
  const calm = new SpinCheck();
  for (let ms = 0; ms < 10_000; ms += 25) calm.afterStep("server1", output(ms + 25, HEARTBEAT), ms);
  const storm = new SpinCheck();
  assert.throws(() => {
    for (let ms = 0; ms < 1_000; ms++) storm.afterStep("server1", output(ms + 1, HEARTBEAT), ms);
  }, /server1 sends more than 300 heartbeats within a second/);
});
