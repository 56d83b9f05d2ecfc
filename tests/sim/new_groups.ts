/**
 * Adds a new group to a running cluster: each agent applies the configuration without a restart, at its own moment.
 * Uses its own random stream, so the rest of the history is unaffected.
 */
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories with a new group. */
const SHARE = 0.06;
/** When, in milliseconds. */
const BETWEEN: readonly [number, number] = [2_500, 15_000];
/** All servers have it within this time, in milliseconds. */
const WITHIN_MS = 5_000;

/** Adds the new group to a plan. */
export function drawNewGroup(seed: number, servers: readonly string[], groups: number, draft: Draft): void {
  const random = new Random(seed ^ 0x7f4a7c15);
  if (!random.chance(SHARE)) return;
  const atMs = Math.round(random.between(...BETWEEN)) - draft.nowMs;
  // A configuration change waits for all servers.
  draft.act("start", { server: "all" }, atMs);
  draft.act("add-group", { group: `failover${groups + 1}` }, atMs + 1);
  for (const server of servers) {
    draft.act("take-file", { server }, atMs + 1 + Math.round(random.between(1, WITHIN_MS)));
  }
  // A server that was down starts with its old configuration, and applies the new one later.
  draft.act("take-file", { server: "all" }, Math.max(0, atMs + 2 * WITHIN_MS));
}
