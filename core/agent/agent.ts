/**
 * The agent, Baton's daemon on each server. It assembles the engine (the pure state machine that makes all decisions)
 * and the components that connect it to the network, the disk and the operating system, and it starts and stops them in
 * the right order.
 *
 * A running group is guarded by a dead man's switch: a separate process that stops the group if the agent dies or hangs
 * (`groups/dead_mans_switch.ts`). A *frozen* group is in maintenance mode (`baton freeze`), and keeps running without
 * an agent or a switch.
 *
 * @module
 */
import { soon } from "../base/callbacks.ts";
import { atMost } from "../base/deadline.ts";
import { defined } from "../base/defined.ts";
import { isLoopback } from "../base/ip_address.ts";
import { resolver } from "../base/resolver.ts";
import { Engine, type EngineStart } from "../cluster/engine.ts";
import type { Event, OperatorRequest } from "../cluster/events.ts";
import { isInForce, NO_PIN } from "../cluster/freeze/pin.ts";
import type { GroupState } from "../cluster/groups/group_state.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import { type Trouble, troublesForHeartbeat } from "../cluster/protocol/trouble.ts";
import { error, warning } from "../cluster/reasons.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { stateNow } from "../cluster/state_text.ts";
import { endpointText, withAddressesOf } from "../config/servers.ts";
import { toSpec } from "../config/spec.ts";
import { describeView } from "../messages/view.ts";
import { clause } from "../messages/why.ts";
import { Arbiters } from "./arbiters.ts";
import { awaitedChecks, requestedRestarts } from "./awaited_checks.ts";
import { keepOutputFiles } from "../os/windows/output_files.ts";
import { Background } from "./background.ts";
import { FatalErrorHandler } from "./fatal_errors.ts";
import type { Ask } from "./channel/rpc.ts";
import { SystemClock } from "./clock.ts";
import { Commands, type ExitCommand } from "./commands.ts";
import { CloudCalls, Contexts } from "./contexts.ts";
import { Driver } from "./driver.ts";
import {
  type AgentExit,
  agentExitOf,
  CLOSE_TIMEOUT_MS,
  closeTimeoutMs,
  EXIT_STATUS,
  isGracefulExit,
  notificationWaitMs,
  POWER_ACTION_WAIT_MS,
} from "./exit.ts";
import type { AgentApi, AgentParts, Extension, ExtensionHost } from "./extension.ts";
import { AddressReconciler } from "./groups/address_reconciler.ts";
import { runningDependents } from "./groups/dependents.ts";
import { FrozenDefinitions } from "./groups/frozen_definitions.ts";
import { Groups } from "./groups/groups.ts";
import { markOf } from "./groups/leftover_processes.ts";
import { NewResources } from "./groups/new_resources.ts";
import { findPreexisting } from "./groups/preexisting.ts";
import { Interconnect, interconnectOf } from "./interconnect/interconnect.ts";
import { Isolation } from "./interconnect/isolation.ts";
import { Journal } from "./journal.ts";
import { watchKeys } from "./keys/key_ring.ts";
import { ListenWatch, portFinder } from "./watchers/listen_watch.ts";
import { Readiness, type ReadinessParts } from "./readiness/readiness.ts";
import { CloudProbes } from "./readiness/cloud_probes.ts";
import { GroupPeers } from "./readiness/group_peers.ts";
import { StandbyFaults } from "./readiness/standby_faults.ts";
import { OnlineTimes } from "./groups/online_times.ts";
import {
  type AgentView,
  downGroups,
  modulesOf,
  onlineSinceView,
  pathViews,
  troubleViews,
  unguardedGroups,
} from "./view.ts";
import { type MonitorHost, monitorPartsOf } from "./monitors/monitor_parts.ts";
import { Monitors } from "./monitors/monitors.ts";
import { RecoveryScripts } from "./monitors/recovery_scripts.ts";
import { recallStartTimes, rememberStartTimes } from "./monitors/start_times.ts";
import { unsureMonitors } from "./monitors/unsure_monitors.ts";
import { Operations } from "./operations.ts";
import { PowerActions, PowerLog } from "./power/power_actions.ts";
import { PowerReasons } from "./power/power_reasons.ts";
import { loadWatchdogDriver, openWatchdog, type Watchdog } from "./power/watchdog.ts";
import { StandbyProbe } from "./watchers/standby_probe.ts";
import { type RecoveredState, StateFile } from "./state/state_file.ts";
import { ClusterMark } from "./votes/cluster_mark.ts";
import { ServiceManagerWatch } from "./watchers/service_manager.ts";
import type { Watcher } from "./watchers/watcher.ts";
import { guardFileAccess } from "../base/file_access.ts";
import { digestOf } from "../base/synced_files.ts";

