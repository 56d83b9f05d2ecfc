/**
 * Adds random maintenance to a history: groups are frozen, their agents are replaced, servers crash, disks are lost,
 * and an operator thaws the groups, often at the wrong moment. Uses its own random stream, so the rest of the history
 * is unaffected.
 */
import { Random } from "../../core/simulation/random.ts";
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories in which something is frozen. */
const SHARE = 0.25;
/** When the first freeze comes, and how long each lasts, in milliseconds. */
const FIRST: readonly [number, number] = [2_000, 12_000];
const LASTS: readonly [number, number] = [300, 9_000];
/** How long an agent that is replaced is down, in milliseconds. */
const AWAY: readonly [number, number] = [10, 6_000];

/** Adds freezes to a plan. A `steady` history restarts no agent. */
export function drawFreezes(seed: number, spec: ClusterSpec, steady: boolean, draft: Draft, share = SHARE): void {
  const random = new Random(seed ^ 0x1b873593);
  if (!random.chance(share)) return;
  const someone = () => random.pick(spec.servers);
  const group = () => random.pick(spec.groups).name;
  let atMs = random.between(...FIRST) - draft.nowMs;
  const freezes = 1 + Math.floor(random.next() * 3);
  for (let count = 0; count < freezes; count++) {
    const name = group();
    draft.act("ask", { server: someone(), op: "freeze", group: name }, Math.round(atMs));
    const untilMs = atMs + random.between(...LASTS);
    const faults = steady ? 0 : 1 + Math.floor(random.next() * 3);
    for (let fault = 0; fault < faults; fault++) {
      const whenMs = Math.round(random.between(atMs, untilMs));
      const server = someone();
      const what = random.pick(["upgrade", "upgrade", "upgrade", "kill", "crash", "wipe"] as const);
      if (what === "upgrade") {
        draft.act(what, { server, for: Math.round(random.between(...AWAY)) }, whenMs);
      } else {
        draft.act(what, { server }, whenMs);
        draft.act("start", { server }, whenMs + Math.round(random.between(...AWAY)));
      }
    }
    // Some groups are not thawed before the end of the history.
    if (random.chance(0.8)) draft.act("ask", { server: someone(), op: "thaw", group: name }, Math.round(untilMs));
    atMs = untilMs + random.between(0, 4_000);
  }
}
