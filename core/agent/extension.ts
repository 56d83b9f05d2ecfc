/**
 * The parts that an agent is handed, and the one way in which a feature takes part in it. The agent knows no feature: it
 * gets a list of extensions, and calls each at the moments below.
 *
 * @module
 */
import type { Trouble } from "../cluster/protocol/trouble.ts";
import type { Engine } from "../cluster/engine.ts";
import type { Event, OperatorRequest } from "../cluster/events.ts";
import type { FileNews, Heartbeat } from "../cluster/protocol/message.ts";
import type { Why } from "../cluster/reasons/why.ts";
import type { ClusterConfig, ServerConfig } from "../config/config.ts";
import type { ConfigSource } from "../config/load.ts";
import type { DropIns } from "../drop_ins/drop_ins.ts";
import type { Os } from "../os/os.ts";
import type { PluginLog } from "../plugin/contract.ts";
import type { Arbiters } from "./arbiters.ts";
import type { Background } from "./background.ts";
import type { Ask, Handler } from "./channel/question.ts";
import type { Clock } from "./clock.ts";
import type { Contexts } from "./contexts.ts";
import type { StepRecorder } from "./driver.ts";
import type { Groups } from "./groups/groups.ts";
import type { Calm } from "./inbox.ts";
import type { Interconnect } from "./interconnect/interconnect.ts";
import type { Isolation } from "./interconnect/isolation.ts";
import type { Journal, JournalListener } from "./journal.ts";
import type { KeyRing } from "./keys/key_ring.ts";
import type { Monitors } from "./monitors/monitors.ts";
import type { Readiness } from "./readiness/readiness.ts";
import type { AgentView } from "./view.ts";
import type { ClusterMark } from "./votes/cluster_mark.ts";

/** The requests that features answer for the endpoint. Each declares its own with `declare module`. */
// deno-lint-ignore no-empty-interface
export interface AgentApi {}

/** The parts of the agent that an extension may use. */
export interface ExtensionHost {
  /** `parts.config` is always the file that runs. */
  parts: AgentParts;
  engine: Engine;
  journal: Journal;
  clock: Clock;
  marks: ClusterMark;
  contexts: Contexts;
  groups: Groups;
  monitors: Monitors;
  arbiters: Arbiters;
  readiness: Readiness;
  isolation: Isolation;
  background: Background;
  /** Aborts when the agent stops. */
  signal: AbortSignal;
  /** Returns the interconnect, which is open from {@linkcode Extension.start} on. */
  interconnect(): Interconnect | null;
  ask: Ask;
  handle(event: Event): void;
  /** Hands an operator's request to the engine. Returns why it is refused. */
  request(request: OperatorRequest): Why | undefined;
  view(): AgentView;
  /** For work that no failover needs. */
  calm: Calm;
  /** Returns what only this server knows about its running groups. */
  troubles(): Trouble[];
  /** Makes `config` the file that runs. */
  reconfigure(config: ClusterConfig): void;
  /** Leaves gracefully. Then the agent starts again with the committed configuration, or stays down for good. */
  leave(by: string, then: "again" | "retired"): void;
}

/** The part of a feature in one agent. Nothing here may hold up a step. */
export interface Extension {
  api?: Partial<AgentApi>;
  /** Answer the questions of other servers. */
  handlers?: readonly Handler[];
  /** Is told of each step, and of each change that a resource makes. */
  recorder?: StepRecorder & Pick<Contexts, "changing">;
  /** The interconnect is open, and the engine is about to make its first step. */
  start?(): void;
  /** The engine has made a step. There is at least one in each interval, so this can save a timer. */
  stepped?(): void;
  /** Returns its fields of the status. */
  view?(): Partial<AgentView>;
  /** Returns what the heartbeats say about the file. */
  news?(): FileNews;
  receive?(heartbeat: Heartbeat): void;
  /** The agent runs another file now. */
  reconfigured?(): void;
  /** A final action is about to end the agent. This is abandoned when its time is over (`ending.ts`). */
  farewell?(): Promise<void>;
  /** The engine has made its last step. Other servers can still be asked. */
  close?(): Promise<void>;
  /** Nothing more happens. Writes what is left, if the disk takes it at once. */
  flush?(): Promise<void>;
  /** Lets go of everything. Only a graceful exit has time for a short wait. */
  end?(inOrder: boolean): Promise<void> | void;
}

/** Makes the extension for one agent, before its interconnect opens. */
export type Extend = (host: ExtensionHost) => Extension | Promise<Extension>;

/**
 * Checks a configuration; throws a `ConfigError`. With `to run`, the drop-ins live as long as the agent does; otherwise
 * they can't be called.
 */
export type LoadConfig = (source: ConfigSource, what?: "to run") => Promise<ClusterConfig>;

/** The parts of an agent. */
export interface AgentParts {
  config: ClusterConfig;
  /** The name of this server. */
  server: string;
  /** The version of Baton, which the other servers are told. */
  version?: string;
  keys: KeyRing;
  os: Os;
  /** The agent only reports what would end a machine, this one or another. */
  noPower?: boolean;
  /** Gets every line of the journal as it is written. */
  onJournal: JournalListener;
  log: (name: string) => PluginLog;
  /** The processes of the drop-ins, which end with the agent. Absent if the configuration was read without them. */
  dropIns?: Pick<DropIns, "report" | "watch" | "renew" | "states" | "close">;
  /** Checks a `cluster.yaml` as this program does at its start. If absent, the agent takes up no new file. */
  load?: LoadConfig;
  /** The parts of the features. */
  extensions?: readonly Extend[];
  /** The status endpoint, once it is open. */
  url?: string;
  /** The servers of a configuration that is not committed yet. Their addresses serve only to reach each other. */
  proposedServers?: readonly ServerConfig[];
  /** The digest of an earlier configuration from which `config` differs only in local settings. */
  succeeds?: string;
}
