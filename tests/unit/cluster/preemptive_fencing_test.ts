/** Tests when the active server fences a server that comes back after EC2 has terminated its instance. */
import assert from "node:assert/strict";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";

for (const kind of ["two-and-fence", "two-and-tie-breaker-and-fence"]) {
  for (const isCutOff of [false, true]) {
    const outcome = isCutOff ? "fenced if it receives no heartbeats" : "not fenced while it connects";
    Deno.test(`${kind}: the replacement of a terminated standby is ${outcome}`, () => {
      const world = new World(clusterOf(kind, 1), 1);
      const { detectionMs } = world.spec.timing;
      const [active, standby] = world.machines;
      const count = (kind) => world.trace.filter(({ reason }) => reason.kind === kind).length;
      world.keepTrace = true;
      world.startAll();
      world.run(2 * detectionMs);
      const { incarnation } = standby.engine.state().local;
      standby.crash();
      if (isCutOff) world.cut(active.name, standby.name);
      world.run(0.8 * detectionMs);
      active.deliver({ type: "terminated", server: standby.name, incarnation, instance: "i-2" });
      world.run(3 * detectionMs);
      assert.deepEqual([count("terminated"), count("fencing")], [1, 0]);

      standby.start();
      world.run(detectionMs);
      assert.equal(count("fencing"), isCutOff ? 1 : 0);
    });
  }
}
