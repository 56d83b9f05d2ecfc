/**
 * Manages all groups of one agent, and follows configuration changes. For each group it creates the executor of the
 * engine's orders (`group_orders.ts`), and runs the startup: it either inherits the running group from the previous
 * agent, or cleans up what that agent left (`group_startup.ts`). A "switch" is a group's dead man's switch, the
 * separate process that stops the group if the agent dies.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import type { Engine } from "../../cluster/engine.ts";
import type { Command, Event, Failure } from "../../cluster/events.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { Unprepared } from "../../cluster/reasons/journal_events.ts";
import { isRoutine } from "../../cluster/reasons/switch.ts";
import { powerMs } from "../../cluster/stopping/stop_budget.ts";
import type { GroupTiming } from "../../cluster/timing.ts";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "../../config/config.ts";
import { SERVICE_STOP_MS } from "../../os/service_manager.ts";
import type { Background } from "../background.ts";
import { readyPort } from "../../config/checked_ports.ts";
import type { Contexts } from "../contexts.ts";
import { hasBooted, inspect, startUpGroup } from "./group_startup.ts";
import { keepAddress } from "./frozen_addresses.ts";
import { FrozenDefinitions } from "./frozen_definitions.ts";
import { ScanBarrier } from "./scan_barrier.ts";
import { GroupOrders } from "./group_orders.ts";
import { markOf } from "./leftover_processes.ts";
import { CleanupQueue } from "./cleanup_queue.ts";
import { SwitchPidFiles } from "./switch_pid_files.ts";
import type { ReleaseParts } from "./dead_mans_switch.ts";
import type { Watchdog } from "../power/watchdog.ts";
import { InheritedSwitch, noteWaitingSwitch, type RestartIdentity } from "./inherited_switch.ts";

/** An extended stop leaves time for its kill and for the other resources, before the service manager kills the agent. */
const SHUTDOWN_EXTENSION_MS = 0.8 * SERVICE_STOP_MS;

/** The parts of the agent that the groups use. */
export interface GroupsParts extends ReleaseParts {
  config: Pick<
    ClusterConfig,
    "cluster" | "digest" | "servers" | "groups" | "monitors" | "stateDir" | "timing" | "emergencyStop"
  >;
  server: string;
  engine: Pick<Engine, "state" | "queries">;
  /** Neither the agent nor its switches may shut down or reboot a machine. */
  noPower: boolean;
  contexts: Contexts;
  watchdog: Watchdog | undefined;
  background: Pick<Background, "spawn">;
  handle(event: Event): void;
  /** Returns the time on the clock of the engine, in milliseconds. */
  nowMs(): number;
  /** Returns a group's timing under its current lease. */
  timing(group: string): GroupTiming;
  /** Returns whether this server's persisted vote names it as the group's holder, and the group is not released. */
  holds(group: string): boolean;
  /** Returns whether the resource's unfinished start may outlast its timeout. */
  mayExtendStart(group: string, resource: string): boolean;
  /** Returns whether the engine is waiting for a startup cleanup of the group. */
  sweeps(group: string): boolean;
  /** Returns whether the group is frozen (in maintenance mode) and may still be running here. */
  adopts(group: string): boolean;
  /** The groups with services that may have been running since before Baton was installed. */
  preexisting?: readonly string[];
  /** Returns how many resources of a group stay up during its current restart. */
  staysUp(group: string): number;
  /** Returns whether an operator has thawed the group. */
  thawed(group: string): boolean;
  /** Returns whether the agent is short of CPU time. Default: never. */
  isOverloaded?(): boolean;
  record(reasons: readonly Reason[]): void;
  /** Aborts when the agent stops. */
  signal: AbortSignal;
}

/** An order that concerns this server's replica of a group's mirror disk. */
export type ReplicaOrder = Extract<Command, { do: "resume-writes" | "outdate" }>;

/** Manages this server's replicas. It is notified of every group, with or without mirrored data. */
export interface Replicas {
  add(group: GroupConfig): void;
  run(group: string): void;
  change(group: GroupConfig): void;
  /** Called when self-fencing of the group has ended. */
  selfFenced(group: string): void;
  execute(order: ReplicaOrder): Promise<void>;
}

