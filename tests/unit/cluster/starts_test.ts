import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

const GROUPS = 6;

/** Returns the most groups that start at once in a failover. With `isStrained`, the standby says so of each answer. */
function mostAtOnce(isStrained) {
  const world = new World(clusterOf("two-and-witness", GROUPS), 1);
  world.startAll();
  world.run(20_000);
  const { engine } = world.machine("server2");
  const phases = () => engine.state().groups.map(({ phase }) => phase);
  const [before, step] = [phases().filter((phase) => phase === "online").length, engine.step.bind(engine)];
  assert.ok(before <= GROUPS / 2);
  let most = 0;
  engine.step = (event, ...rest) => {
    const output = step(isStrained && event.type === "witness" ? { ...event, strained: true } : event, ...rest);
    most = Math.max(most, phases().filter((phase) => phase === "activating").length);
    return output;
  };
  world.machine("server1").crash();
  world.run(60_000);
  assert.deepEqual(phases(), Array(GROUPS).fill("online"));
  return most;
}

Deno.test("starts: a server whose overload slows its writes to the witness takes over one group at a time", () => {
  assert.ok(mostAtOnce(false) > 1);
  assert.equal(mostAtOnce(true), 1);
});
