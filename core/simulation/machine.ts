/**
 * A simulated server: its own clock, a disk, power, its work, and an engine while the agent lives. It carries out the
 * engine's commands as the agent does. It can be slow for a while: then a write to the disk takes time, and events are
 * handled one after the other (`slow_processor.ts`).
 *
 * @module
 */
import { Engine } from "../cluster/engine.ts";
import { type Command, type Event, isFencingProgress, type Output } from "../cluster/events.ts";
import { rebuilt } from "../cluster/files/adopt.ts";
import type { Edition, PreparedFile } from "../cluster/files/edition.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Preexisting } from "../cluster/groups/adoption.ts";
import type { ClusterSpec } from "../cluster/spec.ts";
import {
  type DurableState,
  emptyDurableState,
  NEWEST_VERSION,
  versionOf,
  type Write,
} from "../cluster/votes/durable.ts";
import type { Conditions } from "./conditions.ts";
import { previousEvent, previousHeartbeat, previousSpec } from "./previous_release.ts";
import type { Random } from "./random.ts";
import type { Scene, Server } from "./scene.ts";
import { SlowProcessor } from "./slow_processor.ts";
import type { Surroundings } from "./surroundings.ts";
import { Violation } from "./trace.ts";
import { type Trouble, Work } from "./work.ts";

/**
 * The largest number of events that wait for a process that does not run. A socket's receive buffer is limited as well.
 */
const MAX_WAITING = 200;
/** A disk that takes no time. */
const AT_ONCE: readonly [number, number] = [0, 0];
/** The shortest sleep of a process, in milliseconds. */
const LEAST_SLEEP_MS = 0.01;

/** One server of the simulated world. */
export class Machine implements Server {
  engine: Engine | null = null;
  /** The groups of which a copy runs since before the installation. */
  readonly preexisting = new Map<string, Preexisting>();
  /** The rate of its clock in true time. The clock also has an offset that no other server knows. */
  rate = 1;
  offsetMs = 0;
  /** The true time until which it is stopped (SIGSTOP, a VM pause); -1 if it runs. */
  pausedUntilMs = -1;
  disk: DurableState | null = null;
  /** The range from which the duration of each write is drawn, in milliseconds. */
  syncMs: readonly [number, number] = AT_ONCE;
  powered = true;
  /** The key that its agent runs with, and the one in its key file. */
  key = 0;
  keyFile = 0;
  /** The name that its agent uses. It is that of another server if somebody configured it so. */
  as: string;
  /** True if its agent is started with `--no-power`. */
  noPower = false;
  /** The newest cluster version of the release that is installed, and of the one that runs. */
  installed = NEWEST_VERSION;
  speaks = NEWEST_VERSION;
  /** True if 0.2.0 is installed, and if it runs. */
  hasPrevious = false;
  isPrevious = false;
  /** True if it is gone for good. */
  retired = false;
  /** The monitors that the engine has started. */
  readonly monitors = new Set<string>();
  /** The file that its agent reads when it starts. */
  file: ClusterSpec;
  /** The file that it runs with. */
  spec: ClusterSpec;
  /** The generation of `file`, its edition, and the place of that file's witness. */
  applied: { generation: number; edition?: Edition | undefined; place: number } = { generation: 0, place: 0 };
  /** A later file on its disk that it could commit, and the life in which it coordinates that. */
  prepared: PreparedFile & { ownInLife?: number } | undefined;
  /** The place of the witness that it asks. */
  place = 0;
  /** The names of the machine. Undefined: nobody can tell it from another. */
  names: readonly string[] | undefined;
  /** True if the others reach it under the name that it uses. */
  succeeds = false;
  /** Is told of each step before its heartbeat is sent. */
  onStep: ((events: readonly Event[], output: Output) => void) | undefined;
  /** The generation of the file that it runs with. */
  #runs = 0;
  readonly #work: Work;
  readonly #disks: Random;
  readonly #spinCheck = new SpinCheck();
  /** The true time until which the whole machine stands still. */
  #asleepUntilMs = -1;
  /** The total time for which it has stood still. */
  #standstillMs = 0;
  #life = 0;
  #boots = 1;
  /** The time between this agent and the next, if it is being restarted. */
  #awayMs: number | undefined;
  readonly #powerActions: PowerActions;
  #wakeMs = Infinity;
  #waiting: Event[] = [];
  readonly #processor: SlowProcessor;
  /** The write that is in flight on a slow disk. */
  #writing: Write | null = null;

