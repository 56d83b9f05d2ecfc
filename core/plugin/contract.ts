/**
 * The contract of plugins, the same for built-in types and drop-ins.
 *
 * A type name in `cluster.yaml` is the name of a module whose default export is a plugin:
 * `plugins/aws-vip/resource.ts` is the type `aws-vip`; `plugins/port443.ts` beside `cluster.yaml` is the type
 * `port443`.
 *
 * The conformance suites check these rules:
 * - `activate` and `deactivate` are idempotent, also after a crash in the middle.
 * - Every call ends soon after its `signal` aborts. The signal carries the deadline and the end of the lease.
 * - `deactivate` removes only what belongs to this server, and works without a network for everything on this machine.
 * - A check that could not find out reports `unknown` (or throws a {@linkcode Fault} marked `uncertain`), never
 *   `error`.
 *
 * @module
 */
import type { ExecResult } from "../os/exec_result.ts";
import type { Ec2 } from "../aws/ec2.ts";
import type { Imds } from "../aws/imds.ts";
import type { AwsWay } from "../aws/proxy_settings.ts";
import type { Ec2Inspection } from "../aws/inspection.ts";
import type { StopTraits } from "../cluster/stopping/stop_plan.ts";
import type { Os } from "../os/os.ts";
import type { Finding } from "./finding.ts";
import type { MirroredData, MirrorHome } from "./mirrored.ts";
import type { DnsHelper, FilesHelper, HttpHelper, PluginMemory, PluginState } from "./helpers.ts";
import type { OptionSpecs } from "./options.ts";
import type { Permission } from "./permission.ts";
import type { Verdict } from "./verdict.ts";

/** Writes lines to the agent's log, marked with the name of the resource or monitor. */
export interface PluginLog {
  debug(message: string): void;
  info(message: string): void;
  warn(message: string): void;
}

/** Lists of names that all plugins of an agent share, and that outlive it. */
export interface RememberedLists {
  get(key: string): readonly string[];
  set(key: string, list: readonly string[]): void;
}

/** The context of every call of a plugin. */
export interface PluginContext<Options = Record<string, unknown>> {
  /** The options of this server: the common values overlaid with the server's own, validated, with defaults. */
  readonly options: Options;
  /** The name of the resource, monitor or tie-breaker in `cluster.yaml`. */
  readonly name: string;
  /** The name of this server. */
  readonly server: string;
  /** The group of a resource, or of the resource that a monitor checks. */
  readonly group?: string;
  /** The servers of that group, the preferred one first. Absent without a group. */
  readonly servers?: readonly string[];
  /** Aborts at the deadline of the call, when the lease is lost, and when the agent stops. */
  readonly signal: AbortSignal;
  readonly log: PluginLog;
  /** The operating system: addresses, ping, services, processes. */
  readonly os: Os;
  /** Returns the EC2 client, which is created (and the SDK loaded) on first use. */
  ec2(): Promise<Ec2>;
  /** The instance metadata service of this server. */
  readonly imds: Imds;
  /** The route to AWS, for built-in types with a client of their own. Absent: as the environment says. */
  readonly way?: AwsWay;
  /**
   * Returns the milliseconds until the group's lease ends, for changes that are not made through `ec2`. Absent when
   * there is no lease to respect.
   */
  readonly leaseRemainingMs?: () => number;
  /** TCP with a deadline. */
  readonly tcp: {
    /** Opens a connection and closes it. Returns the milliseconds that it took, or throws a {@linkcode Fault}. */
    connect(host: string, port: number, options: { signal: AbortSignal }): Promise<number>;
  };
  readonly http: HttpHelper;
  readonly dns: DnsHelper;
  readonly files: FilesHelper;
  readonly state: PluginState;
  readonly memory: PluginMemory;
  /** Only built-in types have it. */
  readonly remembered?: RememberedLists;
  /** The folder of a drop-in, the only one that it may write to. Built-in types have none. */
  readonly folder?: string;
  /**
   * The values that a mirror needs besides its options. Only resources with {@linkcode ResourcePlugin.mirrored} have
   * it.
   */
  readonly mirror?: MirrorHome;
  /**
   * How the file wants the resource stopped: its time limit in milliseconds, and whether processes that outlive the stop
   * may stay. Only built-in resources have it.
   */
  readonly deactivation?: { timeoutMs: number; keepsLeftovers: boolean };
  /** Variables for every program that is started for this call. */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Is called with the last output of each program that ran for this call in another process, as those of drop-ins do.
   */
  readonly ran?: (program: string, result: Pick<ExecResult, "status" | "lastLines">) => void;
  /** Runs a program without a shell. Its output is bounded. It is killed with its children when the signal aborts. */
  exec(
    command: readonly [string, ...string[]],
    options?: { env?: Record<string, string>; stdin?: string; signal?: AbortSignal },
  ): Promise<ExecResult>;
}

