/** The kinds of clusters that histories are generated for. */
import type { ClusterSpec, GroupSpec, MonitorSpec } from "../../core/cluster/spec.ts";
import { type Timing, TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { rejectUnknown } from "../../core/simulation/options.ts";

/** A kind of cluster: how many servers, and what they have besides their own votes. */
export type Kind =
  | "two"
  | "two-and-tie-breaker"
  | "two-and-witness"
  | "two-and-fence"
  | "two-and-tie-breaker-and-fence"
  | "three"
  | "three-and-fence"
  | "four-and-tie-breaker"
  | "four-and-witness"
  | "five";

/** The kinds that a seed chooses from. A change gives every seed another history. */
export const DRAWN_KINDS: readonly Kind[] = [
  "two",
  "two-and-tie-breaker",
  "two-and-witness",
  "two-and-fence",
  "two-and-tie-breaker-and-fence",
  "three",
  "four-and-tie-breaker",
  "four-and-witness",
  "five",
];

/** All kinds. */
export const KINDS: readonly Kind[] = [...DRAWN_KINDS, "three-and-fence"];

/** The stop time of the first group of a cluster that is `timed`, in milliseconds. */
const STOP_TIME_MS = 4_000;

const SERVERS: Readonly<Record<string, number>> = { two: 2, three: 3, four: 4, five: 5 };

/** True for a valid value of `--kind`. */
export function isKind(word: string): word is Kind {
  return KINDS.some((kind) => kind === word);
}

/** Names of the servers of a cluster. */
export function serversOf(kind: Kind): string[] {
  return Array.from({ length: SERVERS[kind.split("-")[0] ?? ""] ?? 0 }, (_, i) => `server${i + 1}`);
}

/**
 * Returns a cluster of `kind` with `groups` groups. One monitor checks the service of each, and with `cloud` another
 * checks the route of its address.
 */
export function clusterOf(
  kind: Kind,
  groups: number,
  { timing = TIMING_PRESETS.fast, cloud = false, mirrored = false, timed = false, ...unknown }: {
    timing?: Timing;
    cloud?: boolean;
    mirrored?: boolean;
    timed?: boolean;
  } = {},
): ClusterSpec {
  rejectUnknown("the options of a cluster", Object.keys(unknown), ["timing", "cloud", "mirrored", "timed"]);
  rejectUnknown("the kinds of clusters", [kind], KINDS);
  const servers = serversOf(kind);
  const specs = Array.from({ length: groups }, (_, i): GroupSpec => ({
    ...groupOf(i, servers, mirrored),
    ...(!timed ? {} : i === 0 ? { stopTimeMs: STOP_TIME_MS } : i === 1 ? { endsAtOnce: true } : {}),
  }));
  return {
    servers,
    tieBreaker: kind.includes("tie-breaker"),
    witness: kind.includes("witness"),
    ...(kind.includes("fence") ? { fence: { wait: "auto", headStartMs: 2_000 } } : {}),
    timing,
    ...(timed ? { killStopMs: 400 } : {}),
    emergencyStop: "shutdown",
    monitors: [
      ...specs.map(({ name }, i) => serviceMonitorOf(i, name)),
      ...(cloud ? specs.map(({ name }, i) => routeMonitorOf(i, name)) : []),
    ],
    groups: specs,
  };
}

function groupOf(index: number, all: readonly string[], mirrored: boolean): GroupSpec {
  // A mirror has two replicas, however many servers have a vote.
  const servers = mirrored ? all.slice(0, 2) : all;
  return {
    name: `failover${index + 1}`,
    servers: index % 2 === 0 ? servers : [...servers].reverse(),
    ...(mirrored ? { mirrored: true } : {}),
    startup: "auto",
    failover: "auto",
    failback: index % 3 === 2 ? "auto" : "manual",
    resources: (mirrored ? ["data", "vip", "app"] : ["vip", "app"]).map((name) => ({
      name: `${name}${index + 1}`,
      address: name === "vip",
      activateRetries: 1,
      deactivateRetries: 1,
      deactivateFinalAction: "shutdown",
      ...(index % 2 === 0 ? { hasDefaultFinalAction: true } : {}),
    })),
  };
}

/** Recovers by a restart, then by a failover, and then by a final action that differs from group to group. */
function serviceMonitorOf(index: number, group: string): MonitorSpec {
  return {
    name: `service${index + 1}`,
    timing: "active",
    retries: 1,
    recovery: {
      target: { kind: "group", group },
      maxReactivations: 1,
      maxFailovers: 1,
      finalAction: index % 2 === 0 ? "stop-group" : "reboot",
      onUnknown: index % 2 === 0 ? "recover" : "warn",
    },
  };
}

/** It never gives up: a route that is wrong after the last fault has to be found and repaired. */
function routeMonitorOf(index: number, group: string): MonitorSpec {
  return {
    name: `route${index + 1}`,
    timing: "active",
    retries: 0,
    recovery: {
      target: { kind: "resource", group, resource: `vip${index + 1}` },
      maxReactivations: 1_000_000,
      maxFailovers: 0,
      finalAction: "none",
      onUnknown: "ignore",
    },
  };
}
