/**
 * Adds random agent restarts to a history: systemd restarts agents while their groups keep running, and some come back
 * late or unreachable. Uses its own random stream.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";
import { NetworkFaults } from "./network_faults.ts";

/** The share of all histories that have restarts. */
const SHARE = 0.2;

/** Adds restarts to a plan. */
export function drawAgentRestarts(seed: number, spec: ClusterSpec, draft: Draft): void {
  const random = new Random(seed ^ 0x3c6ef372);
  if (!random.chance(SHARE)) return;
  const between = (from: number, to: number) => Math.round(random.between(from, to));
  const network = new NetworkFaults(spec, random, draft);
  const endMs = draft.nowMs;
  for (let restarts = between(1, 4); restarts > 0; restarts--) {
    draft.nowMs = between(Math.min(3_000, endMs), endMs);
    const server = random.pick(spec.servers.slice(0, 2));
    const awayMs = random.chance(0.6) ? between(10, 2_000) : between(2_000, 14_000);
    draft.act("restart-agent", { server: random.chance(0.15) ? "all" : server, for: awayMs });
    draft.nowMs += between(0, random.chance(0.5) ? 5 : awayMs + 500);
    if (random.chance(0.6)) continue;
    if (spec.tieBreaker && spec.fence) network.linkCut();
    else network.isolate(server);
  }
  draft.nowMs = endMs;
}