  constructor(
    public name: string,
    private readonly world: Surroundings,
    public manners: Conditions,
    file = world.spec,
  ) {
    this.file = file;
    this.spec = file;
    this.as = name;
    this.#work = new Work(this, world, world.streams(`work ${name}`));
    this.#disks = world.streams(`disk ${name}`);
    this.#powerActions = new PowerActions(this, world);
    this.#processor = new SlowProcessor(this, world.gathers, (event, earlier) => this.#step(event, earlier));
  }

  /** Changes when the process starts and when it ends, so that answers to an earlier process reach nobody. */
  get life(): number {
    return this.#life;
  }

  /** Group -> resources that are up. */
  get on(): ReadonlyMap<string, Set<string>> {
    return this.#work.on;
  }

  /** The work that must fail. */
  get trouble(): Trouble {
    return this.#work.trouble;
  }

  /** The time on this server's clock at the present true time of the world. */
  get clockMs(): number {
    return this.offsetMs + this.world.nowMs * this.rate;
  }

  /** The duration of each step of the agent, in milliseconds. It counts as part of its pauses. */
  get stepMs(): number {
    return this.#processor.stepMs;
  }

  set stepMs(ms: number) {
    this.#processor.stepMs = ms;
  }

  get running(): boolean {
    return this.engine !== null;
  }

  get writes(): boolean {
    return this.#writing !== null;
  }

  get paused(): boolean {
    return this.world.nowMs < this.pausedUntilMs;
  }

  /** The remaining time for which it will not run, in milliseconds. */
  get pausedForMs(): number {
    return Math.max(0, this.pausedUntilMs - this.world.nowMs);
  }

  get asleep(): boolean {
    return this.world.nowMs < this.#asleepUntilMs;
  }

  active(group: string): boolean {
    return (this.on.get(group)?.size ?? 0) > 0;
  }

  acts(group: string): boolean {
    return this.#work.acting(group).length > 0;
  }

  /** Lets somebody else thaw the services that are paused here. */
  thaw(): void {
    if (!this.asleep) this.#work.thaw();
  }

  get boots(): number {
    return this.#boots;
  }

