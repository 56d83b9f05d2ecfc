/**
 * Adds to a history services that are slow to stop, startup cleanups that are slow or fail, and groups with their own
 * timing.
 */
import { TRACKING_STATES } from "../../core/simulation/conditions.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Shares of the histories whose groups have their own times, and of those with slow services. */
const TIMED = 0.2;
const SLOW = { timed: 0.7, other: 0.1 };

/** Shares of the slow services whose processes Baton tracks, and of those whose stop command returns early. */
const SEEN = 0.5;
const EARLY = 0.5;
/** Share of the histories with slow services in which startup cleanups are slow or fail. */
const SWEEPS = 0.4;

/** Adds slow services to a plan; `always` forces them. Returns whether its groups have times of their own. */
export function drawSlowStops(seed: number, servers: readonly string[], draft: Draft, always: boolean): boolean {
  const random = new Random(seed ^ 0x1b873593);
  const timed = random.chance(TIMED);
  if (!random.chance(timed ? SLOW.timed : SLOW.other) && !always) return timed;
  const sight = random.chance(SEEN) ? "seen" : random.pick(TRACKING_STATES.filter((one) => one !== "seen"));
  const early = random.chance(EARLY) || undefined;
  const sweeps = random.chance(SWEEPS);
  const since = (share: number) => -Math.round(random.between(share, 1) * draft.nowMs);
  for (const server of servers) {
    const ms = Math.round(random.between(1_000, random.chance(0.7) ? 4_000 : 9_000));
    draft.act("slow-stop", { server, for: ms, early, sight }, since(0.5));
    if (!sweeps || random.chance(0.3)) continue;
    const trouble = random.chance(0.5)
      ? { for: Math.round(random.between(100, 5_000)) }
      : { fails: Math.ceil(random.between(0, 8)) };
    draft.act("sweeps", { server, ...trouble }, since(0.2));
  }
  return timed;
}
