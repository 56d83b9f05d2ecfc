/**
 * The data that the web console's overview shows, including its texts. It is much smaller than the status, and changes
 * together with the console, so it is not part of the API.
 *
 * @module
 */
import type { AgentView } from "../agent/agent.ts";
import type { Took } from "../agent/groups/resource_times.ts";
import { type MoveTarget, moveTargets } from "../problems/standbys.ts";
import type { Layout } from "./layout.ts";
import { reportOf, type StatusReport } from "./report.ts";

/** The cluster as one server sees it. */
export interface Summary extends Omit<StatusReport, "groups" | "servers" | "monitors" | "problems"> {
  groups: GroupSummary[];
  resources: ResourceSummary[];
  servers: ServerSummary[];
  monitors: MonitorSummary[];
  problems: Omit<StatusReport["problems"][number], "facts">[];
  /** The port of the API on this machine. */
  statusPort: number;
}

export type GroupSummary = StatusReport["groups"][number] & {
  /** The servers that are configured to run it. */
  candidates: string[];
  targets: MoveTarget[];
  frozen: boolean;
  /** True if enough votes have recorded the freeze, so that the agent may be stopped. */
  freezeConfirmed: boolean;
  /** True if a freeze has ended, but no reachable majority of the votes has stored that. */
  thawUnconfirmed?: true;
  /** The condition that the group is waiting for on this server; null if it is not waiting. */
  waiting: string | null;
};

/** A resource on the responding server. */
export interface ResourceSummary extends Took {
  name: string;
  group: string;
  type: string;
  status: string;
  /** The other server that runs its group; null if there is none. */
  elsewhere: string | null;
  /** The names of its monitors. */
  checks: string[];
}

export type ServerSummary = StatusReport["servers"][number] & Layout["servers"][number] & {
  /** Null if the server has not reported it yet. */
  version: string | null;
  /** The short digest of the configuration that it runs; null if it has not reported that. */
  file: string | null;
};

export type MonitorSummary = StatusReport["monitors"][number] & {
  /** How long its latest checks took, in milliseconds, the oldest first. */
  recentMs: number[];
  /** The state of a mirror disk's replicas; null for other monitors. */
  mirror: { here: Colour; there: Colour; samePercent: number; remainingKiB: number } | null;
};

/**
 * The states of a replica, named after EXPRESSCLUSTER's colours and indexed by the number that a mirror's monitor
 * reports.
 */
const COLOURS = ["gray", "red", "yellow", "green"] as const;
export type Colour = typeof COLOURS[number];

/** The length of an abbreviated digest. */
const SHORT_DIGEST_LENGTH = 8;

/** Returns the summary. `nowMs` is the wall-clock time of the view. */
export function summaryOf(status: AgentView, version: string, layout: Layout, nowMs: number): Summary {
  const report = reportOf({ ...status, version }, nowMs);
  const { view, checks, file, preflight, modules } = status;
  const mirrors = new Set(modules.filter(({ type }) => type === "mirror-disk").map(({ name }) => name));
  const types = new Map(modules.filter(({ kind }) => kind === "resource").map(({ name, type }) => [name, type]));
  const checksOf = Map.groupBy(layout.checks, ({ resource }) => resource);
  const isAwaited = (monitor: string): boolean =>
    status.troubles?.some(({ kind, name }) => kind === "awaited" && name === monitor) === true;
  return {
    ...report,
    statusPort: layout.statusPort,
    problems: report.problems.map(({ facts: _, ...problem }) => problem),
    groups: report.groups.map((group, index) => {
      const { frozen, waiting, servers } = view.groups[index]!;
      return {
        ...group,
        candidates: servers.map(({ name }) => name),
        targets: moveTargets(status, view.groups[index]!),
        frozen: frozen !== undefined,
        freezeConfirmed: frozen?.confirmed === true,
        ...view.groups[index]!.thawUnconfirmed && { thawUnconfirmed: true },
        waiting: waiting?.text ?? null,
      };
    }),
    resources: view.groups.flatMap(({ name: group, carrier: activeServer, resources }) =>
      resources.map(({ name, status: state }) => ({
        name,
        group,
        type: types.get(name) ?? "",
        status: state === "online" && checksOf.get(name)?.some(({ monitor }) => isAwaited(monitor))
          ? "online-pending"
          : state,
        elsewhere: activeServer === view.me ? null : activeServer,
        checks: checksOf.get(name)?.map(({ monitor }) => monitor) ?? [],
        ...status.took?.[name] ?? { startMs: null, stopMs: null },
      }))
    ),
    servers: report.servers.map((server) => {
      const { name } = server;
      const isMe = name === view.me;
      const digest = isMe ? status.configDigest : file?.others.find((other) => other.server === name)?.running;
      return {
        ...{ host: name, zone: null, console: null, ...layout.servers.find((one) => one.name === name) },
        ...server,
        version: isMe ? version : preflight?.peers[name]?.version ?? null,
        file: digest?.slice(0, SHORT_DIGEST_LENGTH) ?? null,
      };
    }),
    monitors: report.monitors.map((monitor) => {
      const check = checks[monitor.name];
      const { here = 0, there = 0, samePercent = 0, remainingKiB = 0 } = check?.verdict?.measurements ?? {};
      const copies = { here: COLOURS[here] ?? "gray", there: COLOURS[there] ?? "gray", samePercent, remainingKiB };
      return { ...monitor, recentMs: check?.recentMs ?? [], mirror: mirrors.has(monitor.name) ? copies : null };
    }),
  };
}
