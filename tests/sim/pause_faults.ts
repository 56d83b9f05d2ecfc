/**
 * Adds groups that pause on loss of quorum to a history, with outages that trigger the pause and faults during it. Uses
 * its own random stream.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { Plan } from "./plan.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";
import { NetworkFaults } from "./network_faults.ts";

/** Shares of all histories that have pauses, and of those with a server of 0.2.0, and with a trial at the end. */
const [SHARE, MIXED, TRIED] = [0.25, 0.35, 0.4];
const MAX_PAUSE_MS = 12_000;
/** The time from a cut until the long lease has expired, in milliseconds. */
const LEASE_MS = 2_300;

/** Returns the cluster with groups that pause, except those with a stop time. */
export function withPauses(spec: ClusterSpec): ClusterSpec {
  const pausable = { endsAtOnce: true, maxPauseMs: MAX_PAUSE_MS } as const;
  const groups = spec.groups.map((group) => group.stopTimeMs ? group : { ...group, ...pausable });
  // One monitor would keep running while its group is not online.
  const monitors = spec.monitors.map((one) => one.name === "service2" ? { ...one, timing: "always" as const } : one);
  return { ...spec, killStopMs: 400, groups, monitors };
}

/**
 * Adds pauses to a plan; `requested` forces them. A `steady` history restarts no agent. Returns the flags for the
 * plan's header.
 */
export function drawPauses(
  seed: number,
  spec: ClusterSpec,
  draft: Draft,
  { steady, requested = false, changes = false }: {
    steady: boolean;
    requested?: boolean | undefined;
    changes?: boolean;
  },
): Pick<Plan, "pauses" | "outage"> {
  const random = new Random(seed ^ 0x6a09e667);
  if (!random.chance(SHARE) && !requested) return {};
  const endMs = draft.nowMs;
  const between = (from: number, to: number) => Math.round(random.between(from, to));
  if (random.chance(MIXED)) {
    const server = random.pick(spec.servers);
    draft.act("previous-release", { server }, -endMs);
    if (random.chance(0.3)) draft.act("previous-release", { server, upgraded: true }, -between(0, endMs));
  }
  for (const server of spec.servers) {
    if (random.chance(0.5)) continue;
    const trouble = random.pick([{ exit: between(100, 6_000) }, { freeze: between(1, 600) }, { fails: between(1, 3) }]);
    draft.act("self-fencing", { server, ...trouble }, -between(0, endMs));
  }
  // With a tie-breaker that all reach, a steady history relies on what was cut before.
  for (let outages = steady ? 0 : between(1, 3); outages > 0; outages--) {
    draft.nowMs = between(4_000, Math.max(endMs, 6_000));
    drawOutage(spec, random, draft);
  }
  draft.nowMs = endMs;
  return { pauses: true, ...(random.chance(TRIED) && !changes ? { outage: true } : {}) };
}

/** No server has quorum, or one server has none. Something may happen during the pause, and links heal one by one. */
function drawOutage(spec: ClusterSpec, random: Random, draft: Draft): void {
  const { servers } = spec;
  const network = new NetworkFaults(spec, random, draft);
  const server = random.pick(servers.slice(0, 2));
  const forMs = random.between(LEASE_MS - 300, random.chance(0.9) ? 7_000 : MAX_PAUSE_MS + 2 * LEASE_MS);
  const isTotal = random.chance(0.6);
  if (isTotal) network.blackout();
  else if (random.chance(0.5)) network.isolate(server);
  else network.oneWay(false);
  draft.act("reach", { what: "witness", servers: isTotal ? "none" : servers.filter((one) => one !== server).join() });
  if (random.chance(0.6)) draft.act("mirror-link", { cut: true });
  const inMs = random.between(LEASE_MS - 300, forMs);
  const fault = random.chance(0.5) ? random.pick(["kill", "crash", "hang", "leave", "foreign-thaw"]) : undefined;
  if (fault) {
    draft.act(fault, { server, for: fault === "hang" ? Math.round(random.between(50, 3_000)) : undefined }, inMs);
  }
  if (fault === "kill" || fault === "crash") draft.act("start", { server }, inMs + random.between(20, 2_000));
  if (random.chance(0.5)) draft.act("reach", { what: "witness", servers: random.pick(servers) }, forMs);
  else if (random.chance(0.6)) network.partition(forMs);
  draft.act("heal", {}, forMs + random.between(0, 1_200));
}
