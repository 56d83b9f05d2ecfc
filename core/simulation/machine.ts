/**
 * A simulated server: its own clock, a disk, power, its resources, and an engine while the agent runs. It executes the
 * engine's commands as the real agent does. It can be slow for a while: then disk writes take time, and events queue up
 * (`slow_processor.ts`). *True time* is the simulation's global time, as opposed to the machine's clock.
 *
 * @module
 */
import { Engine } from "../cluster/engine.ts";
import { type Command, type Event, isFencingProgress, type OperatorRequest, type Output } from "../cluster/events.ts";
import { groupsToRebuild } from "../cluster/reconfiguration/reload.ts";
import type { ConfigRevision, PreparedConfig } from "../cluster/reconfiguration/revision.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import { blockingObstacle } from "../cluster/protocol/obstacle.ts";
import type { Preexisting } from "../cluster/groups/adoption.ts";
import { NOTICE_HANG_MS } from "../cluster/recovery/hung_disk_state.ts";
import type { ClusterSpec } from "../cluster/spec.ts";
import {
  type DurableState,
  emptyDurableState,
  NEWEST_VERSION,
  versionOf,
  type Write,
} from "../cluster/votes/durable.ts";
import { checkedWork, type WorkConditions } from "./conditions.ts";
import { previousEvent, previousHeartbeat, previousSpec } from "./previous_release.ts";
import type { Random } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { SlowProcessor } from "./slow_processor.ts";
import type { MachineWorld } from "./machine_world.ts";
import { Violation } from "./trace.ts";
import { type InjectedFailures, ResourceOperations } from "./resource_operations.ts";

/** The maximum number of events queued for a stalled process. A socket's receive buffer is limited as well. */
const MAX_QUEUED_EVENTS = 200;
/** The duration of a write on a disk without latency. */
const NO_LATENCY: readonly [number, number] = [0, 0];
/** The same on a disk that hangs: longer than any history. */
const HUNG: readonly [number, number] = [1e9, 1e9];
/** The shortest sleep of a process, in milliseconds. */
const MIN_SLEEP_MS = 0.01;
/** The times for which an operator's move waits: for its target's probe, its answer, and its obstacle. */
const [WAITED_PROBE_TIMEOUT_MS, RECHECK_TIMEOUT_MS, OBSTACLE_WAIT_MS] = [2_500, 3_000, 500];

/** One server of the simulated world. */
export class Machine implements Server {
  engine: Engine | null = null;
  /** The groups whose service was already running here before Baton was installed. */
  readonly preexisting = new Map<string, Preexisting>();
  /** The rate of its clock in true time. The clock also has an offset that no other server knows. */
  rate = 1;
  offsetMs = 0;
  /** The true time until which it is stalled (SIGSTOP, a VM pause); -1 if it runs. */
  stalledUntilMs = -1;
  disk: DurableState | null = null;
  /** The range of the random duration of each disk write, in milliseconds. */
  syncMs: readonly [number, number] = NO_LATENCY;
  powered = true;
  /** The cluster key that its agent runs with, and the one in its key file. */
  key = 0;
  keyFile = 0;
  /** The server name that its agent uses. It may be configured with the name of another server. */
  as: string;
  /** True if its agent is started with `--no-power`. */
  noPower = false;
  /**
   * The newest cluster version (protocol level) that the installed Baton supports, and that the running one supports.
   */
  installedVersion = NEWEST_VERSION;
  supportedVersion = NEWEST_VERSION;
  /** Whether Baton 0.2.0 is installed, and whether it is the version that runs (`previous_release.ts`). */
  hasPrevious = false;
  isPrevious = false;
  /** True if it has been removed permanently. */
  retired = false;
  /** The monitors that the engine has started. */
  readonly monitors = new Set<string>();
  /** The committed configuration (its `cluster.yaml`), which its agent reads when it starts. */
  file: ClusterSpec;
  /** The configuration that its agent runs with. */
  spec: ClusterSpec;
  /** The generation and revision of the committed configuration, and the location of its witness (see `place`). */
  applied: { generation: number; revision?: ConfigRevision | undefined; place: number } = { generation: 0, place: 0 };
  /** A newer configuration on its disk that it could commit, and the agent run in which it coordinates that change. */
  prepared: PreparedConfig & { coordinatedInRun?: number } | undefined;
  /** The location of the witness that it uses. Each number stands for a separate set of records. */
  place = 0;
  /** The identifiers of the machine, such as its instance ID. Undefined: it can't be distinguished from another. */
  names: readonly string[] | undefined;
  /** True if it replaces the server whose name it uses, so that the others reach it under that name. */
  succeeds = false;
  /** Called for each engine step, before the step's heartbeat is sent. */
  onStep: ((events: readonly Event[], output: Output) => void) | undefined;
  /** The generation of the configuration that it runs with. */
  #runningGeneration = 0;
  #conditions: WorkConditions;
  readonly #operations: ResourceOperations;
  readonly #diskRandom: Random;
  readonly #spinCheck = new SpinCheck();
  /** The true time until which the whole machine sleeps. */
  #asleepUntilMs = -1;
  /** The total time that it has slept. */
  #sleptMs = 0;
  #runId = 0;
  #boots = 1;
  /** The delay until the next agent starts, if the agent is being restarted. */
  #restartDelayMs: number | undefined;
  readonly #powerActions: PowerActions;
  #wakeMs = Infinity;
  #queuedEvents: Event[] = [];
  readonly #processor: SlowProcessor;
  /** The write that is in flight on a slow disk. */
  #writing: Write | null = null;

