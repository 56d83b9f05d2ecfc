/**
 * Adds services that respond only some time after their start, crash and flap to a history. Uses its own random stream,
 * so the rest of the history is unaffected.
 */
import type { ClusterSpec, GroupSpec, MonitorSpec, RecoveryTarget } from "../../core/cluster/spec.ts";
import type { Plan } from "./plan.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories with such services. */
const SHARE = 0.25;
/** Share of those that end with a trial (`trials.ts`). */
const TRIED = 0.35;
/** The longest time until a service answers, and the grace period of its monitor. */
const LONGEST_START_MS = 3_000;
const GRACE_MS = 8_000;
/** The longest time for which a service flaps, and until a monitor of a server gives its first verdict. */
const LONGEST_FLAP_MS = 10_000;
const LONGEST_VERDICT_MS = 15_000;

/** The monitor that moves the first group at its first failure, and does nothing else. */
export const LEADER_MONITOR = "leads1";
/** The monitor that has to pass on a server before the first group fails back to it. */
const SERVER_MONITOR = "fit1";

/** Adds such services to a plan; `requested` forces them. Returns the flags for the plan's header. */
export function drawSlowServices(
  seed: number,
  { groups }: ClusterSpec,
  draft: Draft,
  requested: boolean,
): Pick<Plan, "services" | "trial"> {
  const random = new Random(seed ^ 0x29f21c75);
  if (!random.chance(SHARE) && !requested) return {};
  draft.act("service-starts", { in: [0, Math.round(random.between(200, LONGEST_START_MS))] }, -draft.nowMs);
  for (let more = Math.floor(random.next() * 5); more > 0; more--) {
    const inMs = -Math.round(random.between(0, draft.nowMs));
    draft.act("service-crashes", { server: "all", group: random.pick(groups).name }, inMs);
  }
  if (random.chance(0.5)) draft.act("service-fails-to-start");
  if (random.chance(0.5)) {
    const flap = { group: random.pick(groups).name, for: Math.round(random.between(1_000, LONGEST_FLAP_MS)) };
    draft.act("service-flaps", flap, -Math.round(random.between(0, draft.nowMs)));
  }
  draft.act("first-verdict", { in: [0, Math.round(random.between(200, LONGEST_VERDICT_MS))] }, -draft.nowMs);
  return { services: true, ...(random.chance(TRIED) ? { trial: true } : {}) };
}

/**
 * Returns the cluster with a monitor for each service. For every other seed and group it is a `check`, and it needs one
 * to three passes. For every fifth seed the first group fails back automatically. With `overlap`, each address is
 * preactivated while its service starts.
 */
export function withSlowServices(spec: ClusterSpec, seed: number, overlap = false): ClusterSpec {
  const addressLast = ({ resources }: GroupSpec) =>
    resources.toSorted((a, b) => Number(a.address) - Number(b.address))
      .map((one, index) => overlap && one.address ? { ...one, preactivatedFrom: index - 1 } : one);
  const goesBack = seed % 5 === 0;
  const back = { failback: "auto", healthy: { monitors: [SERVER_MONITOR], otherwise: "any" } } as const;
  return {
    ...spec,
    groups: spec.groups.map((group, i) => ({
      ...group,
      resources: addressLast(group),
      ...(goesBack && i === 0 ? back : {}),
    })),
    monitors: [
      ...spec.monitors,
      ...spec.groups.map(({ name }, i) => monitorOf(i, name, (seed + i) % 2 === 0, 1 + (seed + i) % 3)),
      goesBack
        ? plainMonitorOf(SERVER_MONITOR, { kind: "local-server" })
        : plainMonitorOf(LEADER_MONITOR, { kind: "group", group: spec.groups[0]!.name }),
    ],
  };
}

function plainMonitorOf(name: string, target: RecoveryTarget): MonitorSpec {
  const timing = target.kind === "local-server" ? "always" : "active";
  const steps = { maxReactivations: 0, maxFailovers: 1, finalAction: "none" } as const;
  return { name, timing, retries: 0, recovery: { target, ...steps, onUnknown: "warn" } };
}

/** It never gives up: a service that has crashed must be back after the last fault. */
function monitorOf(index: number, group: string, isCheck: boolean, successes: number): MonitorSpec {
  const app = { group, resource: `app${index + 1}` };
  return {
    name: `answers${index + 1}`,
    timing: "active",
    retries: 1,
    successes,
    graceMs: GRACE_MS,
    ...(isCheck ? { checks: app } : {}),
    recovery: {
      target: { kind: "resource", ...app },
      maxReactivations: 1_000_000,
      maxFailovers: 0,
      finalAction: "none",
      onUnknown: "warn",
    },
  };
}
