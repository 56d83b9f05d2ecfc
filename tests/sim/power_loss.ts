/** Holds the status to its word: a group that it calls protected must survive the loss of its server's power. */
import { problemsOf, verdictOf } from "../../core/problems/problems.ts";
import { eligibleStandbysOf } from "../../core/problems/standbys.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { World } from "../../core/simulation/world.ts";
import { settleMs } from "./liveness.ts";

const STEP_MS = 250;

/** Cuts the power of an active server of a settled cluster for good. Returns the groups that had to return. */
export function losePower(world: World): string[] {
  const active = world.spec.groups.flatMap(({ name }) => world.online(name));
  if (active.length === 0) return [];
  const server = world.streams("power-loss").pick(active);
  const promised = [
    ...new Set(world.machines.flatMap(({ engine }) => {
      if (!engine) return [];
      const observed = { view: engine.view() };
      const isOk = verdictOf(problemsOf(observed)) === "ok";
      return observed.view.groups.filter((group) =>
        group.carrier === server && group.intent.run && !group.frozen && !group.byHand && group.servers.length > 1 &&
        (isOk || eligibleStandbysOf(observed, group, server).length > 0)
      ).map(({ name }) => name);
    })),
  ];
  if (promised.length === 0) return [];
  world.log(`${server} loses power`);
  world.downMs = null;
  world.machine(server).crash();
  const untilMs = world.nowMs + settleMs(world);
  for (let down; (down = promised.find((group) => world.online(group).length === 0)); world.run(STEP_MS)) {
    if (world.nowMs > untilMs) throw new Violation(`the status promised a failover of ${down}, but none came`);
  }
  return promised;
}