  get uptimeMs(): number {
    return Math.max(this.world.nowMs, this.#asleepUntilMs) - this.#standstillMs;
  }

  *resources(): Iterable<[resource: string, group: string]> {
    for (const group of this.#work.groups) {
      for (const resource of this.#work.acting(group)) yield [resource, group];
    }
  }

  holdsVerdict(monitor: string): boolean {
    return this.#processor.holds(monitor);
  }

  holdsEvent(type: Event["type"]): boolean {
    return this.#processor.holdsEvent(type);
  }

  /** Restarts the agent as systemd does. The next one starts `awayMs` after this one has ended. */
  restartAgent(awayMs: number): void {
    if (!this.engine) return;
    this.#awayMs = awayMs;
    const keep = this.spec === this.file ? this.spec.groups.map(({ name }) => name) : [];
    this.deliver({ type: "operator", request: { op: "leave", by: "systemd", keep } });
  }

  carries(group: string, resource: string): boolean {
    return this.on.get(group)?.has(resource) ?? false;
  }

  guarded(group: string): boolean {
    return this.#work.guarded(group);
  }

  /** True if it has the name of another server. */
  get poses(): boolean {
    return this.as !== this.name && !this.succeeds;
  }

  /** Boots the machine if necessary and starts the agent. */
  start(): void {
    if (this.engine || this.retired || !this.file.servers.includes(this.as)) return;
    if (!this.powered) this.#boots += 1;
    this.powered = true;
    this.#awayMs = undefined;
    this.spec = this.file;
    this.place = this.applied.place;
    this.key = this.keyFile;
    // A release refuses the state of a later version. Then its operator installs the later release again.
    this.speaks = Math.max(this.installed, versionOf(this.disk ?? emptyDurableState()));
    this.#life += 1;
    this.#waiting = [];
    this.pausedUntilMs = -1;
    this.isPrevious = this.hasPrevious;
    this.engine = new (this.isPrevious ? this.world.previousEngine : Engine)({
      spec: this.isPrevious ? previousSpec(this.spec) : this.spec,
      me: this.as,
      incarnation: `${this.name}-${this.succeeds ? "new-" : ""}${this.#life}`,
      durable: this.disk ?? emptyDurableState(),
      remembers: this.disk !== null,
      nowMs: this.clockMs,
      seed: this.world.seedFor(`${this.name} ${this.#life}`),
      powerActions: this.#powerActions.count(),
      noPower: this.noPower,
      speaks: this.speaks,
      boot: `${this.name}-boot-${this.#boots}`,
      ...(this.names && { machine: this.names }),
      ...(this.preexisting.size > 0 && { preexisting: Object.fromEntries(this.preexisting) }),
    });
    this.#wakeMs = Infinity;
    this.#runs = 0;
    if (this.applied.generation > 0 || this.prepared) this.tellGeneration();
    else this.deliver({ type: "tick" });
    if (this.trouble.mistakes.size > 0) this.setMistakes([...this.trouble.mistakes]);
    this.#work.startUp();
    for (const mirror of this.world.mirrors.values()) mirror.look(this);
  }

  /** Sets the resources that have a mistake here, and so have never been online. */
  setMistakes(resources: readonly string[]): void {
    this.trouble.mistakes = new Set(resources);
    this.deliver({ type: "new-resources", resources });
  }

  /** True if an event would have to wait for the processor. */
  get isBusy(): boolean {
    return this.#processor.busy;
  }

  /** Lets the running agent go on with its new file. */
  adopt(): void {
    const anew = rebuilt(this.file, this.spec);
    this.spec = this.file;
    this.deliver({ type: "file", spec: this.file });
    if (this.applied.generation > 0) this.tellGeneration();
    for (const name of anew) this.#work.sweep(name);
  }

  /** Tells the engine which files there are. */
  tellGeneration(): void {
    const { generation: has, edition } = this.applied;
    if (this.spec === this.file) this.#runs = has;
    const prepared = this.prepared?.ownInLife === this.#life ? undefined : this.prepared;
    this.deliver({ type: "generation", has, runs: this.#runs, ...edition && { edition }, ...prepared && { prepared } });
  }

  /** Kills the agent at once (kill -9). The dead man's switch takes the groups down before another server may begin. */
  kill(): void {
    if (!this.engine) return;
    this.#work.live();
    this.#die();
    this.#loseWrite();
    this.#work.deadMansSwitch();
  }

  /** Turns the power of the machine off, so that nothing on it goes on. */
  crash(keepDisk = true): void {
    this.#die();
    this.powered = false;
    this.#work.powerOff();
    this.preexisting.clear();
    this.#loseWrite();
    if (keepDisk) return;
    this.disk = null;
    this.prepared = undefined;
    this.applied = { generation: 0, place: this.applied.place };
  }

  /**
   * Stops the machine for `forMs`. `eventsFirst`: afterwards it may look at the waiting events before it looks at the
   * clock.
   */
  pause(forMs: number, eventsFirst = false): void {
    if (!this.engine || this.paused) return;
    const ms = this.#beside(forMs);
    this.#standStill(ms, (waiting) => eventsFirst ? [...waiting, { type: "tick" }] : [{ type: "tick" }, ...waiting]);
  }

  /**
   * Stops only the agent, for any time. The machine goes on. When a lease has been over for `pauseMs` and the agent
   * does not answer, its dead man's switches take the groups down.
   */
  hang(ms: number): void {
    if (!this.engine || this.paused) return;
    this.#work.unattended(ms + this.stepMs);
    this.pause(ms);
  }

  /** Stops the machine and its clock, while true time goes on. */
  suspend(forMs: number): void {
    if (!this.engine || this.paused) return;
    const ms = this.#beside(forMs);
    this.#standstillMs += ms;
    this.#asleepUntilMs = this.world.nowMs + ms;
    this.#standStill(ms, (waiting) => {
      this.offsetMs -= ms * this.rate;
      // Packets from the network are lost.
      return [{ type: "suspended", forMs: ms }, ...waiting.filter(({ type }) => type !== "heartbeat")];
    });
  }

  /** Keeps the agent from running for `ms`. `events` makes of those that have waited what the engine gets then. */
  #standStill(ms: number, events: (waiting: Event[]) => Event[]): void {
    this.pausedUntilMs = this.world.nowMs + ms;
    const life = this.#life;
    this.world.after(ms, () => {
      if (life !== this.#life) return;
      const due = events(this.#waiting);
      this.#waiting = [];
      this.pausedUntilMs = -1;
      for (const event of due) if (life === this.#life) this.deliver(event);
    });
  }

  /** Runs something when this machine has run for `ms` of true time. */
  after(ms: number, run: () => void): void {
    const stoodMs = this.#standstillMs;
    this.world.after(ms, () => {
      const moreMs = this.#standstillMs - stoodMs;
      if (moreMs > 0) this.after(moreMs, run);
      else run();
    });
  }

  /** Passes an event to the engine and carries out the result. */
  deliver(event: Event): Output | undefined {
    if (!this.engine) return undefined;
    if (this.paused) {
      if (event.type !== "heartbeat" || this.#waiting.length < MAX_WAITING) this.#waiting.push(event);
      return undefined;
    }
    return this.#processor.busy ? this.#processor.take(event) : this.#step(event);
  }

  #step(happened: Event, earlier: readonly Event[] = []): Output | undefined {
    if (!this.engine) return undefined;
    const event = this.isPrevious ? previousEvent(happened) : happened;
    for (const one of earlier) this.world.observe(this, one, { commands: [], reasons: [], wakeMs: this.clockMs }, true);
    const output = isFencingProgress(event) && !this.isPrevious
      ? this.engine.step({ type: "tick" }, this.clockMs, [...earlier, event])
      : this.engine.step(event, this.clockMs, earlier);
    for (const one of [...earlier, event]) if (one.type === "swept" && !one.failure) this.preexisting.delete(one.group);
    for (const command of output.commands) if (command.do === "activate") this.#takeOver(command.group);
    this.#spinCheck.stepped(this.name, output, this.clockMs);
    this.world.observe(this, event, output);
    this.onStep?.([...earlier, event], output);
    this.#work.live();
    const life = this.#life;
    const { persist } = output;
    // The power may fail during the write. Everything that did not wait for the disk is out by then.
    const torn = persist !== undefined && this.world.tearing > 0 && this.#disks.chance(this.world.tearing);
    const atOnce = persist !== undefined && !torn && this.syncMs[1] <= 0;
    if (atOnce) this.disk = persist.state;
    else if (persist) this.#writing = persist;
    if (output.heartbeat) {
      this.world.broadcast(
        this,
        this.#withFile(this.isPrevious ? previousHeartbeat(output.heartbeat) : output.heartbeat),
      );
    }
    for (const command of output.commands) {
      this.#carryOut(command);
      if (life !== this.#life) return output; // The machine is off now.
    }
    this.#wakeAt(output.wakeMs);
    if (torn) this.#tear();
    else if (atOnce) this.deliver({ type: "written", number: persist.number });
    else if (persist) this.#sync(persist);
    return output;
  }

  /** Adds the generation, as an agent does. The model needs it only where votes are given. */
  #withFile(heartbeat: Heartbeat): Heartbeat {
    const { generation } = this.applied;
    if (generation === 0 || !heartbeat.voteTransfer.give) return heartbeat;
    return { ...heartbeat, file: { generation, digest: "", running: "" } };
  }

  /** A start adopts the copy on this machine. No other agent may still have one. */
  #takeOver(group: string): void {
    this.preexisting.delete(group);
    const other = this.world.machines.find(({ engine, preexisting }) => engine && preexisting.has(group));
    if (other) throw new Violation(`${this.name} starts ${group} beside the copy that runs on ${other.name}`);
  }

  /** Carries out a write on a slow disk. */
  #sync(write: Write): void {
    const life = this.#life;
    this.after(this.#disks.between(...this.syncMs), () => {
      if (life !== this.#life || this.#writing !== write) return;
      this.disk = write.state;
      this.#writing = null;
      this.deliver({ type: "written", number: write.number });
    });
  }

  /** Makes the disk healthy again. A write that waits for it ends now. */
  relieve(): void {
    this.syncMs = AT_ONCE;
    const write = this.#writing;
    if (!write || !this.engine) return;
    this.disk = write.state;
    this.#writing = null;
    this.deliver({ type: "written", number: write.number });
  }

  /** Loses the power during a write, which may then be on the disk or not. */
  #loseWrite(): void {
    if (this.#writing && this.#disks.chance(0.5)) this.disk = this.#writing.state;
    this.#writing = null;
  }

  /** Returns the rest of a pause on a server that is slow anyway, so that both together are one pause. */
  #beside(ms: number): number {
    return Math.max(LEAST_SLEEP_MS, ms - this.stepMs);
  }

  #tear(): void {
    this.crash();
    this.world.restartLater(this);
  }

