/**
 * Simulates a whole cluster in one thread and in virtual time. The engines are real, and everything around them is
 * simulated. The world tracks which resources are really up on which server, and checks the invariants whenever this
 * changes.
 *
 * @module
 */
import { Engine } from "../cluster/engine.ts";
import type { Event, Output } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { ClusterSpec } from "../cluster/spec.ts";
import { MAX_RELAXATIONS } from "../cluster/stopping/last_resort.ts";
import { joinedDurableState } from "../cluster/votes/durable.ts";
import { Cloud } from "./cloud.ts";
import { HEALTHY_WORK, type WorkConditions } from "./conditions.ts";
import { Fence } from "./fence.ts";
import { FenceInvariants } from "./fence_invariants.ts";
import { Invariants, type ViolationRecord } from "./invariants.ts";
import { Machine } from "./machine.ts";
import { Mirror } from "./mirror.ts";
import { Network, type NetworkConditions } from "./network.ts";
import { type Random, seedOf, type Streams, streamsOf } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { type ServiceFault, Services } from "./services.ts";
import type { MachineWorld } from "./machine_world.ts";
import type { ReleaseFaults } from "./early_releases.ts";
import { TieBreaker, WitnessStore } from "./witness_store.ts";
import { type Line, Violation } from "./trace.ts";
import { HeartbeatDelivery } from "./heartbeat_delivery.ts";
import { sealedOptions } from "./options.ts";

/** The simulated world. */
export class World implements MachineWorld {
  nowMs = 0;
  machines: readonly Machine[];
  /** The source of all random numbers. */
  readonly streams: Streams;
  readonly network: Network;
  readonly held: HeldHeartbeats = new HeldHeartbeats();
  readonly tieBreaker: TieBreaker;
  readonly witness: WitnessStore;
  readonly fence: Fence;
  readonly delivery: HeartbeatDelivery = new HeartbeatDelivery();
  /** Null if the routes of addresses are not simulated. */
  cloud: Cloud | null = null;
  readonly mirrors: ReadonlyMap<string, Mirror>;
  /** Null if services are not simulated: monitors then only report the verdicts that a caller injects. */
  services: Services | null = null;
  readonly invariants: Invariants;
  readonly fenceInvariants: FenceInvariants = new FenceInvariants(this);
  /** The engine of the servers that run Baton 0.2.0 (`previous_release.ts`). */
  previousEngine: typeof Engine = Engine;
  /** The ongoing service faults. Removing an entry ends the fault. */
  readonly serviceFaults = new Set<ServiceFault>();
  /** The probability that a machine loses its power during a write to disk. */
  tornWriteChance = 0;
  /** The share of the losses of power that EC2 reports as terminations. */
  terminated = 0;
  unfinishedStarts = 0;
  /** The range of the time for which the job of an unfinished start goes on. */
  startJobMs: readonly [number, number] = [1, 4_000];
  /** The time for which a machine that went down stays down. Null: until somebody starts it. */
  downMs: [number, number] | null = null;
  /** The time from a reboot until the agent runs again. Null: `downMs` applies. */
  rebootMs: number | null = null;
  /** Called after every event, to inspect the world. */
  observer: (() => void) | null = null;
  /** The trace so far. It is only recorded if `keepTrace` is set. */
  readonly trace: Line[] = [];
  keepTrace = false;
  #releases: ReleaseFaults | null = null;
  readonly #schedule = new Schedule();
  readonly #relaxationInvariant: RelaxationInvariant = new RelaxationInvariant(this);
  readonly #downtimeRandom: Random;

  /**
   * `conditions` are the initial conditions of every machine. All random numbers come from `seed`, or from `random`
   * alone if it is given; the engines' own seeds always come from `seed`.
   */
  constructor(
    /** The latest configuration. New machines run with it, and the invariants are checked for its groups. */
    public spec: ClusterSpec,
    private readonly seed: number,
    private readonly conditions: WorkConditions = HEALTHY_WORK,
    random?: Random,
  ) {
    this.streams = random ? () => random : streamsOf(seed);
    this.network = new Network(this.streams);
    this.tieBreaker = new TieBreaker(this);
    this.witness = new WitnessStore(this);
    this.fence = new Fence(this);
    this.invariants = new Invariants(this);
    this.#downtimeRandom = this.streams("down");
    this.machines = [];
    this.mirrors = new Map(
      spec.groups.filter(({ mirrored }) => mirrored).map(({ name, resources, servers }) => {
        const [a, b] = servers;
        if (!resources[0] || a === undefined || b === undefined) throw new Error(`${name} can't be mirrored`);
        return [name, new Mirror(this, name, resources[0].name, [a, b])];
      }),
    );
    for (const name of spec.servers) this.addMachine(name);
  }

