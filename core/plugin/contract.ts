/**
 * The contract of plugins, the same for built-in types and drop-ins.
 *
 * A type name in `cluster.yaml` is the name of a module whose default export is a plugin: `plugins/aws-vip/resource.ts`
 * is the type `aws-vip`; `plugins/port443.ts` beside `cluster.yaml` is the type `port443`.
 *
 * The conformance suites check these rules:
 * - `activate` and `deactivate` are idempotent, also after a crash in the middle.
 * - Every call ends soon after its `signal` aborts. The signal aborts at the deadline, and when the lease expires.
 * - `deactivate` removes only what belongs to this server, and works without a network for everything on this machine.
 * - A check that could not determine the state reports `unknown` (or throws a {@linkcode Fault} marked `uncertain`),
 *   never `error`.
 *
 * @module
 */
import type { ExecResult } from "../os/exec_result.ts";
import type { Ec2 } from "../aws/ec2.ts";
import type { Imds } from "../aws/imds.ts";
import type { AwsWay } from "../aws/proxy_settings.ts";
import type { Ec2Inspection } from "../aws/inspection.ts";
import type { CloudAddress } from "./cloud_address.ts";
import type { StopTraits } from "../cluster/stopping/stop_plan.ts";
import type { Os } from "../os/os.ts";
import type { ListenerWatch } from "../os/service_control.ts";
import type { Finding } from "./finding.ts";
import type { MirroredData, MirrorHome } from "./mirrored.ts";
import type { DnsHelper, FilesHelper, HttpHelper, PluginMemory, PluginState } from "./helpers.ts";
import type { OptionSpecs } from "./options.ts";
import type { Permission } from "./permission.ts";
import type { Verdict } from "./verdict.ts";

/** Writes lines to the agent's log, tagged with the name of the resource or monitor. */
export interface PluginLog {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
}

/** Lists of names that all plugins of an agent share, and that persist across restarts of the agent. */
export interface RememberedLists {
  get(key: string): readonly string[];
  set(key: string, list: readonly string[]): void;
}

/** Another server of a group. */
export interface GroupPeer {
  name: string;
  /** The host of its first interconnect address. */
  host: string;
  /** True if the group is online there. */
  isActive: boolean;
  /** True if the group was last online there, or if this agent has not seen it online anywhere. */
  wasActive: boolean;
  /** True if it can be expected to take the group after a failed start here. */
  isCandidate: boolean;
  /** True if it is intact, but takes no group by itself: it is drained, or the group has `failover: manual`. */
  isHeldBack: boolean;
  /** True if it is drained, whether or not it is online. */
  isDrained: boolean;
  /** True if its own start of the group has just failed. */
  hasFailed: boolean;
}

/** The cluster as this server sees it, for one group. */
export interface ClusterFacts {
  /** The host of this server's first interconnect address. */
  host: string;
  stateDir: string;
  peers: readonly GroupPeer[];
}