  #die(): void {
    this.engine = null;
    this.#life += 1;
    this.#work.abandon();
    this.#waiting = [];
    this.#processor.abandon();
    this.monitors.clear();
    this.pausedUntilMs = -1;
  }

  #wakeAt(clockMs: number): void {
    const dueMs = Math.max(this.world.nowMs + LEAST_SLEEP_MS, (clockMs - this.offsetMs) / this.rate);
    if (dueMs >= this.#wakeMs && this.#wakeMs > this.world.nowMs) return;
    this.#wakeMs = dueMs;
    const life = this.#life;
    this.world.after(dueMs - this.world.nowMs, () => {
      if (life !== this.#life || this.#wakeMs !== dueMs) return;
      this.#wakeMs = Infinity;
      this.deliver({ type: "tick" });
    });
  }

  #carryOut(command: Command): void {
    this.world.services?.ordered(this, command);
    switch (command.do) {
      case "activate":
        return this.#work.activate(command);
      case "deactivate":
        return this.#work.deactivate(command);
      case "emergency-stop":
        return this.#work.emergencyStop(command);
      case "resume":
        return this.#work.resume(command);
      case "guard":
        return this.#work.guard(command.group, command.armed);
      case "sweep":
        return this.#work.sweepBlocked(command.group);
      case "retime":
        return this.#work.retime(command);
      case "witness-read":
      case "witness-write":
        return this.world.witness.ask(this, command);
      case "fence":
        return this.world.fence.fence(this, command);
      case "resume-writes":
        return this.world.mirrors.get(command.group)?.resume(this, command.held);
      case "outdate":
        return this.world.mirrors.get(command.group)?.outdate(this);
      case "monitor":
        return this.#monitor(command);
      case "repair":
        return;
      case "script":
        return this.#work.script(command);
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
          this.#work.leave();
          this.kill();
          if (this.#awayMs === undefined) this.world.restartLater(this);
          else this.world.after(this.#awayMs, () => this.start());
        }
        return;
    }
  }

  #monitor({ monitor, run }: Extract<Command, { do: "monitor" }>): void {
    if (!run) return void this.monitors.delete(monitor);
    this.monitors.add(monitor);
    const spec = this.spec.monitors.find(({ name }) => name === monitor);
    if (spec && this.world.cloud) this.world.cloud.watch(this, spec);
  }
}

