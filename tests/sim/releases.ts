/**
 * Adds mixed releases to a history: some servers begin with the earlier one, are upgraded or downgraded, and an
 * operator raises the cluster version.
 */
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories with two releases. */
const MIXED = 0.25;

/** Adds the releases to a plan. A `steady` history restarts no agent. */
export function drawReleases(seed: number, servers: readonly string[], steady: boolean, draft: Draft): void {
  const random = new Random(seed ^ 0x3c6ef372);
  if (!random.chance(MIXED)) return;
  const sometime = () => -Math.round(random.between(0, draft.nowMs));
  for (const server of servers) {
    if (random.chance(0.6)) draft.act("install", { server, speaks: 1 }, -draft.nowMs);
    // The agent gets the release with its next start, whatever causes that.
    for (let more = Math.floor(random.next() * 3); more > 0; more--) {
      const atMs = sometime();
      draft.act("install", { server, speaks: random.chance(0.7) ? 2 : 1 }, atMs);
      if (!steady && random.chance(0.7)) draft.act("upgrade", { server, for: 1_500 }, atMs);
    }
    draft.act("ask", { server, op: "raise-version" }, sometime());
  }
}