/** The context object that Baton passes to the functions of a plugin. */
export interface PluginContext<Options = Record<string, unknown>> {
  /** The plugin's options on this server: validated, with per-server overrides and defaults applied. */
  readonly options: Options;
  /** The name of the resource, monitor or tie-breaker in `cluster.yaml`. */
  readonly name: string;
  /** The name of this server. */
  readonly server: string;
  /** The group that the resource, or the monitored resource, belongs to. */
  readonly group?: string;
  /** The servers of `group`, in order of preference. Absent if there is no group. */
  readonly servers?: readonly string[];
  /** Aborts when the call times out, when the group's lease is lost, or when the agent stops. */
  readonly signal: AbortSignal;
  readonly log: PluginLog;
  /** Access to the operating system: IP addresses, ping, services and processes. */
  readonly os: Os;
  /** Returns the EC2 client, which is created (and the SDK loaded) on first use. */
  ec2(): Promise<Ec2>;
  /** The instance metadata service of this server. */
  readonly imds: Imds;
  /** Connection settings for AWS, for built-in types with their own client. If absent, the environment applies. */
  readonly way?: AwsWay;
  /**
   * Returns the milliseconds until the group's lease expires. Check it before making a change other than through `ec2`.
   * Absent if no lease applies to the call.
   */
  readonly leaseRemainingMs?: () => number;
  /** TCP connections that respect the call's deadline. */
  readonly tcp: {
    /** Opens a connection and closes it. Returns the connect time in milliseconds, or throws a {@linkcode Fault}. */
    connect(host: string, port: number, options: { signal: AbortSignal }): Promise<number>;
  };
  readonly http: HttpHelper;
  readonly dns: DnsHelper;
  readonly files: FilesHelper;
  readonly state: PluginState;
  readonly memory: PluginMemory;
  /** Persistent lists that all plugins of the agent share. Only for built-in types. */
  readonly remembered?: RememberedLists;
  /** Returns the present facts about the group's servers. Only for built-in resources, in a running agent. */
  readonly cluster?: () => ClusterFacts;
  /** Only for built-in types that define {@linkcode ResourcePlugin.leadsHere}, in a running agent. */
  readonly cloudAddress?: CloudAddress;
  /** The drop-in's own directory, the only one that it may write to. Absent for built-in types. */
  readonly folder?: string;
  /**
   * The cluster settings that a mirror needs in addition to its options. Present only for resources that define
   * {@linkcode ResourcePlugin.mirrored}.
   */
  readonly mirror?: MirrorHome;
  /**
   * The resource's stop settings from `cluster.yaml`: the timeout in milliseconds, and whether processes may keep
   * running after the stop command. Only for built-in resources.
   */
  readonly deactivation?: { timeoutMs: number; keepsLeftovers: boolean };
  /** Environment variables for every program that is started during this call. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Receives the exit status and last output of each program that another process, such as a drop-in's process, ran for
   * this call.
   */
  readonly ran?: (program: string, result: Pick<ExecResult, "status" | "lastLines">) => void;
  /**
   * Runs a program without a shell, and captures a limited amount of its output. The program and its child processes
   * are killed when the signal aborts.
   */
  exec(
    command: readonly [string, ...string[]],
    options?: { env?: Record<string, string>; stdin?: string; signal?: AbortSignal },
  ): Promise<ExecResult>;
}

/** The context of `preflight`. It allows no changes in AWS. */
export interface PreflightContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  /** The plugin's options on every server, including this one, by server name. */
  readonly everywhere: ReadonlyMap<string, Options>;
  /**
   * The resources of the group that start before this resource, with their options on this server. Absent if the plugin
   * is not a resource.
   */
  readonly below?: readonly { type: string; options: Readonly<Record<string, unknown>> }[];
  /** Like `below`, for the resources that start after this resource. Only for built-in resources. */
  readonly above?: PreflightContext["below"];
  /**
   * True if an operator is waiting for the result. The preflight may then take longer, and may have side effects if
   * there is no other way to verify something.
   */
  readonly thorough: boolean;
  /** Returns an EC2 client for preflight queries and dry runs. */
  inspect(): Promise<Ec2Inspection>;
  /**
   * Runs the dry run `test` if it is due, and otherwise returns its last result, or undefined if there is none. Absent
   * if dry runs are always due. Only for built-in resources.
   */
  paceDryRun?(key: string, test: () => Promise<Finding>): Promise<Finding | undefined>;
}

/** Optional functions that any plugin can define to detect problems before a failover runs into them. */
export interface Preflight<Options = Record<string, unknown>> {
  /**
   * Checks, without acting, that this server meets the plugin's prerequisites: IDs, permissions, network routes and
   * programs. If not defined, Baton runs a monitor's `check`, a tie-breaker's `probe` or a fence's `ready` once.
   */
  preflight?(context: PreflightContext<Options>): Promise<Finding[]>;
  /** Returns the AWS permissions that the type needs, given the options of one server. */
  permissions?(options: Options): readonly Permission[];
}