  /** Adds a server, which is off until it is started. */
  addMachine(name: string, config: ClusterSpec = this.spec): Machine {
    const machine = new Machine(name, this, this.conditions, config);
    this.machines = [...this.machines, machine];
    if (config.tieBreaker) this.tieBreaker.startProbing(machine);
    return machine;
  }

  /** Removes a server permanently. */
  retire(name: string): void {
    const machine = this.machine(name);
    machine.crash();
    machine.retired = true;
    this.invariants.recordRemoval(name);
    this.machines = this.machines.filter((other) => other !== machine);
  }

  /**
   * Simulates routes from now on: activating an address changes its route, and monitors whose target is an address poll
   * that route.
   */
  enableCloud(): Cloud {
    return this.cloud ??= new Cloud(this);
  }

  /** Simulates services from now on, and the monitors that starts and failbacks wait for. */
  enableServices(): Services {
    return this.services ??= new Services(this);
  }

  machine(name: string): Machine {
    const machine = this.machines.find((candidate) => candidate.name === name);
    if (!machine) throw new Error(`there is no server ${name} in this world`);
    return machine;
  }

  /**
   * True if queued events share one engine step, and false if each has its own. Real agents vary between these
   * extremes, so each gets half of the seeds.
   */
  get batchesEvents(): boolean {
    return seedOf(this.seed, "queue") % 2 === 1;
  }

  /** Returns the seed for the engine of one agent run. Seeds differ even in a world where nothing else is random. */
  seedFor(run: string): number {
    return seedOf(this.seed, `engine ${run}`);
  }

  after(ms: number, run: () => void): void {
    this.#schedule.at(this.nowMs + ms, run);
  }

  /** Lets `ms` pass. */
  run(ms: number): void {
    this.runUntil(this.nowMs + ms);
  }

  /** Lets time pass until `untilMs`. */
  runUntil(untilMs: number): void {
    while (this.#schedule.nextMs <= untilMs) {
      const next = this.#schedule.pop();
      if (!next) break;
      this.nowMs = Math.max(this.nowMs, next.ms);
      next.run();
      this.invariants.recheck();
      this.observer?.();
    }
    this.nowMs = Math.max(this.nowMs, untilMs);
  }

  startAll(): void {
    for (const machine of this.machines) machine.start();
  }

  get networkConditions(): NetworkConditions {
    return this.network.conditions;
  }

  set networkConditions(networkConditions: NetworkConditions) {
    this.network.conditions = networkConditions;
  }

  /** The faults of the messages with which a dead man's switch releases its group early. Null: it sends none. */
  get releases(): ReleaseFaults | null {
    return this.#releases;
  }

  set releases(faults: ReleaseFaults | null) {
    const known = { lossRate: true, delayRate: true, replayRate: true, spuriousFiringRate: true };
    this.#releases = faults && sealedOptions("the faults of early releases", faults, known);
  }

  /** The number of heartbeats sent so far. */
  get heartbeats(): number {
    return this.network.heartbeats;
  }

  get tolerated(): ViolationRecord[] | null {
    return this.invariants.tolerated;
  }

  set tolerated(tolerated: ViolationRecord[] | null) {
    this.invariants.tolerated = tolerated;
  }

  /** Cuts the link from `from` to `to`, in that direction only. */
  cut(from: string, to: string): void {
    this.network.cut(from, to);
  }

  /** Restores the link from `from` to `to`. */
  restore(from: string, to: string): void {
    this.network.restore(from, to);
  }

  /**
   * Connects everything: the servers with each other, and with the tie-breaker, the witness, the fence and the cloud.
   */
  heal(): void {
    this.network.heal();
    this.held.heal();
    this.delivery.heal();
    this.tieBreaker.heal();
    this.witness.heal();
    this.fence.heal();
    this.cloud?.heal();
    for (const mirror of this.mirrors.values()) mirror.heal();
  }

  /** Sets whether `server` reaches the tie-breaker. */
  setTieBreakerReachable(server: string, reached: boolean): void {
    this.tieBreaker.setReachable(server, reached);
  }