/** The time for which a shutdown or reboot by a final action counts, in milliseconds. */
const WINDOW_MS = 3_600_000;

/** The final actions that turned a machine off or rebooted it. They are on its disk. */
class PowerActions {
  /** In true time. */
  #atMs: number[] = [];

  constructor(private readonly machine: Server, private readonly world: Scene) {}

  /** Notes an action that happens now. */
  add(): void {
    this.#atMs.push(this.world.nowMs);
  }

  /** Counts the actions of the last hour. The engine hears of it when the number goes down. */
  count(): number {
    this.#atMs = this.#atMs.filter((ms) => this.world.nowMs - ms < WINDOW_MS);
    const [oldest] = this.#atMs;
    const { life } = this.machine;
    if (oldest !== undefined) {
      this.world.after(oldest + WINDOW_MS - this.world.nowMs, () => {
        if (life === this.machine.life) this.machine.deliver({ type: "power-actions", count: this.count() });
      });
    }
    return this.#atMs.length;
  }
}

// Checks that an engine never spins. An engine that asks to be woken at once would keep a processor busy. Servers that
// answer every heartbeat with a heartbeat would talk without end. Either would also stop virtual time.

/**
 * The largest number of heartbeats that one server may send within a second. The busiest of 4,000 drawn histories sent
 * 30, an idle one sends 5.
 */
const MAX_HEARTBEATS_PER_SECOND = 300;

/** Watches the wake-ups and heartbeats of one engine. */
export class SpinCheck {
  #secondMs = -Infinity;
  #heartbeats = 0;

  /** Runs after each step; `clockMs` is the time that the engine was given. Throws a {@link Violation}. */
  stepped(name: string, { wakeMs, heartbeat }: Output, clockMs: number): void {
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