/** Why a resource is being started. Scripts receive the value in the environment variable `BATON_EVENT`. */
export type ActivationReason = "start" | "failover" | "move" | "recover";
/**
 * Why a resource is being stopped. `emergency-stop` is self-fencing: the lease is lost, so the stop must be quick.
 * `sweep` is startup cleanup: a new agent stops whatever a previous agent may have left running.
 */
export type DeactivationReason = "stop" | "move" | "failover" | "recover" | "emergency-stop" | "sweep";

/** The context of `activate`. */
export interface ActivateContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly reason: ActivationReason;
  /** A number that increases each time a server acquires the group. */
  readonly epoch: number;
  /** In a failover, the previous active server, which was lost. Absent if that server released the group gracefully. */
  readonly lostServer?: string;
  /**
   * The servers whose writes an operator has chosen to discard, so that this server's replica can be used. Absent if
   * there are none.
   */
  readonly discards?: readonly string[];
  /** Only for built-in address types. True if the address has stayed with this server during a restart. */
  readonly isKept?: true;
  /** Only for built-in address types. Resolves with whether a recent `preactivate` has done its work. */
  readonly preactivated?: Promise<boolean>;
  /** Only for built-in types. Runs work that the start does not wait for. A stop aborts it, and its failure is ignored. */
  readonly afterwards?: (work: (signal: AbortSignal) => Promise<void>) => void;
  /** Only for built-in types with the trait `readyOnCheck`. */
  readonly listening?: ListenerWatch;
}

/** The context of `deactivate`. */
export interface DeactivateContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly reason: DeactivationReason;
  /** Only for built-in address types. True if client connections won't survive this stop and should be closed. */
  readonly disconnects?: boolean;
  /** Only for built-in address types. True if the address stays with this server, which is about to start it again. */
  readonly isKept?: true;
  /** Only for built-in types, and only if the service was found hung: the time after which it may be killed. */
  readonly killAfterMs?: number;
  /** Only for built-in types. Records the states of processes that the plugin is about to kill, for `baton why`. */
  readonly recordKill?: (pids: readonly number[]) => Promise<void>;
}

/**
 * The commands that the dead man's switch (a helper process) runs to stop a resource if the agent dies or hangs. Each
 * command is a program with its arguments; they run in sequence, without a shell. They must be quick, work without the
 * agent, and succeed when there is nothing to stop.
 */
export type GuardCommands = readonly (readonly [string, ...string[]])[];

/** How a resource of a built-in type stops. */
export interface ResourceTraits extends StopTraits {
  /** The thing that the resource occupies on its server: an IP address, a service, a mount point or an attached volume. */
  occupies?: { kind: "address" | "service" | "mount" | "volume"; name: string };
  /** True if the resource's automatic monitor runs the resource's own program to check its status. */
  monitorsItself?: true;
  /** True if the service manager may start the resource's service on a standby. */
  startsOnStandby?: true;
  /** True if the service's own clean-up commands must not run once another server may be active. */
  skipsLateCleanup?: true;
  /** True if the next resources may start as soon as the resource's check passes, before its start has ended. */
  readyOnCheck?: true;
}

/** The commands that stop a resource of a built-in type without the agent. */
export interface StopCommands {
  stop?: GuardCommands;
  /** Forcibly stops the resource if `stop` has failed, or if there is no time to run `stop`. */
  kill?: GuardCommands;
  /**
   * Succeeds only if the resource is completely stopped. With these commands, the dead man's switch does not need to
   * track the resource's processes.
   */
  probe?: GuardCommands;
}

/** The defaults of a monitor type, used where `cluster.yaml` sets no value. Times are in milliseconds. */
export interface MonitorDefaults {
  intervalMs?: number;
  timeoutMs?: number;
  /** The number of consecutive failed checks that are tolerated before the monitor reports an error. */
  retries?: number;
  startDelayMs?: number;
  /** `always`: the monitor runs on every server at all times. `active`: only where its recovery target is active. */
  timing?: "always" | "active";
}