  constructor(
    public name: string,
    private readonly world: MachineWorld,
    conditions: WorkConditions,
    file = world.spec,
  ) {
    this.#conditions = checkedWork(conditions);
    this.file = file;
    this.spec = file;
    this.as = name;
    this.#operations = new ResourceOperations(this, world, world.streams(`work ${name}`));
    this.#diskRandom = world.streams(`disk ${name}`);
    this.#powerActions = new PowerActions(this, world);
    this.#processor = new SlowProcessor(this, world.batchesEvents, (event, earlier) => this.#step(event, earlier));
  }

  /**
   * Identifies the agent's run. Changes at each start and exit, so that responses to an earlier process are dropped.
   */
  get runId(): number {
    return this.#runId;
  }

  get conditions(): WorkConditions {
    return this.#conditions;
  }

  set conditions(conditions: WorkConditions) {
    this.#conditions = checkedWork(conditions);
  }

  /** Group -> resources that are up. */
  get upResources(): ReadonlyMap<string, Set<string>> {
    return this.#operations.upResources;
  }

  /** The injected failures of operations on resources. */
  get injectedFailures(): InjectedFailures {
    return this.#operations.injectedFailures;
  }

  /** The time on this server's clock at the present true time of the world. */
  get clockMs(): number {
    return this.offsetMs + this.world.nowMs * this.rate;
  }

  /** The duration of each step of the agent, in milliseconds. It counts as part of its stalls. */
  get stepMs(): number {
    return this.#processor.stepMs;
  }

  set stepMs(ms: number) {
    this.#processor.stepMs = ms;
  }

  get running(): boolean {
    return this.engine !== null;
  }

  get isWriting(): boolean {
    return this.#writing !== null;
  }

  get stalled(): boolean {
    return this.world.nowMs < this.stalledUntilMs;
  }

  /** The remaining time of its stall, in milliseconds. */
  get stalledForMs(): number {
    return Math.max(0, this.stalledUntilMs - this.world.nowMs);
  }

  get asleep(): boolean {
    return this.world.nowMs < this.#asleepUntilMs;
  }

  active(group: string): boolean {
    return (this.upResources.get(group)?.size ?? 0) > 0;
  }

  canAct(group: string): boolean {
    return this.#operations.acting(group).length > 0;
  }

  /** Simulates an outsider unfreezing the services that are paused here. */
  unfreezeExternally(): void {
    if (!this.asleep) this.#operations.unfreezeExternally();
  }

