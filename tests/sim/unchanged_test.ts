/**
 * Runs random histories in which the engines defer their decisions after every unchanged heartbeat. A real agent does
 * that only between two decisions that are close together, which is rare in small clusters.
 */
import assert from "node:assert/strict";
import { Engine } from "../../core/cluster/engine.ts";
import { history } from "./history.ts";
import { KINDS } from "./kinds.ts";
import { encodeState } from "../../core/agent/interconnect/heartbeat_state.ts";

const SEEDS = Number(Deno.env.get("BATON_SEEDS") ?? 8);

for (const kind of KINDS) {
  Deno.test(`deferring decisions after unchanged heartbeats breaks no invariant: ${kind}`, () => {
    const { step } = Engine.prototype;
    const latest = new WeakMap<Engine, Map<string, string>>();
    let putOff = 0;
    Engine.prototype.step = function (event, ...rest) {
      if (event.type !== "heartbeat") return step.call(this, event, ...rest);
      const { from, incarnation, signs } = event.heartbeat;
      const texts = latest.get(this) ?? new Map<string, string>();
      const text = incarnation + encodeState(event.heartbeat).text;
      const isUnchanged = texts.get(from) === text && Object.keys(signs ?? {}).length === 0;
      latest.set(this, texts.set(from, text));
      if (isUnchanged) putOff += 1;
      return step.call(this, isUnchanged ? { ...event, unchanged: true } : event, ...rest);
    };
    try {
      for (let seed = 1; seed <= SEEDS; seed++) {
        assert.equal(history(seed, { kind }).violation, undefined, `seed ${seed}`);
      }
    } finally {
      Engine.prototype.step = step;
    }
    assert.ok(putOff > 100, `${putOff} heartbeats were unchanged`);
  });
}
