/** Declares the test that `Engine.fork` copies all of an engine's state. */
import assert from "node:assert/strict";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Output } from "../../../core/cluster/events.ts";
import { stateText } from "../../../core/cluster/state_text.ts";
import { history } from "../../sim/history.ts";
import type { Kind } from "../../sim/kinds.ts";

/** The kinds of the quick tests, which cover the witness, the tie-breaker and the fence. A lab runs the others. */
export const QUICK_KINDS: readonly Kind[] = ["two-and-witness", "two-and-tie-breaker-and-fence", "three"];

/** Runs `act` with every call of `Engine.step` redirected to `onStep`. */
function intercept(onStep: (engine: Engine, ...given: Parameters<Engine["step"]>) => Output, act: () => void) {
  const { step } = Engine.prototype;
  Engine.prototype.step = function (...given) {
    Engine.prototype.step = step;
    try {
      return onStep(this, ...given);
    } finally {
      Engine.prototype.step = watched;
    }
  };
  const watched = Engine.prototype.step;
  try {
    act();
  } finally {
    Engine.prototype.step = step;
  }
}

/** Serializes an output, including `Infinity`, which JSON lacks. */
function textOf(output: Output): string {
  return JSON.stringify(output, (_, value) => typeof value === "number" ? String(value) : value);
}

/** The steps between two forks of the same engine, so that each field has time to affect the output. */
const STEPS_OF_A_FORK = 5;

/** Declares the test for one kind of cluster. */
export function forkTest(kind: Kind): void {
  Deno.test(`a fork behaves like the original engine, and does not affect it (${kind})`, () => {
    const twins = new WeakMap<Engine, { twin: Engine; steps: number }>();
    let forks = 0;
    intercept((engine, event, nowMs, progress) => {
      // Fork the previous fork, so that state that one fork misses stays lost.
      const known = twins.get(engine) ?? { twin: engine.fork(), steps: 0 };
      if (++known.steps % STEPS_OF_A_FORK === 0) {
        forks += 1;
        known.twin = known.twin.fork();
        const before = stateText(engine.state());
        // Give a throwaway fork an event that the original never gets, at a time that the original has not reached.
        engine.fork().step({ type: "operator", request: { op: "leave", by: "a fork" } }, nowMs + 500);
        engine.view();
        engine.leaseUntilMs("failover1");
        assert.equal(typeof engine.queries.status("failover1"), "string");
        assert.equal(stateText(engine.state()), before, "a fork, or a look, has changed the engine");
        assert.equal(stateText(known.twin.state()), before);
      }
      twins.set(engine, known);
      const output = engine.step(event, nowMs, progress);
      assert.equal(textOf(known.twin.step(event, nowMs, progress)), textOf(output));
      return output;
    }, () => assert.equal(history(1, { kind }).violation, undefined));
    assert.ok(forks > 50, `${forks} forks`);
  });
}