  get boots(): number {
    return this.#boots;
  }

  get uptimeMs(): number {
    return Math.max(this.world.nowMs, this.#asleepUntilMs) - this.#sleptMs;
  }

  *resources(): Iterable<[resource: string, group: string]> {
    for (const group of this.#operations.groups) {
      for (const resource of this.#operations.acting(group)) yield [resource, group];
    }
  }

  hasQueuedVerdict(monitor: string): boolean {
    return this.#processor.hasVerdict(monitor);
  }

  hasQueuedEvent(type: Event["type"]): boolean {
    return this.#processor.hasEvent(type);
  }

  /** Restarts the agent as systemd does. The next one starts `restartDelayMs` after this one has exited. */
  restartAgent(restartDelayMs: number): void {
    if (!this.engine) return;
    this.#restartDelayMs = restartDelayMs;
    const keep = this.spec === this.file ? this.spec.groups.map(({ name }) => name) : [];
    this.deliver({ type: "operator", request: { op: "leave", by: "systemd", keep } });
  }

  /** Passes an operator's move to the engine as the agent does: unless it is forced, its target probes AWS first. */
  requestMove(request: Extract<OperatorRequest, { op: "move" }>): void {
    const { runId, engine } = this, { group, to } = request;
    const { carrier, servers = [] } = engine?.view().groups.find(({ name }) => name === group) ?? {};
    const target = this.world.machines.find(({ as }) => as === to);
    const isProbed = !request.force && !this.isPrevious && engine?.queries.needsCloud(group) && carrier !== to &&
      servers.some(({ name, ready }) => name === to && ready);
    if (!isProbed || !(target instanceof Machine)) return void this.deliver({ type: "operator", request });
    const obstacle = () => blockingObstacle(engine!.view().servers.find(({ name }) => name === to)?.obstacles, group);
    const hadFailed = obstacle() !== undefined;
    let isSent = false, hasFailed = false;
    const askedRunId = target.running ? target.runId : undefined;
    // The agent refuses the move if the obstacle of a failed probe does not arrive, or if the agent that it asked is gone.
    const isUnheard = (): boolean =>
      (hasFailed && obstacle() === undefined) || !target.running || target.runId !== askedRunId;
    const send = (force: boolean): void => {
      if (!isSent && runId === this.#runId && !isUnheard()) {
        this.deliver({ type: "operator", request: { ...request, force } });
      }
      isSent = true;
    };
    this.after(RECHECK_TIMEOUT_MS + OBSTACLE_WAIT_MS, () => send(false));
    if (target.isPrevious) return send(false);
    target.#operations.addresses.probe(
      group,
      (reaches) => {
        hasFailed = !reaches;
        if (reaches) send(hadFailed);
        else this.after(OBSTACLE_WAIT_MS, () => send(false));
      },
      WAITED_PROBE_TIMEOUT_MS,
    );
  }

  isResourceUp(group: string, resource: string): boolean {
    return this.upResources.get(group)?.has(resource) ?? false;
  }

  guarded(group: string): boolean {
    return this.#operations.guarded(group);
  }

  /** True if it uses the name of another server without replacing it. */
  get isImpostor(): boolean {
    return this.as !== this.name && !this.succeeds;
  }

  /** Boots the machine if necessary and starts the agent. */
  start(): void {
    if (this.engine || this.retired || !this.file.servers.includes(this.as)) return;
    if (!this.powered) this.#boots += 1;
    this.powered = true;
    this.#restartDelayMs = undefined;
    this.spec = this.file;
    this.place = this.applied.place;
    this.key = this.keyFile;
    // Baton refuses state from a newer version, in which case the operator reinstalls the newer one.
    this.supportedVersion = Math.max(this.installedVersion, versionOf(this.disk ?? emptyDurableState()));
    this.#runId += 1;
    this.#queuedEvents = [];
    this.stalledUntilMs = -1;
    this.isPrevious = this.hasPrevious;
    this.engine = new (this.isPrevious ? this.world.previousEngine : Engine)({
      spec: this.isPrevious ? previousSpec(this.spec) : this.spec,
      me: this.as,
      incarnation: `${this.name}-${this.succeeds ? "new-" : ""}${this.#runId}`,
      durable: this.disk ?? emptyDurableState(),
      remembers: this.disk !== null,
      nowMs: this.clockMs,
      seed: this.world.seedFor(`${this.name} ${this.#runId}`),
      powerActions: this.#powerActions.count(),
      noPower: this.noPower,
      speaks: this.supportedVersion,
      boot: `${this.name}-boot-${this.#boots}`,
      ...(this.names && { machine: this.names }),
      ...(this.preexisting.size > 0 && { preexisting: Object.fromEntries(this.preexisting) }),
    });
    this.#wakeMs = Infinity;
    this.#runningGeneration = 0;
    if (this.disk === null) this.#operations.addresses.forget();
    this.#operations.addresses.recall();
    if (this.applied.generation > 0 || this.prepared) this.reportGeneration();
    else this.deliver({ type: "tick" });
    if (this.injectedFailures.misconfigured.size > 0) this.setMisconfigured([...this.injectedFailures.misconfigured]);
    this.#operations.startUp();
    for (const mirror of this.world.mirrors.values()) mirror.poll(this);
  }

  /** Sets the resources that are misconfigured here, and so have never been online. */
  setMisconfigured(resources: readonly string[]): void {
    this.injectedFailures.misconfigured = new Set(resources);
    this.deliver({ type: "new-resources", resources });
  }

  /** True if an event would have to wait for the processor. */
  get isBusy(): boolean {
    return this.#processor.busy;
  }

  /** Applies the committed configuration to the running agent, without a restart. */
  applyConfig(): void {
    const rebuiltGroups = groupsToRebuild(this.file, this.spec);
    this.spec = this.file;
    this.deliver({ type: "file", spec: this.file });
    if (this.applied.generation > 0) this.reportGeneration();
    for (const name of rebuiltGroups) this.#operations.startupCleanup(name);
  }

  /** Reports the committed, running and prepared configurations to the engine. */
  reportGeneration(): void {
    const { generation: has, revision } = this.applied;
    if (this.spec === this.file) this.#runningGeneration = has;
    const prepared = this.prepared?.coordinatedInRun === this.#runId ? undefined : this.prepared;
    this.deliver({
      type: "generation",
      has,
      runs: this.#runningGeneration,
      ...revision && { edition: revision },
      ...prepared && { prepared },
    });
  }

  /** Kills the agent at once (kill -9). The dead man's switch takes the groups down before another server may begin. */
  kill(): void {
    if (!this.engine) return;
    this.#operations.extendSwitchDeadlines();
    this.#die();
    this.#loseWrite();
    this.#operations.fireAllSwitches();
  }

  /** Cuts the machine's power, which stops everything on it. */
  crash(keepDisk = true): void {
    this.#die();
    this.powered = false;
    this.#operations.powerOff();
    this.preexisting.clear();
    this.#loseWrite();
    if (keepDisk) return;
    this.disk = null;
    this.prepared = undefined;
    this.applied = { generation: 0, place: this.applied.place };
  }

  /**
   * Stalls the machine for `forMs`. `eventsFirst`: afterwards the engine gets the queued events before a clock tick.
   */
  stall(forMs: number, eventsFirst = false): void {
    if (!this.engine || this.stalled) return;
    const ms = this.#minusStepTime(forMs);
    this.#stallFor(ms, (queued) => eventsFirst ? [...queued, { type: "tick" }] : [{ type: "tick" }, ...queued]);
  }

  /**
   * Stalls only the agent, for any length of time, while the machine keeps running. Once a lease has been expired for
   * `pauseMs` and the agent does not respond, its dead man's switches take the groups down.
   */
  hang(ms: number): void {
    if (!this.engine || this.stalled) return;
    this.#operations.onAgentHang(ms + this.stepMs);
    this.stall(ms);
  }

  /** Puts the machine to sleep: it and its clock stop, while true time goes on. */
  sleep(forMs: number): void {
    if (!this.engine || this.stalled) return;
    const ms = this.#minusStepTime(forMs);
    this.#sleptMs += ms;
    this.#asleepUntilMs = this.world.nowMs + ms;
    this.#stallFor(ms, (queued) => {
      this.offsetMs -= ms * this.rate;
      // Packets from the network are lost.
      return [{ type: "suspended", forMs: ms }, ...queued.filter(({ type }) => type !== "heartbeat")];
    });
  }

  /**
   * Keeps the agent from running for `ms`. `events` maps the queued events to those that the engine gets afterwards.
   */
  #stallFor(ms: number, events: (queued: Event[]) => Event[]): void {
    this.stalledUntilMs = this.world.nowMs + ms;
    const runId = this.#runId;
    this.world.after(ms, () => {
      if (runId !== this.#runId) return;
      const due = events(this.#queuedEvents);
      this.#queuedEvents = [];
      this.stalledUntilMs = -1;
      for (const event of due) if (runId === this.#runId) this.deliver(event);
    });
  }

  /** Runs a callback after this machine has been awake for `ms` of true time. */
  after(ms: number, run: () => void): void {
    const sleptMs = this.#sleptMs;
    this.world.after(ms, () => {
      const moreMs = this.#sleptMs - sleptMs;
      if (moreMs > 0) this.after(moreMs, run);
      else run();
    });
  }

  /** Passes an event to the engine and executes the resulting commands. */
  deliver(event: Event): Output | undefined {
    if (!this.engine) return undefined;
    if (this.stalled) {
      if (event.type !== "heartbeat" || this.#queuedEvents.length < MAX_QUEUED_EVENTS) this.#queuedEvents.push(event);
      return undefined;
    }
    return this.#processor.busy ? this.#processor.enqueue(event) : this.#step(event);
  }

  #step(original: Event, earlier: readonly Event[] = []): Output | undefined {
    if (!this.engine) return undefined;
    const event = this.isPrevious ? previousEvent(original) : original;
    for (const one of earlier) this.world.observe(this, one, { commands: [], reasons: [], wakeMs: this.clockMs }, true);
    const output = isFencingProgress(event) && !this.isPrevious
      ? this.engine.step({ type: "tick" }, this.clockMs, [...earlier, event])
      : this.engine.step(event, this.clockMs, earlier);
    for (const one of [...earlier, event]) if (one.type === "swept" && !one.failure) this.preexisting.delete(one.group);
    for (const command of output.commands) if (command.do === "activate") this.#adoptPreexisting(command.group);
    this.#spinCheck.afterStep(this.name, output, this.clockMs);
    this.world.observe(this, event, output);
    this.onStep?.([...earlier, event], output);
    this.#operations.addresses.stepped();
    this.#operations.extendSwitchDeadlines();
    const runId = this.#runId;
    const { persist } = output;
    // The power may fail during the write. Everything that did not wait for the disk has been sent by then.
    const isWriteTorn = persist !== undefined && this.world.tornWriteChance > 0 &&
      this.#diskRandom.chance(this.world.tornWriteChance);
    const isWriteImmediate = persist !== undefined && !isWriteTorn && this.syncMs[1] <= 0;
    if (isWriteImmediate) this.disk = persist.state;
    else if (persist) this.#writing = persist;
    if (output.heartbeat) {
      this.world.broadcast(
        this,
        this.#withGeneration(this.isPrevious ? previousHeartbeat(output.heartbeat) : output.heartbeat),
      );
    }
    for (const command of output.commands) {
      this.#execute(command);
      if (runId !== this.#runId) return output; // The machine is off now.
    }
    this.#wakeAt(output.wakeMs);
    if (isWriteTorn) this.#crashDuringWrite();
    else if (isWriteImmediate) this.deliver({ type: "written", number: persist.number });
    else if (persist) this.#sync(persist);
    return output;
  }

  /** Adds the configuration's generation, as an agent does. The model needs it only for vote transfers. */
  #withGeneration(heartbeat: Heartbeat): Heartbeat {
    const { generation } = this.applied;
    if (generation === 0 || !heartbeat.voteTransfer.give) return heartbeat;
    return { ...heartbeat, file: { generation, digest: "", running: "" } };
  }

  /**
   * Records that a start adopts the service that was running on this machine before Baton was installed. Checks that no
   * other server with a running agent still has such a service.
   */
  #adoptPreexisting(group: string): void {
    this.preexisting.delete(group);
    const other = this.world.machines.find(({ engine, preexisting }) => engine && preexisting.has(group));
    if (other) throw new Violation(`${this.name} starts ${group} beside the copy that runs on ${other.name}`);
  }

  /** Performs a write on a slow disk. */
  #sync(write: Write): void {
    const runId = this.#runId;
    this.after(this.#diskRandom.between(...this.syncMs), () => {
      if (runId !== this.#runId || this.#writing !== write) return;
      this.disk = write.state;
      this.#writing = null;
      this.deliver({ type: "written", number: write.number });
    });
  }

  /** Lets the disk hang until it is healed. The agent's test write notices that. */
  hangDisk(): void {
    this.syncMs = HUNG;
    this.after(this.#diskRandom.between(0, NOTICE_HANG_MS), () => {
      if (!this.isPrevious) this.deliver({ type: "disk-stalled" });
    });
  }

  /** Makes the disk fast again. A pending write completes now. */
  healDisk(): void {
    this.syncMs = NO_LATENCY;
    const write = this.#writing;
    if (!write || !this.engine) return;
    this.disk = write.state;
    this.#writing = null;
    this.deliver({ type: "written", number: write.number });
  }

  /** Interrupts a pending write, which may or may not have reached the disk. */
  #loseWrite(): void {
    if (this.#writing && this.#diskRandom.chance(0.5)) this.disk = this.#writing.state;
    this.#writing = null;
  }

  /** Shortens a stall by the step time of a slow server, so that both together last `ms`. */
  #minusStepTime(ms: number): number {
    return Math.max(MIN_SLEEP_MS, ms - this.stepMs);
  }

  #crashDuringWrite(): void {
    this.crash();
    this.world.restartLater(this);
  }

  #die(): void {
    this.engine = null;
    this.#runId += 1;
    this.#operations.abandon();
    this.#queuedEvents = [];
    this.#processor.abandon();
    this.monitors.clear();
    this.stalledUntilMs = -1;
  }

  #wakeAt(clockMs: number): void {
    const dueMs = Math.max(this.world.nowMs + MIN_SLEEP_MS, (clockMs - this.offsetMs) / this.rate);
    if (dueMs >= this.#wakeMs && this.#wakeMs > this.world.nowMs) return;
    this.#wakeMs = dueMs;
    const runId = this.#runId;
    this.world.after(dueMs - this.world.nowMs, () => {
      if (runId !== this.#runId || this.#wakeMs !== dueMs) return;
      this.#wakeMs = Infinity;
      this.deliver({ type: "tick" });
    });
  }

  #execute(command: Command): void {
    this.world.services?.onCommand(this, command);
    switch (command.do) {
      case "activate":
        return this.#operations.activate(command);
      case "deactivate":
        return this.#operations.deactivate(command);
      case "emergency-stop":
        return this.#operations.selfFence(command);
      case "resume":
        return this.#operations.resume(command);
      case "guard":
        return this.#operations.guard(command.group, command.armed);
      case "sweep":
        return this.#operations.startupCleanupBlocked(command.group);
      case "retime":
        return this.#operations.retime(command);
      case "witness-read":
      case "witness-write":
        return this.world.witness.request(this, command);
      case "fence":
        return this.world.fence.fence(this, command);
      case "resume-writes":
        return this.world.mirrors.get(command.group)?.resume(this, command.held);
      case "outdate":
        return this.world.mirrors.get(command.group)?.outdate(this);
      case "monitor":
        return this.#monitor(command);
      case "repair":
        return this.#operations.addresses.repair(command.monitor);
      case "reconcile":
        return this.#operations.addresses.reconcile(command);
      case "probe":
        return this.#operations.addresses.probe(
          command.group,
          (reaches) => this.deliver({ type: "probed", group: command.group, reaches }),
        );
      case "script":
        return this.#operations.script(command);
      case "power":
        this.world.note(this, `The machine goes down (${command.action}).`);
        if (command.counts) this.#powerActions.add();
        this.crash();
        if (command.action === "reboot" && this.world.rebootMs !== null) {
          this.world.after(this.world.rebootMs, () => this.start());
        } else this.world.restartLater(this);
        return;
      case "exit":
        if (this.engine) {
          this.world.note(this, "The agent ends.");
          this.#operations.leave();
          this.kill();
          if (this.#restartDelayMs === undefined) this.world.restartLater(this);
          else this.world.after(this.#restartDelayMs, () => this.start());
        }
        return;
    }
  }

  #monitor({ monitor, run }: Extract<Command, { do: "monitor" }>): void {
    if (!run) return void this.monitors.delete(monitor);
    this.monitors.add(monitor);
    const spec = this.spec.monitors.find(({ name }) => name === monitor);
    if (!spec || !this.world.cloud) return;
    const { addresses } = this.#operations, { repairs } = spec;
    if (repairs && addresses.has(repairs.group, repairs.resource)) addresses.watch(spec);
    else this.world.cloud.watch(this, spec);
  }
}