  broadcast(from: Server, heartbeat: Heartbeat): void {
    for (const to of this.machines) {
      if (to === from) continue;
      const arrive = this.delivery.sent(from, to, heartbeat);
      if (!arrive || this.held.keep(from.name, to.name, { heartbeat, arrive })) continue;
      this.network.send(from.name, to.name, (delayMs) => this.after(delayMs, arrive));
    }
  }

  restartLater(machine: Server): void {
    if (this.downMs === null) return;
    this.after(this.#downtimeRandom.between(...this.downMs), () => machine.start());
  }

  observe(machine: Server, event: Event, output: Output, isBeforeStep = false): void {
    this.invariants.checkReasons(machine, output.reasons);
    this.invariants.checkVersions(machine, output);
    this.invariants.checkFreezeReasons(machine, output);
    this.invariants.checkHandover(machine, output);
    this.#relaxationInvariant.afterStep(machine, event, output);
    this.fenceInvariants.afterStep(machine, event, output, isBeforeStep);
    this.services?.afterStep(machine, event, output);
    if (!this.keepTrace) return;
    for (const reason of output.reasons) this.trace.push({ ms: this.nowMs, server: machine.name, reason });
  }

  /** Adds to the trace something that happened to a machine and that no engine reports. */
  note(machine: Server, text: string): void {
    if (this.keepTrace) {
      this.trace.push({
        ms: this.nowMs,
        server: machine.name,
        reason: { kind: "world", code: "world", level: "info", text },
      });
    }
  }

  /** Adds to the trace a message that concerns no particular machine. */
  log(text: string): void {
    if (this.keepTrace) {
      this.trace.push({ ms: this.nowMs, server: "", reason: { kind: "world", code: "world", level: "info", text } });
    }
  }

  /** Returns whether all servers run and have received each other's heartbeats. */
  haveAllMet(): boolean {
    return this.machines.every(({ name, engine }) =>
      engine?.view().servers.every((server) => server.name === name || server.silentMs !== null) ?? false
    );
  }

  /** Gives servers that have never run a stored state as if they had already been in contact with each other. */
  markAllMet(): void {
    const version = Math.min(...this.machines.map(({ installedVersion }) => installedVersion));
    for (const machine of this.machines) machine.disk ??= joinedDurableState(machine.as, version);
  }

  /** Returns the servers on which the group is online, according to their engines. */
  online(group: string): string[] {
    return this.machines.filter(({ engine }) => engine?.queries.status(group) === "online").map(({ name }) => name);
  }
}

// Heartbeats that are held in transit until a test delivers or drops them, one by one. This is for tests in which the
// order of messages matters.

/** A heartbeat that is held in transit. */
export interface HeldHeartbeat {
  heartbeat: Heartbeat;
  /** Delivers it now. */
  arrive: () => void;
}

/** All held heartbeats. */
class HeldHeartbeats {
  /** The links, `a>b`, on which heartbeats are held, each with its heartbeats, oldest first. */
  readonly #links = new Map<string, HeldHeartbeat[]>();

  /** Holds everything that `from` sends to `to` from now on. */
  hold(from: string, to: string): void {
    const link = `${from}>${to}`;
    if (!this.#links.has(link)) this.#links.set(link, []);
  }

  /** Holds a heartbeat that is sent now. Returns false if this link holds none, so that the caller delivers it. */
  keep(from: string, to: string, held: HeldHeartbeat): boolean {
    const waiting = this.#links.size > 0 ? this.#links.get(`${from}>${to}`) : undefined;
    waiting?.push(held);
    return waiting !== undefined;
  }

  /** Removes and returns the oldest held heartbeat of a link; undefined if there is none. */
  next(from: string, to: string): HeldHeartbeat | undefined {
    return this.#links.get(`${from}>${to}`)?.shift();
  }

  /** Stops holding heartbeats, and drops those that are held. */
  heal(): void {
    this.#links.clear();
  }
}

// The invariant that Baton does not cut a stop short while no other server can take the group. Self-fencing after an
// expired lease must be relaxed into an ordinary stop in the step in which a majority acknowledges a heartbeat sent
// since it began. The exception is a stop that loses its lease repeatedly while another server waits
// (`last_resort.ts`).

/** The self-fencing stops of one agent run. */
interface Stops {
  runId: number;
  /** Group -> when its lease ended, on the clock of the machine. */
  sinceMs: Map<string, number>;
  /** Group -> how often its self-fencing was relaxed into an ordinary stop since the group was last acquired. */
  relaxed: Map<string, number>;
  /** True once a final action has begun, which can't be cancelled. */
  hasFinalAction: boolean;
}

/** The tolerance for rounding errors when comparing times, in milliseconds. */
const EPSILON_MS = 0.001;

/** Tracks the self-fencing of all servers. */
class RelaxationInvariant {
  readonly #stops = new Map<Server, Stops>();

