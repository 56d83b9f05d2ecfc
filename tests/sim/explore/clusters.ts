/**
 * The clusters that the explorer (the model checker) searches: the smallest in which a rule can fail, with times that
 * fall on few instants.
 *
 * Everything happens at whole heartbeat intervals, except that stops complete in between. So each server notices the
 * end of a lease as late as allowed, and is down as late as allowed: the inequality of `timing.ts` has no slack.
 */
import type { ClusterSpec, MonitorSpec } from "../../../core/cluster/spec.ts";
import type { Timing } from "../../../core/cluster/timing.ts";

/**
 * The name of a cluster: its servers, and its additional vote or fence. `mirrored`: two servers with a replica each.
 * `service`: the group has a `stopTime` and a `check`, on two servers unless the name says `three`.
 */
export type ClusterName = typeof CLUSTER_NAMES[number];

/** All clusters. */
export const CLUSTER_NAMES = [
  "two-and-tie-breaker",
  "two-and-witness",
  "two-and-fence",
  "two-and-tie-breaker-and-fence",
  "three",
  "mirrored-and-tie-breaker",
  "mirrored-and-witness",
  "mirrored-and-fence",
  "service-and-tie-breaker",
  "service-and-witness",
  "service-on-three",
] as const;

/** Whether the group of a cluster has mirrored data. */
export function isMirrored(small: ClusterName): boolean {
  return small.startsWith("mirrored");
}

/** Whether the group of a cluster has a `stopTime` and a `check`. */
export function hasService(small: ClusterName): boolean {
  return small.startsWith("service");
}

/**
 * Whether the cluster relies on a weak vote, and so guarantees nothing if both sides of a partition reach the
 * tie-breaker.
 */
export function isWeak(small: ClusterName): boolean {
  return small.endsWith("tie-breaker");
}

/**
 * A lease that was confirmed at 0 expires at 4.1 s, which is noticed at 5 s, and the group is down before 6 s, when
 * another server may start it. With whole intervals there is no shorter detection time. Self-fencing gets half an
 * interval.
 */
export const SMALL_TIMING: Timing = {
  intervalMs: 1_000,
  leaseMs: 4_100,
  pauseMs: 900,
  stopMs: 667,
  detectionMs: 6_000,
};

/** The one group, and its one resource. */
export const GROUP = "failover1";
export const RESOURCE = "app1";
/** The check of that resource. */
export const CHECK = "answers1";

/** With these the lease lasts 4.6 s, self-fencing gets 2.125 s, and another server may start the group at 8 s. */
const KILL_STOP_MS = 167;
const STOP_TIME_MS = 2_000;

const CHECK_SPEC: MonitorSpec = {
  name: CHECK,
  timing: "active",
  retries: 0,
  graceMs: 5_000,
  checks: { group: GROUP, resource: RESOURCE },
  recovery: {
    target: { kind: "resource", group: GROUP, resource: RESOURCE },
    maxReactivations: 1,
    maxFailovers: 1,
    finalAction: "none",
    onUnknown: "warn",
  },
};

/** Returns the configuration of a cluster. */
export function smallCluster(small: ClusterName): ClusterSpec {
  const servers = small.endsWith("three") ? ["server1", "server2", "server3"] : ["server1", "server2"];
  return {
    servers,
    tieBreaker: small.includes("tie-breaker"),
    witness: small.endsWith("witness"),
    ...(small.endsWith("fence") ? { fence: { wait: "auto", headStartMs: 2_000 } } : {}),
    timing: SMALL_TIMING,
    emergencyStop: "shutdown",
    ...(hasService(small) ? { killStopMs: KILL_STOP_MS } : {}),
    monitors: hasService(small) ? [CHECK_SPEC] : [],
    groups: [{
      name: GROUP,
      servers,
      startup: "auto",
      failover: "auto",
      failback: "manual",
      ...(isMirrored(small) ? { mirrored: true } : {}),
      ...(hasService(small) ? { stopTimeMs: STOP_TIME_MS } : {}),
      resources: [{
        name: RESOURCE,
        address: true,
        activateRetries: 0,
        deactivateRetries: 0,
        deactivateFinalAction: "shutdown",
      }],
    }],
  };
}