/** A monitor that Baton adds automatically for a resource, such as the monitor of an `aws-vip` resource. */
export interface CompanionMonitor {
  /**
   * The monitor type. The monitor is named after its resource, with a `w` before any trailing digits: `awsvip1` ->
   * `awsvipw1`.
   */
  type: string;
  options: Record<string, unknown>;
  /** If true, the monitor runs on all servers of the group. By default, it runs only where its target is active. */
  everywhere?: true;
  /** The number of local restarts before a failover, unless `cluster.yaml` sets one. Default: 3. */
  reactivations?: number;
  /**
   * If false, the monitor has no grace period after a start: its first failure counts, and the group is reported as
   * online without waiting for it. Use this for a monitor that only checks whether something is running. By default,
   * the monitor has a grace period.
   */
  grace?: false;
  /**
   * Lets monitors defined in `cluster.yaml` take precedence. The automatic monitor is omitted if `cluster.yaml` has a
   * monitor of the same type with the same values for the listed options, unless the resource has a `monitor` key. If
   * its name is already taken, it gets another name.
   */
  yieldsBy?: readonly string[];
}

/**
 * Asynchronous versions of the functions that Baton calls while it loads the configuration. Baton provides them for
 * plugins that run in another process; do not define them in a drop-in.
 */
export interface RemoteQuestions<Options = Record<string, unknown>> {
  validate?(options: Options): Promise<string[]>;
  companion?(options: Options, name: string): Promise<CompanionMonitor>;
}

/** Something that a resource uses exclusively, so that no other resource may use it. */
export interface Claim {
  /**
   * The kind of thing claimed, in a word or two. Claims of the same kind are compared across all resource types. If
   * possible, use a kind that the built-in types use: IP address, secondary private IP, Elastic IP, DNS record,
   * service, mount point, block device, TCP port.
   */
  what: string;
  /** The options whose values together identify the thing. If the first option is not set, nothing is claimed. */
  options: readonly string[];
  /** The scope in which the thing is unique: the whole cluster, or each server. */
  within: "cluster" | "server";
}