/** All groups of one agent. */
export class Groups {
  /** The orders of each group, by its name. */
  readonly orders = new Map<string, GroupOrders>();

  #replicas: Replicas | undefined;
  #expectsSwitch = false;
  /** When the agent began to shut down. */
  #leavingSinceMs: number | undefined;
  readonly #switches: SwitchPidFiles;
  /** For each group, the controller that aborts its startup. */
  readonly #startUps = new Map<string, AbortController>();
  /**
   * The groups that were blocked (held on this server after a failed stop) under this agent. A reboot before the agent
   * started does not prove that they are down.
   */
  readonly #blocked = new Set<string>();
  /** The switches that guard the groups which the previous agent left running, until each group's startup. */
  readonly #inheritedSwitches = new Map<string, InheritedSwitch>();
  /** The groups whose startup cleanup waits for an order from the engine. Each is removed at its startup. */
  readonly #deferred: Set<string>;
  /** For each group that is frozen here, the controller that ends the watch of its addresses. */
  readonly #addressWatches = new Map<string, AbortController>();
  readonly #scanBarrier = new ScanBarrier();
  readonly #startupCleanupQueue = new CleanupQueue(() => this.parts.isOverloaded?.() ?? false);
  #booted: Promise<boolean> | undefined;
  #incomingGroups: readonly string[] = [];

  constructor(private readonly parts: GroupsParts) {
    this.#deferred = new Set(parts.preexisting);
    for (const { name, isUnmanaged } of parts.engine.state().groups) if (isUnmanaged) this.#deferred.add(name);
    this.#switches = new SwitchPidFiles(parts.config.stateDir);
    for (const group of parts.config.groups) this.add(group);
  }

  /** Sets the manager of the mirrored groups' replicas. Call it before the first startup. */
  mirrorWith(replicas: Replicas): void {
    this.#replicas = replicas;
    for (const group of this.parts.config.groups) replicas.add(group);
  }

  /** Executes an order about a group's replica. */
  async orderReplica(order: ReplicaOrder): Promise<void> {
    await this.#replicas?.execute(order);
  }