/** The context of `preflight`. It allows no changes in AWS. */
export interface PreflightContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  /** The options of every server, including this one. */
  readonly everywhere: ReadonlyMap<string, Options>;
  /**
   * The resources that are activated before this one in its group, with this server's options. Absent when the plugin
   * is not a resource.
   */
  readonly below?: readonly { type: string; options: Readonly<Record<string, unknown>> }[];
  /** The resources that are activated after it, in the same way. Only built-in resources have it. */
  readonly above?: PreflightContext["below"];
  /**
   * True when an operator waits for the result: the preflight may take longer, and may leave a trace where there is no
   * other way to find out.
   */
  readonly thorough: boolean;
  inspect(): Promise<Ec2Inspection>;
}

/** Members that every kind of plugin may have to find problems before a failover does. */
export interface Preflight<Options = Record<string, unknown>> {
  /**
   * Checks whether this server could do what the type does, without doing it: ids, permissions, network routes,
   * programs. By default, a monitor is checked once, a tie-breaker is probed once, and a fence is asked whether it is
   * ready.
   */
  preflight?(context: PreflightContext<Options>): Promise<Finding[]>;
  /** Returns the AWS permissions that the type needs with the options of one server. */
  permissions?(options: Options): readonly Permission[];
}

/** Why a resource is activated; scripts get it as an environment variable. */
export type ActivationReason = "start" | "failover" | "move" | "recover";
/**
 * Why a resource is deactivated. `emergency-stop`: the lease is lost, so it has to be quick. `sweep`: the agent has
 * just started and removes what an earlier one may have left.
 */
export type DeactivationReason = "stop" | "move" | "failover" | "recover" | "emergency-stop" | "sweep";

/** The context of `activate`. */
export interface ActivateContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly reason: ActivationReason;
  /** Larger than the epochs of all earlier activations of this group. */
  readonly epoch: number;
  /**
   * In a failover, the server that was lost while it carried the group. Absent when that server released the group in
   * order.
   */
  readonly lostServer?: string;
  /** The servers whose writes an operator has given up, so that the data here can be used. Absent: none. */
  readonly discards?: readonly string[];
}

/** The context of `deactivate`. */
export interface DeactivateContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly reason: DeactivationReason;
  /** Only for built-in addresses. True: the clients' connections won't survive this stop, and should be closed. */
  readonly disconnects?: boolean;
}

/**
 * The commands with which the dead man's switch stops a resource when the agent dies. They run in order and without a
 * shell; each is a program with its arguments. They must be quick, work without the agent, and succeed when there is
 * nothing to stop.
 */
export type GuardCommands = readonly (readonly [string, ...string[]])[];

/** How a resource of a built-in type stops. */
export interface ResourceTraits extends StopTraits {
  /** The thing that it occupies on its server: an IP address, a service, a mount point or an attached volume. */
  occupies?: { kind: "address" | "service" | "mount" | "volume"; name: string };
  /** Its companion monitor asks the resource's own program whether it runs. */
  monitorsItself?: true;
}

/** The commands that stop a resource of a built-in type without the agent. */
export interface StopCommands {
  stop?: GuardCommands;
  /** Uses force after `stop` has failed, or where there is no time for it. */
  kill?: GuardCommands;
  /** Succeeds only if nothing of the resource runs. The dead man's switch then needs to see none of its processes. */
  probe?: GuardCommands;
}

/** Timing and recovery of a monitor when `cluster.yaml` does not set them. Times in milliseconds. */
export interface MonitorDefaults {
  intervalMs?: number;
  timeoutMs?: number;
  /** Failed checks in a row that are tolerated before the monitor reports an error. */
  retries?: number;
  startDelayMs?: number;
  /** `always`: on every server at all times. `active`: only where the target is active. */
  timing?: "always" | "active";
}

