/** Services that take their time to stop and can't be killed, and groups with times of their own. */
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Shares of the histories whose groups have their own times, and of those with slow services. */
const TIMED = 0.2;
const SLOW = { timed: 0.7, other: 0.1 };

/** Adds slow services to a plan. Returns whether its groups have times of their own. */
export function drawSlowStops(seed: number, servers: readonly string[], draft: Draft): boolean {
  const random = new Random(seed ^ 0x1b873593);
  const timed = random.chance(TIMED);
  if (!random.chance(timed ? SLOW.timed : SLOW.other)) return timed;
  for (const server of servers) {
    const ms = Math.round(random.between(1_000, random.chance(0.7) ? 4_000 : 9_000));
    draft.act("slow-stop", { server, for: ms }, -Math.round(random.between(0.5, 1) * draft.nowMs));
  }
  return timed;
}