/** A resource type, such as an IP address, a service or a script. A resource is active on one server at a time. */
export interface ResourcePlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "resource";
  /** The version of the plugin API. Default: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  /** One sentence for `baton help`. */
  description: string;
  options: OptionSpecs;
  /**
   * True if clients reach the group through this resource. When the lease expires, such resources are deactivated
   * first.
   */
  address?: boolean;
  /**
   * Only for built-in types. True if the resource exists only in the cloud, so that after its deactivation clients
   * still reach this server until the cloud configuration changes. Otherwise clients may lose the server immediately.
   */
  cloudOnly?: boolean;
  /**
   * The things that the resource uses exclusively. `baton check` rejects a configuration in which two resources claim the same
   * thing. Default: no claims.
   */
  claims?: readonly Claim[];
  /** The default timeouts (in milliseconds) and retries, used where `cluster.yaml` sets no value. */
  defaults?: {
    activateTimeoutMs?: number;
    deactivateTimeoutMs?: number;
    activateRetries?: number;
    killAfterMs?: number;
  };
  /**
   * Validates what the option declarations can't express, and returns one sentence for each problem. Must work without
   * a network.
   */
  validate?(options: Options): string[];
  /**
   * Called once when the agent starts. Do slow initialization here, so that a failover does not have to wait for it.
   */
  prepare?(context: PluginContext<Options>): Promise<void>;
  /**
   * Only for built-in address types. Does the part of `activate` that clients can't see, while the resources ahead of
   * the address start. Must leave nothing that a stop would have to undo. Returns whether it has done that part.
   */
  preactivate?(context: PluginContext<Options>): Promise<boolean>;
  /** Starts the resource on this server. Must be idempotent, even if a crash interrupted an earlier call. */
  activate(context: ActivateContext<Options>): Promise<void>;
  /** Stops the resource on this server. Must be idempotent, and must succeed if the resource is not running. */
  deactivate(context: DeactivateContext<Options>): Promise<void>;
  /**
   * Checks whether the resource is active on this server, without changing anything. A starting agent calls this for a
   * frozen group. If not defined, Baton runs the monitors whose recovery target is the resource.
   */
  check?(context: PluginContext<Options>): Promise<Verdict>;
  /** Returns the commands that stop the resource if the agent dies or hangs. Called right before `activate`. */
  guard?(context: PluginContext<Options>): Promise<GuardCommands>;
  /**
   * Returns the commands that forcibly stop the resource if `deactivate` or the `guard` commands have failed. Programs
   * that the agent has started for the group are killed in any case.
   */
  kill?(context: PluginContext<Options>): Promise<GuardCommands>;
  /** @deprecated Never available to drop-ins; built-in types use `stopPlan`. */
  isDown?(context: PluginContext<Options>): Promise<GuardCommands>;
  /**
   * Only for built-in types. Describes how the resource stops. `below` lists the resources of the group that start
   * before it.
   */
  stopTraits?(options: Options, below: readonly ResourceTraits[]): ResourceTraits;
  /** Only for built-in types. Replaces `guard` and `kill`. */
  stopPlan?(context: PluginContext<Options>): Promise<StopCommands>;
  /**
   * Only for built-in types. Called repeatedly while the group is paused. Returns the reason why the resource would
   * delay a failover, if there is one. Returning a reason or throwing an error ends the pause.
   */
  obstruction?(context: PluginContext<Options>): Promise<string | undefined>;
  /**
   * Only for built-in types. Called every few seconds on a standby, so it must be cheap. Returns why the resource could
   * not serve clients there, if that is certain.
   */
  standbyFault?(context: PluginContext<Options>): Promise<string | undefined>;
  /**
   * Only for built-in types. Repairs the resource in the cloud, without stopping it, when its automatic monitor reports
   * an error with one of these symptoms. Must not change anything on this server.
   */
  repair?: { symptoms: readonly string[]; run(context: PluginContext<Options>): Promise<unknown> };
  /**
   * Only for built-in addresses that an AWS call moves. Reads whether the address leads to this server. Such a type must
   * also define `repair`, and move the address with `plugins/lib/cloud_address.ts`.
   */
  leadsHere?(context: PluginContext<Options>): Promise<boolean>;
  /**
   * Only for built-in types. Tests, with a dry run or else a read, whether AWS would let the resource start here. Throws
   * a {@linkcode Fault} if not.
   */
  probeCloud?(context: PreflightContext<Options>): Promise<unknown>;
  /** Only for built-in types. A configuration warning that is printed for every resource of this type. */
  caveat?: string;
  /** Returns the monitor that Baton adds automatically for the resource called `name`. */
  companion?(options: Options, name: string): CompanionMonitor;
  /** Only for built-in types that keep a replica of their data on each server. */
  mirrored?: MirroredData<PluginContext<Options>>;
}

/**
 * The thing that the checks of a monitor type observe.
 *
 * - `service`: the application, in any way.
 * - `port`, `database`: the application, over a connection to the option `url`, or to `host` and `port`.
 * - `service-manager`: the state that systemd or Windows reports for the service.
 * - `storage`: a file system that the application needs.
 * - `network`: other hosts.
 * - `infrastructure`: the state of an address, a route, a volume or the cloud.
 */
export type MonitorSubject =
  | "service"
  | "port"
  | "database"
  | "service-manager"
  | "storage"
  | "network"
  | "infrastructure";

/** A monitor type: a periodic health check. */
export interface MonitorPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "monitor";
  /** The version of the plugin API. Default: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  defaults?: MonitorDefaults;
  /**
   * Default: `service`. A failed check of `network` or `infrastructure` does not mark the group as not serving. A failed
   * check of those or of `storage` does not wait for an administrator's restart of the service.
   */
  observes?: MonitorSubject;
  validate?(options: Options): string[];
  /** Runs one check. Return `error` only for an observed failure, and `unknown` if the state can't be determined. */
  check(context: PluginContext<Options>): Promise<Verdict>;
  /**
   * A quick local check that must not use the network. Runs every 5 s between regular checks if their interval is
   * longer. Only an `error` result has an effect; it counts like an `error` from `check`.
   */
  look?(context: PluginContext<Options>): Promise<Verdict>;
  /** Only for built-in types. Yields when the operating system reports a failure that the next check would find. */
  events?(context: PluginContext<Options>): AsyncIterable<void>;
}