  constructor(private readonly world: WorldView) {}

  #expectNoReadyStandby({ engine, as: agentName, name }: Server, group: string): void {
    const { servers = [] } = engine?.view().groups.find((one) => one.name === group) ?? {};
    if (!servers.some((server) => server.name !== agentName && server.ready)) return;
    throw new Violation(
      `${name} gives the stop of ${group} more time again and again, at ${this.world.nowMs.toFixed(1)} ms`,
    );
  }

  /** Checks the invariant after a step of an engine. */
  afterStep(machine: Server, event: Event, { reasons, commands }: Output): void {
    const { engine, runId } = machine;
    let stops = this.#stops.get(machine);
    if (stops?.runId !== runId) {
      this.#stops.set(machine, stops = { runId, sinceMs: new Map(), relaxed: new Map(), hasFinalAction: false });
    }
    for (const reason of reasons) {
      if (reason.kind === "lease-lost" && !reason.pauses) stops.sinceMs.set(reason.group, machine.clockMs);
      else if (reason.kind === "won") stops.relaxed.delete(reason.group);
      else if (reason.kind === "emergency-stop-relaxed") {
        stops.relaxed.set(reason.group, (stops.relaxed.get(reason.group) ?? 0) + 1);
        if (stops.relaxed.get(reason.group)! > MAX_RELAXATIONS) this.#expectNoReadyStandby(machine, reason.group);
      } else if (reason.kind === "emergency-stopped") stops.sinceMs.delete(reason.group);
      else if (reason.kind === "final-action") stops.hasFinalAction = true;
      // The machine slept and its clock missed some time, so the times of earlier heartbeats are wrong.
      else if (reason.kind === "suspended") stops.sinceMs.clear();
    }
    if (event.type === "self-fenced") stops.sinceMs.delete(event.group);
    if (!engine || stops.hasFinalAction || stops.sinceMs.size === 0) return;
    for (const command of commands) if (command.do === "deactivate") stops.sinceMs.delete(command.group);
    for (const [group, sinceMs] of stops.sinceMs) {
      const untilMs = engine.leaseUntilMs(group);
      if (untilMs <= machine.clockMs || untilMs - engine.timing(group).leaseMs < sinceMs + EPSILON_MS) continue;
      if (!machine.active(group) || (stops.relaxed.get(group) ?? 0) >= MAX_RELAXATIONS) continue;
      throw new Violation(
        `${machine.name} is confirmed, and still cuts off the stop of ${group}, at ${this.world.nowMs.toFixed(1)} ms`,
      );
    }
  }
}

// A queue of events in virtual time: a binary heap. Events at the same time happen in the order in which they were
// added.

/** The event queue of the simulation. */
export class Schedule {
  #heap: { ms: number; order: number; run: () => void }[] = [];
  #order = 0;

  get size(): number {
    return this.#heap.length;
  }

  /** The time of the next event; Infinity if there is none. */
  get nextMs(): number {
    return this.#heap[0]?.ms ?? Infinity;
  }

  at(ms: number, run: () => void): void {
    const heap = this.#heap;
    heap.push({ ms, order: this.#order++, run });
    let i = heap.length - 1;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      if (!this.#before(i, parent)) break;
      this.#swap(i, parent);
      i = parent;
    }
  }

  pop(): { ms: number; run: () => void } | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first === undefined || last === undefined) return undefined;
    if (heap.length > 0) {
      heap[0] = last;
      let i = 0;
      for (;;) {
        const left = 2 * i + 1;
        let least = left < heap.length && this.#before(left, i) ? left : i;
        if (left + 1 < heap.length && this.#before(left + 1, least)) least = left + 1;
        if (least === i) break;
        this.#swap(i, least);
        i = least;
      }
    }
    return first;
  }

  #before(a: number, b: number): boolean {
    const x = this.#heap[a]!;
    const y = this.#heap[b]!;
    return x.ms < y.ms || (x.ms === y.ms && x.order < y.order);
  }

  #swap(a: number, b: number): void {
    const heap = this.#heap;
    const item = heap[a]!;
    heap[a] = heap[b]!;
    heap[b] = item;
  }
}
