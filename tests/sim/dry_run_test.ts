/**
 * A dry run sends the request to a fork of the engine. In the states of random histories, it must predict the real
 * request.
 */
import assert from "node:assert/strict";
import { Random } from "../../core/simulation/random.ts";
import { planOf } from "./faults.ts";
import { play } from "./history.ts";

const SEEDS = 100;
const by = "alice";

function drawn(random, { servers, groups }) {
  const [group, server] = [random.pick(groups).name, random.pick(servers).name];
  return random.pick([
    ...["start", "stop", "reset"].map((op) => ({ op, group, by })),
    ...[0, 1, 2].map(() => ({ op: "move", group, to: server, by })),
    { op: "drain", server, force: false, reason: "", by },
    { op: "undrain", server, by },
  ]);
}

Deno.test("the dry run of an operation has the answer and the commands of the real one, and changes nothing", () => {
  const answers = new Set();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const plan = planOf(seed, { changes: seed % 2 === 0 });
    let nextMs = 3_000;
    const observer = (world) => {
      if (world.nowMs < nextMs || world.nowMs >= plan.quietMs - 2_000) return;
      nextMs = world.nowMs + random.between(500, 3_000);
      const machine = random.pick(world.machines);
      if (!machine.running || machine.paused) return;
      const { engine } = machine;
      const event = { type: "operator", request: drawn(random, engine.view()) };
      const step = engine.step.bind(engine);
      engine.step = (...given) => {
        delete engine.step;
        const before = structuredClone(engine.state().durable);
        const dry = engine.fork().step(...given);
        assert.deepEqual(engine.state().durable, before);
        const real = step(...given);
        assert.deepEqual(real, dry);
        answers.add(`${event.request.op} ${real.refused?.kind ?? "accepted"}`);
        return real;
      };
      machine.deliver(event);
    };
    assert.equal(play(plan, { observer }).violation, undefined, `seed ${seed}`);
  }
  assert.ok([...answers].filter((answer) => answer.startsWith("move")).length >= 3, [...answers].join());
});