  /** Adds a group, whose orders can be executed from now on. */
  add(group: GroupConfig): void {
    const { config, server, contexts, watchdog, handle, record } = this.parts;
    const answer = (event: Event): void => {
      handle(event);
      if (event.type === "emergency-stopped") this.#replicas?.selfFenced(group.name);
    };
    this.orders.set(
      group.name,
      new GroupOrders(group, contexts, () => this.parts.timing(group.name), answer, {
        switches: this.#switches,
        releases: this.parts,
        fired: () => handle({ type: "switch-fired", group: group.name }),
        frozen: new FrozenDefinitions(config.stateDir, server),
        mark: markOf(config.stateDir, server, group.name),
        emergencyStop: config.emergencyStop,
        usualStopMs: () => this.parts.config.timing.stopMs,
        hasRecoveryScripts: () => this.parts.config.monitors.some(({ scripts }) => scripts),
        readyPort: (resource) => readyPort(resource, this.parts.config.monitors, server),
        mayExtendStart: (resource) => this.parts.mayExtendStart(group.name, resource),
        staysUp: () => this.parts.staysUp(group.name),
        isAwaited: () => this.parts.engine.queries.isAwaited(group.name),
        why: () => {
          const state = this.parts.engine.state().groups.find(({ name }) => name === group.name);
          return (state?.failedStop ?? state)?.why;
        },
        latestStopMs: () => (this.#leavingSinceMs ?? Infinity) + SHUTDOWN_EXTENSION_MS,
        scanBarrier: this.#scanBarrier,
        startupCleanupQueue: this.#startupCleanupQueue,
        mayTakePowerAction: !this.parts.noPower,
        report: (journalEvent) => record([(isRoutine(journalEvent) ? info : warning)(journalEvent)]),
        ...(watchdog === undefined ? {} : { watchdog }),
      }),
    );
    this.#replicas?.add(group);
  }

  /** Called after each step of the engine. `expected`: the groups that another server is handing over to this one. */
  stepped(expected: readonly string[], mayTakeOver: boolean): void {
    this.orders.forEach((orders) => orders.updateSwitch());
    if (this.parts.engine.state().leave.reason !== null) this.#leavingSinceMs ??= performance.now();
    for (const name of expected) if (!this.#incomingGroups.includes(name)) this.orders.get(name)?.probeEarly();
    this.#incomingGroups = expected;
    const { background, contexts: { os }, signal } = this.parts;
    if (mayTakeOver && !this.#expectsSwitch && os.expectSwitch) background.spawn(os.expectSwitch(signal));
    this.#expectsSwitch = mayTakeOver;
    for (const { name, phase, frozen, isUnmanaged } of this.parts.engine.state().groups) {
      if (isUnmanaged) this.orders.get(name)?.allowStarts();
      if (frozen) this.#keepAddresses(name);
      else if (phase !== "adopting") {
        this.#addressWatches.get(name)?.abort(new DOMException("the freeze has ended", "AbortError"));
        this.#addressWatches.delete(name);
      }
    }
  }

  /** Restores the addresses of a group for as long as it is frozen and up here. */
  #keepAddresses(group: string): void {
    if (this.#addressWatches.has(group)) return;
    const { config, engine, server, contexts: { os }, background, record } = this.parts;
    const watch = new AbortController(), signal = AbortSignal.any([this.parts.signal, watch.signal]);
    this.#addressWatches.set(group, watch);
    const epoch = engine.state().durable.voteRecords[group]?.epoch ?? 0;
    for (const resource of config.groups.find(({ name }) => name === group)?.resources ?? []) {
      const facts = { group, resource: resource.name };
      background.spawn(keepAddress(resource, {
        os,
        server,
        isSuspended: () =>
          config.monitors.some(({ name, companionOf }) =>
            companionOf === resource.name && engine.queries.suspended(name)
          ),
        restore: () => this.orders.get(group)!.restoreAddress(resource, epoch, signal),
        report: ({ failure }) =>
          record([
            warning(
              failure ? { kind: "address-not-restored", ...facts, failure } : { kind: "address-restored", ...facts },
            ),
          ]),
      }, signal));
    }
  }

  /** Returns, for each group that is not `down`, the time that remains for a shutdown or reboot, in milliseconds. */
  powerWithinMs(down: readonly string[]): number[] {
    return [...this.orders.keys()].filter((group) => !down.includes(group)).map((group) => {
      const { stopMs, stopTimeMs } = this.parts.timing(group);
      return Math.max(0, this.parts.contexts.leaseLeftMs(group)) + powerMs(stopMs, stopTimeMs);
    });
  }

  /** Inherits or cleans up what the previous agent left of a group, and preloads what its resources need. */
  startUp(name: string): void {
    this.#replicas?.run(name);
    if (this.#deferred.delete(name)) this.#prepareOnly(name);
    else if (!this.#inherit(name)) this.#startupCleanup(name);
  }

  /** Hands a running group over to the next agent. */
  async handOver(name: string): Promise<void> {
    const waiting = await this.orders.get(name)!.handOver();
    if (waiting) await noteWaitingSwitch(this.#switches, name, { ...waiting, ...this.#identity });
  }

  /** Finds the groups that the previous agent has left to this one. Call it before the first heartbeat. */
  async findInherited(succeeds?: string): Promise<void> {
    const held = [...this.orders.keys()].filter((name) => this.parts.holds(name));
    await Promise.all(held.map(async (name) => {
      const waiting = await InheritedSwitch.find(this.#switches, name, this.#identity, succeeds);
      if (waiting) this.#inheritedSwitches.set(name, waiting);
    }));
  }

  get #identity(): RestartIdentity {
    return { boot: this.parts.contexts.os.boot?.(), digest: this.parts.config.digest };
  }

  /** Inherits a group that has kept running. Returns false if there is none, or if the engine declines it. */
  #inherit(group: string): boolean {
    const { handle, record, background, signal } = this.parts;
    const waiting = this.#inheritedSwitches.get(group);
    this.#inheritedSwitches.delete(group);
    const [sinceMs, leftMs] = [this.parts.nowMs(), waiting?.fencedInMs];
    if (!waiting || leftMs === undefined) return false;
    handle({ type: "inherited", group, extension: { sinceMs, fenceDeadlineMs: sinceMs + leftMs } });
    if (this.parts.sweeps(group)) return false;
    const orders = this.orders.get(group)!;
    const reportUnprepared = (failed: Unprepared) =>
      record([warning({ kind: "not-prepared", about: "started", group, ...failed })]);
    background.spawn(orders.inherit(waiting, signal).then(() => orders.prepare(signal, reportUnprepared)));
    return true;
  }

  #prepareOnly(group: string): void {
    const { config, contexts, record, background, signal } = this.parts;
    this.#booted ??= hasBooted(config.stateDir, contexts.os.boot?.());
    const reportUnprepared = (failed: Unprepared) =>
      record([warning({ kind: "not-prepared", about: "started", group, ...failed })]);
    background.spawn(this.orders.get(group)!.prepare(signal, reportUnprepared));
  }

  /** Disarms the switch of a group, and repeats its startup cleanup until the engine releases the group. */
  async repeatStartupCleanup(name: string): Promise<void> {
    this.#blocked.add(name);
    await this.orders.get(name)!.disarm();
    this.#startupCleanup(name);
  }

  #startupCleanup(name: string): void {
    const { config, contexts, handle, record, background } = this.parts;
    this.#startUps.set(name, new AbortController());
    const signal = AbortSignal.any([this.parts.signal, this.#startUps.get(name)!.signal]);
    if (this.#booted === undefined) {
      this.#booted = hasBooted(config.stateDir, contexts.os.boot?.());
      if (contexts.os.cgroups) background.spawn(contexts.os.cgroups.removeEmpty());
    }
    const reportUnprepared = (group: string, failed: Unprepared) =>
      record([warning({ kind: "not-prepared", about: "started", group, ...failed })]);
    const configured = config.groups.find((one) => one.name === name);
    const group = this.parts.adopts(name) ? configured : undefined;
    const reportInconclusive = (resource: string, failure: Failure) =>
      record([warning({ kind: "adoption-waits", group: name, resource, failure })]);
    const thawed = (): boolean => this.parts.thawed(name);
    const frozen = group && {
      inspect: (resources: readonly ResourceConfig[] = group.resources) =>
        inspect(resources, { config, contexts, signal, thawed, reportInconclusive }),
      keepAddresses: () => void (this.parts.adopts(name) && this.#keepAddresses(name)),
      thawed,
      isInForce: () => this.parts.engine.queries.frozen(name),
      isResultAwaited: () => this.parts.adopts(name),
    };
    background.spawn(
      startUpGroup(name, this.orders.get(name)!, {
        switches: this.#switches,
        timing: () => this.parts.timing(name),
        leaseLeftMs: () => contexts.leaseLeftMs(name),
        holds: () => this.parts.holds(name),
        isCleanupCancelled: () => !this.parts.sweeps(name),
        booted: this.#blocked.has(name) ? Promise.resolve(false) : this.#booted,
        usualStopMs: config.timing.stopMs,
        stopTimeMs: configured?.stopTimeMs,
        resources: configured?.resources ?? [],
        signal,
        handle,
        reportUnprepared,
        ...defined({ frozen }),
      }),
    );
  }

  /** Forgets a group of which nothing is up here. */
  remove(name: string): void {
    this.#startUps.get(name)?.abort(new DOMException("the configuration has changed", "AbortError"));
    const orders = this.orders.get(name);
    this.orders.delete(name);
    if (orders) this.parts.background.spawn(orders.close());
  }

  /**
   * Updates a group that may be up here, and whose resources stay the same. `renews`: its switch must be replaced,
   * because the peers have changed.
   */
  keep(group: GroupConfig, renews: boolean): void {
    const orders = this.orders.get(group.name)!;
    orders.change(group);
    if (!renews) return;
    this.parts.background.spawn(
      orders.renew().then((failure) => {
        if (failure) this.parts.record([warning({ kind: "switch-lost", group: group.name, message: failure.message })]);
      }),
    );
  }

  /** Applies new options to a group that is down here. */
  change(group: GroupConfig): void {
    const orders = this.orders.get(group.name)!;
    orders.change(group);
    this.#replicas?.change(group);
    const reportUnprepared = (failed: Unprepared) =>
      this.parts.record([warning({ kind: "not-prepared", about: "file", group: group.name, ...failed })]);
    this.parts.background.spawn(orders.prepare(this.parts.signal, reportUnprepared));
  }
}