export type { AgentExit, AgentParts, AgentView };

/** The time limit for listing the addresses of this machine, in milliseconds. */
const LIST_NICS_TIMEOUT_MS = 10_000;

/** The dependencies that most parts of an agent have in common. */
interface SharedParts extends MonitorHost, Pick<AgentParts, "server" | "os"> {
  background: Background;
  signal: AbortSignal;
  handle(event: Event): void;
  state(): ReturnType<Engine["state"]>;
  group(name: string): GroupState | undefined;
  nowMs(): number;
}

/** A running agent. */
export class Agent {
  private readonly engine: Engine;
  readonly journal: Journal;
  /** The API methods that the extensions provide. */
  readonly api = {} as AgentApi;
  readonly #extensions: Extension[] = [];
  #recorder: Extension["recorder"];
  readonly #startedAt = new Date().toISOString();
  readonly #stop = new AbortController();
  readonly #fatalErrors = new FatalErrorHandler({
    record: (reasons) => this.journal.record(reasons),
    leave: () => void this.request({ op: "leave", by: "an internal error" }),
    abandon: (reason) => this.abandon(reason),
  });
  /** Reports an uncaught error. The agent then leaves the cluster gracefully and exits. */
  readonly reportUncaught = (thrown: unknown): void => this.#fatalErrors.report(thrown);
  readonly #background = new Background(this.reportUncaught);
  readonly #groups: Groups;
  readonly #monitors: Monitors;
  readonly #serviceManager: ServiceManagerWatch;
  readonly #readiness: Readiness;
  readonly #addressReconciler: AddressReconciler;
  readonly #cloudProbes: CloudProbes;
  readonly #watchers: readonly Watcher[];
  readonly #onlineTimes = new OnlineTimes();
  readonly #contexts: Contexts;
  readonly #scripts: RecoveryScripts;
  readonly #commands: Commands;
  readonly #isolation: Isolation;
  readonly #arbiters: Arbiters;
  readonly #driver: Driver;
  readonly #cloudCalls: CloudCalls;
  readonly #handle = (event: Event): void => void this.#driver.handle(event);
  readonly #leaseLeftMs = (group: string): number => this.engine.leaseUntilMs(group) - this.core.clock.nowMs();
  readonly #downGroups = (): string[] => downGroups(this.engine.view());
  /** Returns the engine's complete state, for debugging. */
  readonly engineState = (): unknown => stateNow(this.engine.state());
  /** Called when a line is written to the journal, or another server's state changes. */
  onChange = (): void => {};
  /** Sends an RPC to another server. */
  readonly ask: Ask = (...rpc) => this.#interconnect!.ask(...rpc);
  /** Routes operators' requests to the server that must handle them. */
  readonly operations: Operations;
  #interconnect: Interconnect | null = null;
  #shouldRestart = false;
  /** True if this server was removed from the configuration, so its agent must stay down. */
  #retired = false;
  #componentsStopped: Promise<void> | undefined;
  /** The wait for the last notifications; undefined until the engine orders an exit or a power action. */
  #lastNotifications: Promise<unknown> | undefined;
  #finish: (ended: AgentExit) => void = () => {};
  /** Resolves once the agent has stopped and closed its files and sockets. */
  readonly ended: Promise<AgentExit>;

  private constructor(private readonly parts: AgentParts, private readonly core: AgentCore) {
    this.engine = core.engine;
    this.journal = core.journal;
    this.ended = new Promise<AgentExit>((resolve) => this.#finish = resolve).then((ended) => this.#close(ended));
    this.#cloudCalls = new CloudCalls(parts.config.timing.detectionMs);
    this.#isolation = new Isolation(core.clock);
    this.#driver = this.#createDriver();
    this.#contexts = this.#createContexts();
    const shared = this.#sharedParts();
    this.#groups = this.#createGroups(shared);
    this.#arbiters = this.#createArbiters(shared);
    this.#serviceManager = this.#createServiceManagerWatch(shared);
    this.#monitors = this.#createMonitors(shared);
    this.#scripts = new RecoveryScripts({ ...shared, monitors: () => parts.config.monitors, answer: this.#handle });
    this.#readiness = this.#createReadiness(shared);
    this.#cloudProbes = new CloudProbes({ ...shared, publish: () => this.#readiness.publish() });
    this.#readiness.add(this.#cloudProbes);
    this.#addressReconciler = new AddressReconciler({ ...shared, orders: this.#groups.orders });
    this.#contexts.cloudAddressOf = (resource) => this.#addressReconciler.addressOf(resource);
    this.#watchers = this.#createWatchers(shared);
    this.#commands = this.#createCommands();
    this.operations = this.#createOperations();
  }

  /** Returns what most parts need of the agent. The configuration is a function, because a reload replaces it. */
  #sharedParts(): SharedParts {
    const { parts, engine, journal, core: { clock } } = this, { server, os, config: { stateDir } } = parts;
    return {
      server,
      os,
      engine,
      contexts: this.#contexts,
      background: this.#background,
      signal: this.#stop.signal,
      handle: this.#handle,
      config: () => parts.config,
      state: () => engine.state(),
      group: (group) => engine.state().groups.find(({ name }) => name === group),
      nowMs: () => clock.nowMs(),
      markOf: (owner) => markOf(stateDir, server, owner),
      record: (reasons) => journal.record(reasons),
    };
  }

  #createDriver(): Driver {
    const { state, engine, clock, watchdog } = this.core;
    const recorder = () => this.#recorder;
    return new Driver(engine, {
      clock,
      save: (durable) => state.save(durable),
      send: (heartbeat) => this.#interconnect?.send(this.#withAgentFields(heartbeat)),
      accept: (command) => this.#commands.accept(command),
      record: (reasons) => this.journal.record(reasons),
      get recorder() {
        return recorder();
      },
      stepped: () => this.#stepped(),
      dueMs: () => watchdog?.dueMs() ?? Infinity,
      leaseLeftMs: () => Math.min(...this.#groups.orders.keys().map(this.#leaseLeftMs).filter((ms) => ms > 0)),
      onDiskFailure: (thrown) => this.#diskFailed(thrown),
    });
  }

  /** Runs after each step of the engine. The dead man's switches and the watchdog come first, as they guard leases. */
  #stepped(): void {
    const { engine, watchdog, newResources } = this.core;
    this.#groups.stepped(engine.queries.expected(), engine.queries.mayTakeOver());
    watchdog?.step();
    this.#propagateTiming();
    for (const watcher of this.#watchers) watcher.stepped?.();
    this.#onlineTimes.stepped(engine.state().groups);
    rememberStartTimes(engine.state().monitors, this.#contexts.remembered);
    if (newResources.observe(engine.state())) soon("the new resources", () => this.#reportNewResources());
    for (const one of this.#extensions) one.stepped?.();
  }

  #createContexts(): Contexts {
    const { config, server, os, log } = this.parts;
    const changing: Contexts["changing"] = (...change) => this.#recorder?.changing(...change) ?? (() => {});
    return new Contexts(server, os, config.aws, log, this.#leaseLeftMs, changing, this.#cloudCalls);
  }

  #createGroups(shared: SharedParts): Groups {
    const { parts, engine } = this;
    return new Groups({
      ...shared,
      get config() {
        return parts.config;
      },
      noPower: parts.noPower ?? false,
      seal: (group) => this.#interconnect?.seal(engine.switchRelease(group)) ?? [],
      fingerprint: (group) => `${engine.switchRelease(group)?.epoch} ${parts.keys.signingKeyIds}`,
      watchdog: this.core.watchdog,
      timing: (group) => engine.timing(group),
      mayExtendStart: (group, resource) => engine.queries.mayExtendStart(group, resource),
      holds: (group) => engine.queries.holds(group),
      sweeps: (group) => engine.queries.sweeps(group),
      adopts: (group) => engine.queries.adopts(group),
      preexisting: [...engine.state().adoption.keys()],
      staysUp: (group) => shared.group(group)?.floor ?? 0,
      thawed: (group) => engine.queries.intent(group)?.frozen === undefined,
      isOverloaded: () => this.#driver.inbox.isOverloaded || this.isStarved,
    });
  }

  #createArbiters(shared: SharedParts): Arbiters {
    const { engine, clock, marks } = this.core;
    return new Arbiters(this.parts, {
      ...shared,
      clock,
      marks,
      isolation: this.#isolation,
      timing: () => engine.timingInUse,
      lastHeard: (server) => engine.queries.lastHeard(server),
      isOverloaded: () => this.#driver.inbox.isOverloaded,
    });
  }

  #createServiceManagerWatch(shared: SharedParts): ServiceManagerWatch {
    const onlineSinceMs = (group: string) => this.#onlineTimes.inheritedMs(group);
    return new ServiceManagerWatch({ ...shared, queries: () => this.engine.queries, onlineSinceMs });
  }

  #createMonitors(shared: SharedParts): Monitors {
    const handle = (event: Event) =>
      event.type === "verdict" ? this.#serviceManager.submit(event.monitor, event.verdict) : this.#handle(event);
    return new Monitors(this.parts.config.monitors, this.#contexts, handle, monitorPartsOf(shared, this.#groups));
  }

  #createReadiness(shared: SharedParts): Readiness {
    const publish: ReadinessParts["publish"] = (obstacles) => this.#handle({ type: "obstacles", obstacles });
    const readiness = new Readiness({ ...shared, publish });
    if (this.#arbiters.writeProbe) readiness.add(this.#arbiters.writeProbe);
    return readiness;
  }

  #createWatchers(shared: SharedParts): Watcher[] {
    const { engine, server, os } = shared;
    const standbyFaults = new StandbyFaults({
      ...shared,
      isOffline: (group) => shared.group(group)?.phase === "offline",
      stateProblem: () => this.core.state.directory.problem,
    });
    this.#readiness.add(standbyFaults);
    const peers = new GroupPeers({
      ...shared,
      view: () => engine.view(),
      onlineServer: (group) => engine.queries.online(group),
    });
    this.#contexts.clusterFacts = (group) => peers.factsOf(group);
    const watchers: Watcher[] = [
      peers,
      this.#serviceManager,
      new ListenWatch({ ...shared, findPort: portFinder(os) }),
      new StandbyProbe({
        ...shared,
        frozenHere: (group) => isInForce(engine.state().durable.pins[group]?.[server] ?? NO_PIN),
        suspended: (monitor) => engine.queries.suspended(monitor),
      }),
      standbyFaults,
      this.#addressReconciler,
      this.#cloudProbes,
      this.#readiness,
    ];
    this.journal.onLine((line) => {
      this.onChange();
      for (const watcher of watchers) watcher.readLine?.(line);
    });
    return watchers;
  }

  #createCommands(): Commands {
    const { powerLog, powerReasons } = this.core;
    const powerWithinMs = () => this.#groups.powerWithinMs(this.#downGroups());
    const machineEnd = new PowerActions(this.parts, powerLog, powerWithinMs, powerReasons);
    return new Commands({
      orders: this.#groups.orders,
      mirrors: { execute: (order) => this.#groups.orderReplica(order) },
      monitors: this.#monitors,
      addresses: this.#addressReconciler,
      probes: this.#cloudProbes,
      scripts: this.#scripts,
      witness: this.#arbiters.witness,
      fencing: this.#arbiters.fencing,
      powerActions: {
        execute: async (command) => {
          this.#groups.orders.forEach((orders) => this.#background.spawn(orders.notePowerAction(command.action)));
          await this.#sendLastNotifications();
          await machineEnd.execute(command);
        },
      },
      background: this.#background,
      startupCleanup: (group) => void this.#background.spawn(this.#groups.repeatStartupCleanup(group)),
      exit: (command) => this.#exit(command),
    });
  }

  #createOperations(): Operations {
    const { parts, engine, ask, core: { clock } } = this;
    const status = () => ({ version: parts.version ?? "unknown", ...this.view() });
    return new Operations(
      parts.server,
      engine,
      (request) => this.request(request),
      ask,
      status,
      clock,
      this.#readiness,
      (group) => runningDependents(parts, group),
    );
  }

  /** Starts an agent. Throws if the state directory or the interconnect can't be opened. */
  static async start(parts: AgentParts): Promise<Agent> {
    guardFileAccess();
    const core = await openCore(parts);
    try {
      const agent = new Agent(parts, core);
      try {
        await agent.#begin();
      } catch (thrown) {
        agent.#contexts.close();
        await Promise.all([
          atMost(CLOSE_TIMEOUT_MS, core.journal.flush()),
          ...agent.#extensions.map((one) => one.flush?.()),
        ]);
        throw thrown;
      }
      return agent;
    } catch (thrown) {
      await core.state.close();
      throw thrown;
    }
  }

  /** Hands an operator's request to the engine. Returns why the engine refused it, or undefined if it did not. */
  request(request: OperatorRequest): Why | undefined {
    // A request to stop cancels a pending restart.
    if (request.op === "leave") this.#shouldRestart = false;
    return this.#driver.handle({ type: "operator", request });
  }

  /** Leaves for a restart by the service manager. Groups keep running if the next agent can inherit them. */
  async restart(by: string): Promise<void> {
    const { path, digest } = this.parts.config;
    // The next agent runs the committed configuration, if an extension stores one, and otherwise `cluster.yaml`.
    let next = this.#extensions.find(({ configVersion }) => configVersion)?.configVersion?.().digest;
    if (next === undefined) {
      await atMost(
        CLOSE_TIMEOUT_MS,
        Deno.readFile(path).then(digestOf).then((found) => next = found),
      );
    }
    // The groups can't be handed over if a watchdog is in use, or if the next agent runs another configuration.
    const cause = this.core.watchdog ? "watchdog" : next === digest ? undefined : "configuration";
    const guarded = [...this.#groups.orders].filter(([, { isGuarded }]) => isGuarded).map(([name]) => name);
    if (cause && guarded.length > 0) this.journal.record([warning({ kind: "restart-stops", cause })]);
    this.request({ op: "leave", by, keep: cause ? [] : guarded });
  }

  /** Exits at once, without a graceful shutdown. The dead man's switches stop the groups. */
  abandon(reason: string): void {
    this.#finish({ status: EXIT_STATUS.forced, reason });
  }

  /** Resolves when the agent has stopped and any cleanup that missed the shutdown deadline is done. Has no timeout. */
  async settled(): Promise<void> {
    await this.ended;
    await this.#componentsStopped;
  }

  view(): AgentView {
    const view = this.engine.view();
    return {
      cluster: this.parts.config.cluster,
      server: this.parts.server,
      configDigest: this.parts.config.digest,
      startedAt: this.#startedAt,
      view: describeView(view),
      ...this.#arbiters.view,
      keys: this.parts.keys.view,
      paths: pathViews(this.#interconnect?.paths() ?? []),
      checks: this.#monitors.checks,
      overdueMs: this.#monitors.overdueMs,
      troubles: troubleViews(
        this.#troubles(),
        view,
        (peer) => this.engine.state().peers.get(peer)?.heartbeat?.troubles,
      ),
      onlineSince: onlineSinceView(
        view,
        (server) =>
          server === view.me
            ? this.#onlineTimes.forHeartbeat
            : this.engine.state().peers.get(server)?.heartbeat?.onlineSince,
      ),
      starts: this.#contexts.starts.view,
      took: this.#contexts.times.view,
      modules: modulesOf(this.parts.config),
      dropIns: this.parts.dropIns?.states() ?? [],
      file: null,
      noPower: this.parts.noPower ? { withheld: this.journal.withheld() } : null,
      stateFolder: this.core.state.directory.problem,
      ...this.#driver.times,
      ...Object.assign({}, ...this.#extensions.map((one) => one.view?.())),
      reasons: this.journal.recent(50),
    };
  }

  /** True if an overload has lately put the leases at risk, so that optional work should wait. */
  get isStarved(): boolean {
    return this.#driver.inbox.isStarved;
  }

  async #begin(): Promise<void> {
    const { config, keys } = this.parts;
    await this.#contexts.discovery.find(config, true);
    await this.#contexts.remembered.open(config.stateDir);
    this.#onlineTimes.inherit(this.#contexts.remembered);
    await this.#createExtensions();
    await this.parts.beforeJoin?.(this);
    await this.#groups.findInherited(this.parts.succeeds);
    const extensions = this.#extensions;
    this.#interconnect = await Interconnect.open({
      ...await this.#addresses(),
      keys,
      onHeartbeat: (heartbeat, readMs) => {
        this.#driver.inbox.recordWork(readMs);
        if (this.#driver.inbox.hasStateChanged(heartbeat)) this.onChange();
        this.#driver.handle({ type: "heartbeat", heartbeat });
        for (const one of extensions) one.receive?.(heartbeat);
        this.core.marks.keep(heartbeat.marks);
      },
      ...defined({ file: extensions.find(({ configVersion }) => configVersion)?.configVersion }),
      instance: () => this.#arbiters.instances?.own,
      handlers: [...this.operations.handlers, ...extensions.flatMap(({ handlers = [] }) => handlers)],
      intervalMs: config.timing.intervalMs,
      onUnclear: (event) => void this.#driver.handle(event),
      onRelease: (release) => void this.#driver.handle({ type: "release", release }),
      onTrouble: this.journal.warn,
      isolated: this.#isolation.now,
      isOverloaded: () => this.#driver.inbox.isOverloaded,
    });
    const { dropIns } = this.parts;
    if (dropIns) {
      dropIns.report = this.journal.warn;
      dropIns.watch();
    }
    for (const one of extensions) one.start?.();
    this.#addressReconciler.recall();
    this.#reportNewResources();
    for (const event of recallStartTimes(config.monitors, this.#contexts.remembered)) this.#driver.handle(event);
    this.#background.spawn(this.#arbiters.start().then(this.journal.unprepared));
    const { signal } = this.#stop;
    for (const watcher of this.#watchers) if (watcher.run) this.#background.spawn(watcher.run(signal));
    this.#background.spawn(resolver.keepFresh(signal));
    this.#background.spawn(watchKeys(keys, this.journal.record, signal));
    const onStall = () => this.#handle({ type: "disk-stalled" });
    this.#background.spawn(this.core.state.directory.watch(this.journal.record, signal, onStall));
    const reportPowerActions = (count: number) => void this.#driver.handle({ type: "power-actions", count });
    if (Deno.build.os === "windows") this.#background.spawn(keepOutputFiles(this.parts.config.stateDir, signal));
    this.#background.spawn(this.core.powerLog.watch(reportPowerActions, signal));
    this.#background.spawn(this.core.powerReasons.report(this.journal.record, signal));
    for (const group of this.#groups.orders.keys()) this.#groups.startUp(group);
  }

  async #addresses(): Promise<ReturnType<typeof interconnectOf>> {
    const { config, server, proposedServers, os } = this.parts;
    const committed = interconnectOf(config, server);
    if (proposedServers === undefined) return committed;
    const nics = await os.nics(AbortSignal.timeout(LIST_NICS_TIMEOUT_MS));
    const present = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
    const combined = interconnectOf({ ...config, servers: withAddressesOf(config.servers, proposedServers) }, server);
    // Bind only the addresses that exist. The machine may have lost its old address, or not have the new one yet.
    const own = combined.own.filter(({ host }) => isLoopback(host) || present.includes(host));
    return { ...combined, own: own.length > 0 ? own : committed.own };
  }

  #reportNewResources(): void {
    this.#driver.handle({ type: "new-resources", resources: this.core.newResources.exemptFromPowerAction });
  }

  async #createExtensions(): Promise<void> {
    const { parts } = this;
    const host: ExtensionHost = {
      ...this.core,
      parts,
      contexts: this.#contexts,
      groups: this.#groups,
      monitors: this.#monitors,
      arbiters: this.#arbiters,
      readiness: this.#readiness,
      cloudProbes: this.#cloudProbes,
      isolation: this.#isolation,
      background: this.#background,
      signal: this.#stop.signal,
      interconnect: () => this.#interconnect,
      ask: this.ask,
      handle: (event) => void this.#driver.handle(event),
      request: (request) => this.request(request),
      view: () => this.view(),
      waitForLowLoad: this.#driver.inbox.waitForLowLoad,
      troubles: () => this.#troubles(),
      announce: (config) => this.#extensions.forEach((one) => one.reconfiguring?.(config)),
      reconfigure: (config) => {
        parts.config = config;
        this.#interconnect?.setPeers(interconnectOf(config, parts.server).peers);
        this.#arbiters.change(config, parts.server);
        // The engine receives the new configuration later in this step.
        this.core.newResources.change(config);
        soon("the new resources", () => this.#reportNewResources());
        soon("a new configuration", () => this.#extensions.forEach((one) => one.reconfigured?.()));
      },
      leave: (by, then) => {
        this.#retired ||= then === "retired";
        this.request({ op: "leave", by });
        this.#shouldRestart = then === "again";
      },
    };
    for (const extend of parts.extensions ?? []) {
      const extension = await extend(host);
      this.#extensions.push(extension);
      this.#recorder ??= extension.recorder;
      Object.assign(this.api, extension.api);
    }
  }

  /** Passes the engine's current timing to the components that derive their own intervals from it. */
  #propagateTiming(): void {
    const { intervalMs, detectionMs } = this.engine.timingInUse;
    this.#cloudCalls.detectionMs = detectionMs;
    this.#driver.inbox.intervalMs = intervalMs;
    this.#interconnect?.setHeartbeatInterval(intervalMs);
  }

  /** Adds to a heartbeat what only the agent knows. */
  #withAgentFields(heartbeat: Heartbeat): Heartbeat {
    const { reason, forced } = this.engine.state().leave;
    const wasAskedToLeave = reason?.kind === "asked-to-leave" && !forced && this.#fatalErrors.reason === undefined;
    const completed: Heartbeat = {
      ...heartbeat,
      ...defined({ marks: this.core.marks.forHeartbeat, onlineSince: this.#onlineTimes.forHeartbeat }),
      ...(wasAskedToLeave && { askedToLeave: true }),
    };
    const troubles = this.#troubles();
    return troubles.length > 0 ? { ...completed, troubles: troublesForHeartbeat(troubles) } : completed;
  }

  /** Returns the faults and waits of groups that only this server can observe. Heartbeats share them. */
  #troubles(): Trouble[] {
    const ofEngine = this.engine.queries.troubles();
    return [
      ...ofEngine,
      ...unsureMonitors(this.engine.state(), this.parts.config.monitors, ofEngine),
      ...awaitedChecks(this.engine.state()),
      ...requestedRestarts(this.engine.state()),
      ...this.#watchers.flatMap((watcher) => watcher.troubles?.() ?? []),
      ...this.#groups.orders.values().flatMap((orders) => orders.troubles()),
    ];
  }

  /** Resolves when the last notifications have been sent, or the time for them has run out. */
  #sendLastNotifications(): Promise<unknown> {
    if (this.#lastNotifications !== undefined) return this.#lastNotifications;
    const ms = notificationWaitMs(this.engine.state().groups.values(), this.#contexts.leaseLeftMs);
    const notifyExtensions = () => Promise.all(this.#extensions.map((one) => one.beforeFinalAction?.()));
    return this.#lastNotifications = ms > 0 ? atMost(ms, Promise.resolve().then(notifyExtensions)) : Promise.resolve();
  }

  #exit({ reason: why, final }: ExitCommand): () => void {
    this.#lastNotifications = this.#sendLastNotifications();
    const reason = clause(why);
    const ended = agentExitOf(reason, final === true || this.#retired, this.#shouldRestart, this.#fatalErrors.reason);
    const unguarded = unguardedGroups(this.engine);
    const isDownOrHandedOver = (group: string) => unguarded.includes(group) || this.engine.queries.kept(group);
    if ([...this.#groups.orders.keys()].every(isDownOrHandedOver)) return () => this.#finish(ended);
    // Some group may still be up, and its dead man's switch stops it only once this process has exited. So exit at
    // once, without waiting for the disk.
    this.#finish(
      final ? { status: EXIT_STATUS.finalAction, reason, left: true } : { status: EXIT_STATUS.forced, reason },
    );
    return () => {};
  }

  #diskFailed(thrown: unknown): void {
    const text = thrown instanceof Error ? thrown.message : String(thrown);
    this.journal.record([error({ kind: "state-lost", message: text })]);
    this.#finish({ status: EXIT_STATUS.forced, reason: `the agent can't persist its state: ${text}` });
  }

  /** Shuts down within a deadline, because the dead man's switches do nothing while this process lives. */
  async #close(ended: AgentExit): Promise<AgentExit> {
    await Promise.all([
      atMost(closeTimeoutMs(ended, this.parts.config.timing.stopMs), this.#componentsStopped = this.#stopComponents()),
      atMost(POWER_ACTION_WAIT_MS, this.#commands.power),
      this.#lastNotifications,
    ]);
    this.core.watchdog?.close();
    await Promise.all(this.#extensions.map((one) => one.end?.(isGracefulExit(ended))));
    this.#contexts.close();
    this.#fatalErrors.close();
    await this.core.state.close();
    return ended;
  }

  /**
   * Stops all components. Groups that are neither down nor frozen keep their dead man's switch, which fires after the
   * exit.
   */
  async #stopComponents(): Promise<void> {
    const lastWrite = this.#driver.stop();
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    const unguarded = unguardedGroups(this.engine);
    this.#scripts.close();
    await Promise.all([
      this.#monitors.close(),
      this.#arbiters.close(),
      ...this.#extensions.map((one) => one.close?.()),
      ...[...this.#groups.orders].map(async ([name, orders]) => {
        await orders.close();
        if (unguarded.includes(name)) await orders.disarm();
        else if (this.engine.queries.kept(name)) await this.#groups.handOver(name);
      }),
    ]);
    this.#onlineTimes.handOver(this.#contexts.remembered);
    await this.#background.settled();
    await this.parts.dropIns?.close();
    await this.#interconnect?.close();
    await Promise.all([
      this.journal.flush(),
      this.core.marks.saved(),
      this.#contexts.remembered.saved(),
      this.core.newResources.saved(),
      ...this.#extensions.map((one) => one.flush?.()),
    ]);
    await lastWrite;
  }
}

/** The components that an agent needs first, such as its persistent state, journal, clock, engine and watchdog. */
interface AgentCore {
  state: StateFile;
  journal: Journal;
  powerLog: PowerLog;
  powerReasons: PowerReasons;
  newResources: NewResources;
  clock: SystemClock;
  engine: Engine;
  watchdog: Watchdog | undefined;
  marks: ClusterMark;
}

/** Opens the core of an agent. Throws if the state directory or a required watchdog can't be used. */
async function openCore(parts: AgentParts): Promise<AgentCore> {
  const { config: { stateDir, cluster }, server, os, version } = parts;
  const state = await StateFile.open(stateDir, { cluster, server }, (dir) => os.facts?.(dir) ?? {}, version);
  try {
    const recovered = await state.load();
    await os.prepareSwitches?.(stateDir);
    const powerLog = await PowerLog.open(stateDir);
    const journal = new Journal(stateDir, server, parts.onJournal);
    recovered.warnings.forEach(journal.warn);
    const newResources = await NewResources.open(parts.config, recovered.state.voteRecords);
    const clock = new SystemClock();
    await loadWatchdogDriver(parts);
    const boot = await bootIdOf(parts);
    const marks = await ClusterMark.open(() => parts.config, () => parts.keys.accepted, recovered.remembers);
    const preexisting = await findPreexisting(parts.config, server, os, recovered.state.voteRecords);
    const found = { boot, machine: await machineIdsOf(parts), preexisting };
    const engine = newEngine(parts, recovered, found, clock.nowMs(), powerLog.count());
    await new FrozenDefinitions(stateDir, server).check(parts.config, (group) => engine.queries.adopts(group));
    const watchdog = await openWatchdog(parts, {
      nowMs: () => clock.nowMs(),
      leaseUntilMs: (group) => engine.leaseUntilMs(group),
      timing: (group) => engine.timing(group),
      timingInUse: () => engine.timingInUse,
      report: journal.warn,
    });
    const powerReasons = new PowerReasons(stateDir, server);
    return { state, journal, powerLog, powerReasons, newResources, clock, engine, watchdog, marks };
  } catch (thrown) {
    await state.close();
    throw thrown;
  }
}

/**
 * Creates the engine for a new run of the agent. `nowMs` is read from the clock that will drive its steps, and
 * `powerActions` is the number of shutdowns and reboots within the last hour.
 */
function newEngine(
  { config, server, noPower = false }: AgentParts,
  { state, remembers }: RecoveredState,
  { boot, ...found }: { boot: string | undefined } & Required<Pick<EngineStart, "machine" | "preexisting">>,
  nowMs: number,
  powerActions: number,
): Engine {
  return new Engine({
    spec: toSpec(config),
    me: server,
    incarnation: crypto.randomUUID(),
    durable: state,
    remembers,
    nowMs,
    seed: crypto.getRandomValues(new Uint32Array(1))[0]!,
    powerActions,
    noPower,
    ...found,
    ...defined({ boot }),
  });
}

/**
 * Returns the machine's boot ID. Returns undefined if the system has none, or if a watchdog resets the machine whenever
 * no agent runs. Without a boot ID, no group can be frozen on this server.
 */
async function bootIdOf({ config: { watchdog }, os, noPower }: AgentParts): Promise<string | undefined> {
  const device = watchdog === undefined || noPower ? null : os.watchdog(watchdog.device);
  const facts = await device?.facts().catch(() => undefined);
  return facts?.noWayOut ? undefined : os.boot?.();
}

/** Returns the identifiers by which peers distinguish this machine from a replacement, the most reliable first. */
async function machineIdsOf({ config: { stateDir, servers }, server, os }: AgentParts): Promise<string[]> {
  const { instance, uuid, installation } = await os.facts?.(stateDir) ?? {};
  const addresses = servers.find(({ name }) => name === server)!.interconnect.map(endpointText);
  return [
    ...Object.entries(defined({ instance, uuid, installation })).map(([kind, id]) => `${kind}:${id}`),
    ...addresses.map((address) => `address:${address}`),
  ];
}

declare module "./extension.ts" {
  interface AgentParts {
    /** Opens the other ports of this process, before the agent inherits a group or sends a heartbeat. */
    beforeJoin?(agent: Agent): Promise<void>;
  }
}
