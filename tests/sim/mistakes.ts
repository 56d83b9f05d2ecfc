/** Adds misconfigured new resources to a history. They neither start nor stop, so that Baton blocks their group. */
import type { Plan } from "./plan.ts";
import { Random } from "../../core/simulation/random.ts";

/** Share of the histories without pauses and changes that have such a resource. */
const SHARE = 0.1;

/** Returns whether a history has such a resource. */
export function hasMistakes({ seed, pauses, changes }: Plan): boolean {
  return !pauses && !changes && new Random(seed ^ 0x510e527f).chance(SHARE);
}

/** Returns the plan with such a resource on one or two servers, until the faults stop. It has no trials at its end. */
export function withMistakes({ grey: _grey, maintained: _maintained, trial: _trial, ...plan }: Plan): Plan {
  const mistakes = ["server1", "server2"].slice(0, 1 + plan.seed % 2)
    .map((server) => ({ atMs: 0, what: "mistake", params: { server, group: "failover1" } }));
  return { ...plan, actions: [...mistakes, ...plan.actions] };
}
