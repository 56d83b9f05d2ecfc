/**
 * Services that answer some time after their start, and crash. Drawn from numbers of their own, so that a history that
 * has none of it is what it was before.
 */
import type { ClusterSpec, GroupSpec, MonitorSpec } from "../../core/cluster/spec.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Share of the histories with such services. */
const SHARE = 0.12;
/** The longest time until a service answers, and the grace of its monitor. */
const LONGEST_START_MS = 3_000;
const GRACE_MS = 8_000;

/** Adds to what has been drawn up. Returns whether the history has such services. */
export function drawSlowServices(seed: number, { groups }: ClusterSpec, draft: Draft): boolean {
  const random = new Random(seed ^ 0x29f21c75);
  if (!random.chance(SHARE)) return false;
  draft.act("service-starts", { in: [0, Math.round(random.between(200, LONGEST_START_MS))] }, -draft.nowMs);
  for (let more = Math.floor(random.next() * 5); more > 0; more--) {
    const inMs = -Math.round(random.between(0, draft.nowMs));
    draft.act("service-crashes", { server: "all", group: random.pick(groups).name }, inMs);
  }
  if (random.chance(0.5)) draft.act("service-fails-to-start");
  return true;
}

/** Returns the cluster with a monitor that asks each service. For every other seed and group it is a `check`. */
export function withSlowServices(spec: ClusterSpec, seed: number): ClusterSpec {
  const addressLast = ({ resources }: GroupSpec) => resources.toSorted((a, b) => Number(a.address) - Number(b.address));
  return {
    ...spec,
    groups: spec.groups.map((group) => ({ ...group, resources: addressLast(group) })),
    monitors: [...spec.monitors, ...spec.groups.map(({ name }, i) => monitorOf(i, name, (seed + i) % 2 === 0))],
  };
}

/** It never gives up: a service that has crashed must be back after the last fault. */
function monitorOf(index: number, group: string, isCheck: boolean): MonitorSpec {
  const app = { group, resource: `app${index + 1}` };
  return {
    name: `answers${index + 1}`,
    timing: "active",
    retries: 1,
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