/** A tie-breaker: a probe target that gives an additional quorum vote to any server that can reach it. */
export interface TieBreakerPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "quorum";
  /** The version of the plugin API. Default: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /** Both sides of a network partition can get a `weak` vote, so it makes split brain unlikely, but not impossible. */
  vote: "weak";
  /** The default probe interval and timeout, in milliseconds. */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  /**
   * Probes the tie-breaker. Only `normal` counts as a vote; `warning` does not. This server may be isolated, so return
   * `normal` only if the tie-breaker definitely responded.
   */
  probe(context: PluginContext<Options>): Promise<Verdict>;
}

/** A record stored in a witness. */
export interface WitnessRecordText {
  /** An opaque version identifier. Every write must change it, even a write of the same text. */
  version: string;
  text: string;
}

/**
 * A witness: a store with compare-and-swap that provides an additional quorum vote, which only one side of a network
 * partition can get. The witness only stores records and makes no decisions. It must never lose a write, and must never
 * let two writers replace the same version. There is one record for each group, smaller than 1 KiB. Throw a
 * {@linkcode Fault} if the outcome of a read or write is unknown.
 */
export interface WitnessPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "quorum";
  /** The version of the plugin API. Default: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /** `sound` means a strong vote: at most one side of a network partition has it at any time. */
  vote: "sound";
  /** Default times in milliseconds. `timeoutMs` applies to one read or write. */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  /** Called once when the agent starts. Do slow initialization here. */
  prepare?(context: PluginContext<Options>): Promise<void>;
  /** Returns the latest version of a record (never a stale one), or null if the record does not exist. */
  read(context: PluginContext<Options>, key: string): Promise<WitnessRecordText | null>;
  /**
   * Writes the record only if it still has the version `expected`; null means that the record must not exist yet.
   * Returns the new version, or "conflict" if the condition does not hold.
   */
  write(
    context: PluginContext<Options>,
    key: string,
    expected: string | null,
    text: string,
  ): Promise<{ version: string } | "conflict">;
}

/** A source of an additional quorum vote: a tie-breaker or a witness. */
export type QuorumPlugin<Options = Record<string, unknown>> = TieBreakerPlugin<Options> | WitnessPlugin<Options>;

/** The context of a fence: `target` is the server to power off, and `targetOptions` are the options of that server. */
export interface FenceContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly target: string;
  readonly targetOptions: Options;
}

/** A fence type: powers off another server, so that its groups can safely start elsewhere. */
export interface FencePlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "fence";
  /** The version of the plugin API. Default: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /**
   * Default times in milliseconds. `timeoutMs` applies to one fencing attempt including its confirmation; `intervalMs`
   * is the time between two calls of `ready`.
   */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  prepare?(context: PluginContext<Options>): Promise<void>;
  /** Checks whether `stop` would work now, without stopping anything. */
  ready(context: FenceContext<Options>): Promise<Verdict>;
  /**
   * Powers off the target server. Resolves only when nothing is running there any more, and returns the evidence
   * ("i-0123 is stopped"); an accepted stop request is not enough. Otherwise throws a {@linkcode Fault}. A server that
   * is itself being stopped must not fence other servers.
   */
  stop(context: FenceContext<Options>): Promise<string>;
}

// deno-lint-ignore no-explicit-any -- a registry holds plugins of every option type; each is only called with its own.
export type Plugin = ResourcePlugin<any> | MonitorPlugin<any> | QuorumPlugin<any> | FencePlugin<any>;

/** The kinds of plugins. */
export type PluginKind = Plugin["kind"];