/** The time for which a shutdown or reboot by a final action counts, in milliseconds. */
const WINDOW_MS = 3_600_000;

/** Counts the final actions that shut down or rebooted a machine. The count survives a reboot. */
class PowerActions {
  /** In true time. */
  #atMs: number[] = [];

  constructor(private readonly machine: Server, private readonly world: WorldView) {}

  /** Records an action at the current time. */
  add(): void {
    this.#atMs.push(this.world.nowMs);
  }

  /** Counts the actions of the last hour. The engine is notified when the count drops. */
  count(): number {
    this.#atMs = this.#atMs.filter((ms) => this.world.nowMs - ms < WINDOW_MS);
    const [oldest] = this.#atMs;
    const { runId } = this.machine;
    if (oldest !== undefined) {
      this.world.after(oldest + WINDOW_MS - this.world.nowMs, () => {
        if (runId === this.machine.runId) this.machine.deliver({ type: "power-actions", count: this.count() });
      });
    }
    return this.#atMs.length;
  }
}

// Checks that an engine never spins. An engine that asks to be woken at once would keep a processor busy. Servers that
// answer every heartbeat with a heartbeat would talk without end. Either would also stop virtual time.

/**
 * The largest number of heartbeats that one server may send within a second. The busiest of 4,000 random histories sent
 * 30, an idle one sends 5.
 */
const MAX_HEARTBEATS_PER_SECOND = 300;

/** Watches the wake-ups and heartbeats of one engine. */
export class SpinCheck {
  #secondMs = -Infinity;
  #heartbeats = 0;

  /** Runs after each step; `clockMs` is the time that the engine was given. Throws a {@link Violation}. */
  afterStep(name: string, { wakeMs, heartbeat }: Output, clockMs: number): void {
    if (wakeMs <= clockMs) {
      throw new Violation(`${name} asks to be woken at once, again and again, at its ${clockMs} ms`);
    }
    if (!heartbeat) return;
    if (clockMs - this.#secondMs >= 1_000 || clockMs < this.#secondMs) {
      this.#secondMs = clockMs;
      this.#heartbeats = 0;
    }
    this.#heartbeats += 1;
    if (this.#heartbeats > MAX_HEARTBEATS_PER_SECOND) {
      throw new Violation(
        `${name} sends more than ${MAX_HEARTBEATS_PER_SECOND} heartbeats within a second, by its ${clockMs} ms`,
      );
    }
  }
}
