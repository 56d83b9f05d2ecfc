import type { Engine } from "../cluster/engine.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import type { HistoryTrouble } from "../cluster/reasons/happening.ts";
import type { View } from "../cluster/view.ts";
import type { ClusterConfig } from "../config/config.ts";
import type { DropInState } from "../drop_ins/drop_in.ts";
import type { PluginKind } from "../plugin/contract.ts";
import type { ToldView } from "../sentences/view.ts";
import type { Took } from "./groups/resource_times.ts";
import type { StartOutput } from "./groups/start_output.ts";
import type { PathState } from "./interconnect/interconnect.ts";
import type { JournalLine } from "./journal.ts";
import type { KeyView } from "./keys/key_ring.ts";
import type { HistogramView, LateBy } from "./lateness.ts";
import type { LatestCheck } from "./monitors/monitor_runner.ts";
import type { FenceState } from "./power/fence_runner.ts";
import type { InstancesView } from "./power/instance_watch.ts";
import type { FileView, GroupChanges, PreflightState } from "./reports.ts";
import type { AgesView } from "./status_ages.ts";
import type { TieBreakerState } from "./votes/tie_breakers.ts";
import type { WitnessState } from "./votes/witness_runner.ts";

/** The agent as the status endpoint sees it. */
export interface AgentView {
  cluster: string;
  server: string;
  configDigest: string;
  startedAt: string;
  view: ToldView;
  tieBreakers: TieBreakerState[];
  /** The state of the fence, with whether the other servers could be stopped; null if there is no fence. */
  fence: FenceState | null;
  /** The latest answer of the witness; null if there is no witness. */
  witness: WitnessState | null;
  /** EC2's word on the instances of the other servers; null without `aws.watchInstances`. */
  instances?: InstancesView | null;
  /** The progress of a change of the key. */
  keys?: KeyView;
  /** The paths to the other servers. `down`: nothing has arrived for many heartbeats. */
  paths: (Omit<PathState, "heardMs" | "downMs"> & { silentMs: number | null; down: boolean })[];
  checks: Record<string, LatestCheck | null>;
  /** The troubles that this server has found, and those that it hears of. */
  troubles?: (Trouble & { server: string })[];
  /** The last output of the programs of each resource's latest activation, by the name of the resource. */
  starts?: Record<string, StartOutput>;
  /** How long each resource's latest start and stop took here, by its name. */
  took?: Record<string, Took>;
  /** The activity and the resource use of each drop-in. */
  dropIns?: DropInState[];
  modules: ModuleView[];
  /** The versions of `cluster.yaml` that the agent has and runs; null if it takes up no new ones. */
  file?: FileView | null;
  /** The findings of the latest preflights, and which server is ready to take which group. */
  preflight?: PreflightState;
  /** The actions that `--no-power` has withheld, the latest last; null without `--no-power`. */
  noPower?: { withheld: JournalLine[] } | null;
  /** The problem with the folder for state and journal; null while there is none. */
  stateFolder?: string | null;
  /** How long everything has been as it is. */
  lasting?: AgesView;
  /** How late the agent does what is due. */
  lateness?: HistogramView;
  /** The same by what has kept it, the worst first. */
  lateBy?: LateBy[];
  /** How long the writes of the state took. */
  writes?: HistogramView;
  /** The latest change of each group, as the history tells it. */
  changes?: Record<string, GroupChanges>;
  /** Why the history is not written now; null while it is. */
  history?: HistoryTrouble | null;
  reasons: JournalLine[];
}

/** Returns the paths, each with how long it has been silent. */
export function pathViews(paths: readonly PathState[]): AgentView["paths"] {
  const nowMs = performance.now();
  return paths.map(({ heardMs, downMs, ...path }) => ({
    ...path,
    down: nowMs > downMs,
    silentMs: heardMs === null ? null : Math.round(nowMs - heardMs),
  }));
}

/** Returns the troubles of this server, and those that the servers in sight have told. */
export function troubleViews(
  own: readonly Trouble[],
  { me, servers }: View,
  told: (server: string) => readonly Trouble[] | undefined,
): NonNullable<AgentView["troubles"]> {
  return servers.filter(({ status }) => status === "online").flatMap(({ name: server }) =>
    (server === me ? own : told(server) ?? []).map((trouble) => ({ ...trouble, server }))
  );
}

/** Returns the servers that are there but not understood, each with the reason. */
export function unclearServers({ servers }: View): Map<string, string> {
  return new Map(servers.flatMap(({ name, unclear }) => unclear ? [[name, unclear.message] as const] : []));
}

/** Returns the groups of which nothing is up on the viewing server. */
export function downGroups({ groups }: View): string[] {
  const off = ["offline", "online-failure"];
  return groups.filter(({ status, resources, blocked }) =>
    blocked?.settled || [status, ...resources.map(({ status }) => status)].every((one) => off.includes(one))
  ).map(({ name }) => name);
}

/** Returns the groups that need no dead man's switch here: nothing of them is up, or they go on without an agent. */
export function unguardedGroups(engine: Pick<Engine, "view" | "queries">): string[] {
  const view = engine.view();
  const down = downGroups(view);
  const { queries } = engine;
  return view.groups.map(({ name }) => name)
    .filter((name) => down.includes(name) || queries.frozen(name) || queries.adopts(name) || queries.sweeps(name));
}

// Lists what is configured for the status: names, types and the description of each type.

/** A resource, monitor, tie-breaker or witness of `cluster.yaml`, or the fence. */
export interface ModuleView {
  name: string;
  kind: PluginKind;
  type: string;
  /** The one-sentence description of the type. */
  description: string;
  /** The group to which a resource belongs. */
  group?: string;
}

/** Returns all modules of a configuration. */
export function modulesOf({ groups, monitors, quorum, witness, fence }: ClusterConfig): ModuleView[] {
  return [
    ...groups.flatMap((group) => group.resources.map((resource) => ({ ...module(resource), group: group.name }))),
    ...monitors.map(module),
    ...quorum.map(module),
    ...(witness ? [module(witness)] : []),
    ...(fence ? [module({ name: "fence", type: fence.type, plugin: fence.plugin })] : []),
  ];
}

interface Configured {
  name: string;
  type: string;
  plugin: { kind: PluginKind; description: string };
}

function module({ name, type, plugin: { kind, description } }: Configured): ModuleView {
  return { name, kind, type, description };
}