/** A monitor that is added automatically for a resource, as the AWS virtual ip monitor is. */
export interface CompanionMonitor {
  /**
   * The type of the monitor. Its name is the resource's with a `w` before the final digits: `awsvip1` -> `awsvipw1`.
   */
  type: string;
  options: Record<string, unknown>;
  /** True: it runs on all servers of the group. Absent: only where its target is active. */
  everywhere?: true;
  /** Reactivations before a failover, unless the file says how many. Absent: 3. */
  reactivations?: number;
  /**
   * False: it has no grace after a start. Its first failure counts, and the group does not wait for it to be called
   * online. For a monitor that only sees whether something runs. Absent: it has a grace, as every other monitor.
   */
  grace?: false;
  /**
   * Makes it give way to the file. Unless the resource has a section `monitor`, it is left out where the file has a
   * monitor of its type with the same values of these options. If its name is in use, it takes another one.
   */
  yieldsBy?: readonly string[];
}

/**
 * Questions that are asked while the file is read, for plugins whose code runs in another process. Only proxies have
 * them.
 */
export interface RemoteQuestions<Options = Record<string, unknown>> {
  validate?(options: Options): Promise<string[]>;
  companion?(options: Options, name: string): Promise<CompanionMonitor>;
}

/** A unique thing that a resource takes for itself, so that no other resource may take it. */
export interface Claim {
  /**
   * The kind of thing, in a word or two. Resources of all types with the same word are compared. If possible, use a
   * word of the built-in types: IP address, secondary private IP, Elastic IP, DNS record, service, mount point, block
   * device, TCP port.
   */
  what: string;
  /** The options whose values together name the thing. If the first one is not given, nothing is claimed. */
  options: readonly string[];
  /** The scope in which the thing is unique: the whole cluster, or each server. */
  within: "cluster" | "server";
}

/** A type of resource, which exactly one server has active at a time: an address, a service, a script. */
export interface ResourcePlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "resource";
  /** The version of the contract. Absent: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  /** One sentence for `baton help`. */
  description: string;
  options: OptionSpecs;
  /**
   * True when clients reach the group through this resource. When a lease ends, such resources are deactivated first.
   */
  address?: boolean;
  /**
   * Only for built-in types. True when the resource exists only in a cloud: while it is deactivated, clients reach this
   * server through it until a change there takes it away. Otherwise they may lose it at once.
   */
  cloudOnly?: boolean;
  /**
   * The unique things that the resource takes; `check` rejects a file in which two resources take the same. Absent:
   * none.
   */
  claims?: readonly Claim[];
  /** Deadlines in milliseconds and retries when `cluster.yaml` does not set them. */
  defaults?: { activateTimeoutMs?: number; deactivateTimeoutMs?: number; activateRetries?: number };
  /** Returns problems that the option declarations can't express, one sentence each. Must work without a network. */
  validate?(options: Options): string[];
  /** Is called once when the agent starts. Loads what is slow to load, so that a failover does not wait for it. */
  prepare?(context: PluginContext<Options>): Promise<void>;
  activate(context: ActivateContext<Options>): Promise<void>;
  deactivate(context: DeactivateContext<Options>): Promise<void>;
  /**
   * Checks whether the resource is active on this machine, without changing anything. An agent that starts asks this
   * while the group is frozen. If absent, the monitors that have the resource as their target are asked.
   */
  check?(context: PluginContext<Options>): Promise<Verdict>;
  /** Returns the commands of the dead man's switch. Is called right before `activate`. */
  guard?(context: PluginContext<Options>): Promise<GuardCommands>;
  /**
   * Returns the commands that stop the resource by force after `deactivate`, or the commands of the switch, have
   * failed. Programs that the agent has started for the group are killed anyway.
   */
  kill?(context: PluginContext<Options>): Promise<GuardCommands>;
  /** @deprecated Drop-ins could never have it, and built-in types use `stopPlan`. */
  isDown?(context: PluginContext<Options>): Promise<GuardCommands>;
  /** Only for built-in types. `below`: the resources that start before this one in its group. */
  stopTraits?(options: Options, below: readonly ResourceTraits[]): ResourceTraits;
  /** Only for built-in types, in place of `guard` and `kill`. */
  stopPlan?(context: PluginContext<Options>): Promise<StopCommands>;
  /**
   * Only for built-in types. Is called repeatedly while the group is paused. Returns why the resource would delay a
   * takeover; that, or an error, ends the pause.
   */
  obstruction?(context: PluginContext<Options>): Promise<string | undefined>;
  /**
   * Only for built-in types. Restores the resource in the cloud, without a stop, when its companion reports an error
   * with one of these symptoms. It must change nothing on this machine.
   */
  repair?: { symptoms: readonly string[]; run(context: PluginContext<Options>): Promise<unknown> };
  /** Only for built-in types. A warning for every resource of the type. */
  caveat?: string;
  /** Returns the monitor that is added for a resource called `name`. */
  companion?(options: Options, name: string): CompanionMonitor;
  /** Only for built-in types whose data has a copy on each server. */
  mirrored?: MirroredData<PluginContext<Options>>;
}

/** A type of monitor: a periodic check. */
export interface MonitorPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "monitor";
  /** The version of the contract. Absent: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  defaults?: MonitorDefaults;
  validate?(options: Options): string[];
  check(context: PluginContext<Options>): Promise<Verdict>;
  /**
   * Checks only what can be seen on this machine without a network. Runs every 5 s between the checks of a longer
   * interval. Only an error counts; it counts like that of a check.
   */
  look?(context: PluginContext<Options>): Promise<Verdict>;
}

/** A tie-breaker for the resolution of network partitions. */
export interface TieBreakerPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "quorum";
  /** The version of the contract. Absent: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /**
   * `weak`: both sides of a partition can have this vote at once, so it makes a split brain unlikely, not impossible.
   */
  vote: "weak";
  /** In milliseconds. */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  /**
   * Asks the tie-breaker. Only `normal` counts as a vote. A warning does not: this server may be isolated, so return
   * `normal` only when the tie-breaker certainly answered.
   */
  probe(context: PluginContext<Options>): Promise<Verdict>;
}

/** A record of a witness. */
export interface WitnessRecordText {
  /** Opaque. Every write changes it, even a write of the same text. */
  version: string;
  text: string;
}

/**
 * A witness: a store with compare-and-swap that has one more vote, which only one side of a partition can get. It makes
 * no decisions. It must never lose a write, and must never let two writers replace the same version. Records are small
 * (below 1 KiB) and few, one for each group. Throw a {@linkcode Fault} when the outcome of a read or write is not
 * known.
 */
export interface WitnessPlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "quorum";
  /** The version of the contract. Absent: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /** `sound`: at most one side has this vote at any time. */
  vote: "sound";
  /** In milliseconds; `timeoutMs` applies to one read or write. */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  /** Is called once when the agent starts. Loads what is slow to load. */
  prepare?(context: PluginContext<Options>): Promise<void>;
  /** Returns the latest version of a record, never an older one, or null when it does not exist. */
  read(context: PluginContext<Options>, key: string): Promise<WitnessRecordText | null>;
  /**
   * Writes the record if it still has the version `expected` (null: if it does not exist). Returns the new version, or
   * "conflict".
   */
  write(
    context: PluginContext<Options>,
    key: string,
    expected: string | null,
    text: string,
  ): Promise<{ version: string } | "conflict">;
}

/** One more vote: a tie-breaker that shows which side is cut off, or a store that only one side can win. */
export type QuorumPlugin<Options = Record<string, unknown>> = TieBreakerPlugin<Options> | WitnessPlugin<Options>;

/** The context of a fence: the server to stop, and its options besides this server's own. */
export interface FenceContext<Options = Record<string, unknown>> extends PluginContext<Options> {
  readonly target: string;
  readonly targetOptions: Options;
}

/** Stops another server for certain, before its groups are activated elsewhere. */
export interface FencePlugin<Options = Record<string, unknown>> extends Preflight<Options> {
  kind: "fence";
  /** The version of the contract. Absent: 1. */
  api?: 1;
  remote?: RemoteQuestions<Options>;
  description: string;
  options: OptionSpecs;
  /**
   * In milliseconds; `timeoutMs` applies to a whole attempt with its confirmation, `intervalMs` to the time between two
   * calls of `ready`.
   */
  defaults?: { intervalMs?: number; timeoutMs?: number };
  validate?(options: Options): string[];
  prepare?(context: PluginContext<Options>): Promise<void>;
  /** Checks whether `stop` would work now, without stopping anything. */
  ready(context: FenceContext<Options>): Promise<Verdict>;
  /**
   * Stops the target. Resolves only when nothing runs there any more, with the evidence ("i-0123 is stopped"); an
   * accepted stop request is not enough. Throws a {@linkcode Fault} otherwise. A server that is itself being stopped
   * must not fence others.
   */
  stop(context: FenceContext<Options>): Promise<string>;
}

// deno-lint-ignore no-explicit-any -- a registry holds plugins of every option type; each is only called with its own.
export type Plugin = ResourcePlugin<any> | MonitorPlugin<any> | QuorumPlugin<any> | FencePlugin<any>;

/** The kinds of plugins. */
export type PluginKind = Plugin["kind"];
