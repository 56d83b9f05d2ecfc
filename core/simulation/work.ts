/**
 * The work of resources on one machine. It knows which resources are really up, and carries out the engine's commands.
 * The machine's manners determine how long the work takes and whether it fails. For each group only the latest command
 * counts.
 *
 * @module
 */
import type { Command, Event, Failure } from "../cluster/events.ts";
import { emergencyStopBudget, emergencyStopMs } from "../cluster/stopping/stop_budget.ts";
import { type GroupTiming, groupTiming } from "../cluster/timing.ts";
import type { Cloud } from "./cloud.ts";
import type { Invariants } from "./invariants.ts";
import type { Mirror } from "./mirror.ts";
import type { Random } from "./random.ts";
import type { Scene, Server } from "./scene.ts";
import { SlowStops, SlowSwitches } from "./slow_stops.ts";
import { type ReleaseScene, SwitchReleases } from "./switch_release.ts";

/** Work that fails the next few times, whatever the manners say: resource -> remaining failures. */
export interface Trouble {
  activate: Map<string, number>;
  deactivate: Map<string, number>;
  /** Group -> remaining failures of its sweep. */
  sweep: Map<string, number>;
  /** Monitor -> remaining failures of its recovery scripts. */
  script: Map<string, number>;
  /** Resource -> how many more times it does not end in time. */
  stall: Map<string, number>;
  /** Group -> how many more times its dead man's switch can't be armed. */
  guard: Map<string, number>;
}

/** The world as the work on a machine sees it. */
export interface WorkScene extends ReleaseScene, TerminationScene {
  readonly invariants: Invariants;
  /** Null if the routes of addresses are not simulated. */
  readonly cloud: Cloud | null;
  /** Group -> its mirrored data. */
  readonly mirrors: ReadonlyMap<string, Mirror>;
}

/** The duration of a look at a frozen group, and of arming or disarming a dead man's switch. */
const LOOK_MS: readonly [number, number] = [1, 60];
/** The duration of a script of a monitor's recovery. */
const SCRIPT_MS: readonly [number, number] = [10, 90];
/** The time from a failed sweep to the next one. */
const SWEEP_AGAIN_MS = 1_000;
/** The share of the stop time that a dead man's switch takes. */
const SWITCH_SHARE = [0.05, 0.9] as const;
/** A switch that hurries has finished after this share of the stop time. */
const HURRIED_SHARE = 0.98;
/** The time after which a process that has woken up checks again whether it may send. */
const LOOK_AGAIN_MS = 1;

type Answer = Extract<Event, { type: "activated" | "deactivated" | "emergency-stopped" }>;

/** The work on the resources of a machine. */
export class Work {
  /** Group -> resources that are up. */
  readonly on = new Map<string, Set<string>>();
  readonly trouble: Trouble = {
    activate: new Map(),
    deactivate: new Map(),
    sweep: new Map(),
    script: new Map(),
    stall: new Map(),
    guard: new Map(),
  };
  /** Frozen groups, whose dead man's switch is off. */
  readonly #unguarded = new Set<string>();
  /** Group -> the order to its dead man's switch that is in flight. */
  readonly #guarding = new Map<string, number>();
  /** Group -> the resources of its latest start. */
  readonly #started = new Map<string, Set<string>>();
  readonly #orders = new Map<string, number>();
  /** Group -> its latest sweep. */
  readonly #sweeps = new Map<string, number>();
  /** Group -> when the emergency stop that is in flight began, in true time. */
  readonly #stopSinceMs = new Map<string, number>();
  /** Group -> the times of its dead man's switch. */
  readonly #timing = new Map<string, GroupTiming>();
  /** The groups whose switches this agent has armed. */
  readonly #armed = new Set<string>();
  readonly #releases: SwitchReleases;
  readonly #stops: SlowStops;
  readonly #switches: SlowSwitches;
  #orderCount = 0;

  constructor(private readonly machine: Server, private readonly world: WorkScene, private readonly random: Random) {
    this.#releases = new SwitchReleases(machine, world, (group) => this.switchOff(group, 0));
    this.#stops = new SlowStops(machine, world);
    this.#switches = new SlowSwitches(machine, world, this.#stops);
  }

  /** Cancels all orders. */
  abandon(): void {
    this.#orders.clear();
    this.#guarding.clear();
    this.#armed.clear();
  }

  /** Turns everything off at once. */
  powerOff(): void {
    for (const resources of this.on.values()) resources.clear();
    this.on.clear();
    this.#releases.clear();
    this.#unguarded.clear();
    this.#stopSinceMs.clear();
    this.#stops.clear();
    this.#switches.clear();
    drawTermination(this.machine, this.world);
  }

  /** Removes what an earlier process may have left, apart from frozen groups that still run. */
  startUp(): void {
    for (const { name } of this.machine.spec.groups) {
      if (this.machine.engine?.queries.adopts(name)) this.adopt(name);
      else this.sweep(name);
    }
  }

  /** Disarms the switches of frozen groups, so that they outlive the agent. */
  leave(): void {
    for (const { name } of this.machine.spec.groups) {
      if (!this.machine.engine?.queries.frozen(name)) continue;
      this.world.invariants.freezes(this.machine, name);
      this.#unguarded.add(name);
    }
  }

  /** Looks whether a frozen group still runs that an earlier process has left. If it does not, removes what is left. */
  adopt(group: string): void {
    const { life } = this.machine;
    this.machine.after(this.random.between(...LOOK_MS), () => {
      if (life !== this.machine.life || !this.machine.engine?.queries.adopts(group)) return;
      const missing = this.#missing(group);
      if (missing === undefined) return void this.machine.deliver({ type: "adopted", group });
      const failure = { code: 5, message: `${missing} is not there` };
      this.machine.deliver({ type: "adopted", group, failure });
      this.sweep(group);
    });
  }

  #missing(group: string): string | undefined {
    const { resources = [] } = this.machine.spec.groups.find(({ name }) => name === group) ?? {};
    return resources.find(({ name }) => !this.on.get(group)?.has(name))?.name;
  }

  /** Arms or disarms the dead man's switch of a group that is up. An order replaces the one before it. */
  guard(group: string, armed: boolean): void {
    if (!armed) this.world.invariants.freezes(this.machine, group);
    const order = ++this.#orderCount;
    this.#guarding.set(group, order);
    this.machine.after(this.random.between(...LOOK_MS), () => {
      if (this.#guarding.get(group) !== order) return;
      this.#guarding.delete(group);
      if (!armed) return void this.#unguarded.add(group);
      const failure = fails(this.trouble.guard, group)
        ? { code: 1, message: "no process could be started" }
        : undefined;
      if (failure) this.#unguarded.add(group);
      else this.#unguarded.delete(group);
      this.#arm(group);
      if (!failure && !this.#missing(group)) this.#releases.settle(group);
      this.machine.deliver({ type: "guarded", group, ...(failure ? { failure } : {}) });
    });
  }

  /** Replaces the dead man's switch of a group by one with its present times. */
  retime({ group, request }: Extract<Command, { do: "retime" }>): void {
    const { life } = this.machine;
    this.machine.after(this.random.between(...LOOK_MS), () => {
      if (life !== this.machine.life) return;
      if (this.machine.engine?.queries.status(group) === "online") this.#arm(group);
      this.machine.deliver({ type: "retimed", group, request });
    });
  }

  /** Returns the resources of a group that are up, or whose processes have outlived its stop. */
  running(group: string): ReadonlySet<string> | undefined {
    return this.lingers(group) ? this.#started.get(group) : this.on.get(group);
  }

  /** The groups that have been started here. */
  get groups(): Iterable<string> {
    return this.#started.keys();
  }

  #arm(group: string): void {
    if (this.machine.engine) this.#timing.set(group, this.machine.engine.timing(group));
    this.#armed.add(group);
  }

  /** Removes what an earlier process may have left of the group, after the switch of that process. */
  sweep(group: string): void {
    const { life, manners: { sweepMs = 0 } } = this.machine;
    const order = ++this.#orderCount;
    this.#sweeps.set(group, order);
    const workMs = this.random.between(1, 120) + sweepMs;
    this.#switches.outlive(group, () => {
      if (life === this.machine.life) this.#sweep(group, workMs + this.#stops.ask(group), order);
    });
  }

  #sweep(group: string, inMs: number, order: number): void {
    const { life } = this.machine;
    this.machine.after(inMs, () => {
      if (life !== this.machine.life || !this.machine.engine || this.#sweeps.get(group) !== order) return;
      if (fails(this.trouble.sweep, group)) {
        this.#sweep(group, SWEEP_AGAIN_MS, order);
        const failure = { code: 5, message: "the address is still there" };
        this.machine.deliver({ type: "swept", group, failure, ...(this.machine.active(group) ? { seen: true } : {}) });
        return;
      }
      // What is left of a frozen group that is not whole any more is removed.
      if (this.#missing(group) === undefined) this.world.invariants.stops(this.machine, group);
      this.#clear(group);
      this.machine.deliver({ type: "swept", group });
    });
  }

  /**
   * Turns everything of the group off. A dead man's switch of an earlier life can't reach resources that come up later.
   */
  #clear(group: string): void {
    this.on.delete(group);
    this.#unguarded.delete(group);
    this.#guarding.delete(group);
    this.#stopSinceMs.delete(group);
    this.#stops.stoppedByAgent(group);
    this.#switches.disarm(group);
  }

  /** Returns the times with which the switch of a group was armed. */
  #timingOf(group: string): GroupTiming {
    return this.#timing.get(group) ?? groupTiming(this.machine.spec, {});
  }

  /** Returns whether processes of the group have outlived its stop. */
  lingers(group: string): boolean {
    return this.#stops.lingers(group);
  }

  /** Tells the switches how long the leases last. Only those of slow services come near their deadlines. */
  live(): void {
    const { engine, manners } = this.machine;
    if (!engine || manners.stopsMs === undefined) return;
    for (const [group, resources] of this.on) {
      if (resources.size > 0 && this.machine.spec.groups.some(({ name }) => name === group)) {
        this.#switches.tell(group, this.#armed.has(group) ? this.#timingOf(group) : engine.timing(group));
      }
    }
  }

  /** Returns whether the dead man's switch of the group is armed while it is up. */
  guarded(group: string): boolean {
    return !this.#unguarded.has(group);
  }

  /** Lets the dead man's switches notice that the agent does not run for `ms`. */
  unattended(ms: number): void {
    const { engine, clockMs, rate, spec: { groups } } = this.machine;
    this.live();
    for (const { name } of groups) {
      const untilMs = engine?.leaseUntilMs(name) ?? Infinity;
      if (!this.machine.active(name) || untilMs === Infinity) continue;
      const inMs = Math.max(0, untilMs - clockMs + this.#timingOf(name).pauseMs) / rate;
      if (inMs < ms) this.switchOff(name, inMs);
    }
  }

  /** Fires the dead man's switch of each group. */
  deadMansSwitch(): void {
    for (const group of this.on.keys()) {
      const release = this.#releases.died(group);
      this.switchOff(group, 0, this.#stops.isVouchedFor(group) ? release : undefined);
    }
  }

  /**
   * Fires the dead man's switch of `group` after `inMs`. It takes down the resources that were up when it was last
   * told, within the stop time unless their service is slow. `then` follows if the switch itself has done that.
   */
  switchOff(group: string, inMs: number, then = () => {}): void {
    const resources = this.on.get(group);
    if (!resources || resources.size === 0 || this.#unguarded.has(group)) return;
    const timing = this.#timingOf(group);
    const { stopMs } = timing;
    // A switch that fires during the agent's emergency stop knows that the stop time already runs, and hurries.
    const leftMs = (this.#stopSinceMs.get(group) ?? Infinity) + HURRIED_SHARE * stopMs - this.world.nowMs - inMs;
    const share = this.random.between(...SWITCH_SHARE);
    const down = () => {
      if (resources.size === 0) return;
      this.world.note(this.machine, `The dead man's switch takes down ${group}.`);
      resources.clear();
      then();
    };
    if (!this.#stops.isSlow(group)) {
      return this.machine.after(inMs + Math.min(share * stopMs, Math.max(0, leftMs)), down);
    }
    const fire = () => {
      if (resources.size === 0 || this.on.get(group) !== resources) return;
      this.#switches.fire({ group, timing, hurries: this.#stopSinceMs.has(group), share, down });
    };
    // A successor that starts at once finds it at work.
    if (inMs === 0) fire();
    else this.machine.after(inMs, fire);
  }

  activate(command: Extract<Command, { do: "activate" }>): void {
    const { group, resource, epoch } = command;
    this.world.invariants.claimed(this.machine, group, epoch);
    const resources = this.on.get(group) ?? new Set();
    this.on.set(group, resources);
    if (resources.size === 0) this.#unguarded.delete(group);
    this.#stops.started(group);
    if (resources.size === 0) this.#arm(group);
    if (resources.size === 0 && command.attempt === 1) {
      this.world.invariants.begins(this.machine, group, command.cause);
    }
    // The resource may be active from the moment at which it is ordered.
    if (resources.size === 0) this.#started.set(group, new Set());
    this.#started.get(group)?.add(resource);
    resources.add(resource);
    this.world.invariants.check();
    const failure = this.#failure(this.trouble.activate, resource, this.machine.manners.activateFails);
    const answer = (problem?: Failure) => {
      if (!problem && !this.#missing(group)) this.#releases.settle(group);
      if (!problem && !address && !this.#stops.isVouchedFor(group)) this.machine.deliver({ type: "unseen", group });
      this.#answer({ type: "activated", group, resource, epoch }, problem);
    };
    const { cloud } = this.world;
    const address = this.machine.spec.groups.find(({ name }) => name === group)?.resources
      .some(({ name, address }) => name === resource && address);
    const mirror = this.world.mirrors.get(group);
    this.#later(group, this.machine.manners.activateMs, (current) => {
      if (!failure && mirror?.resource === resource) {
        const refusal = mirror.promote(this.machine, command.discards ?? [], (problem) => {
          if (current()) answer(problem === undefined ? undefined : { code: 5, message: problem });
        });
        return refusal === undefined ? undefined : answer({ code: 5, message: refusal });
      }
      if (failure || !cloud || !address) return answer(failure);
      this.#whenPermitted(group, current, () => {
        const succeeded = this.#releases.sent(group);
        cloud.point(this.machine, resource, (problem) => {
          if (problem === undefined) succeeded();
          if (current()) answer(problem === undefined ? undefined : { code: 5, message: problem });
        });
      }, () => answer({ code: 5, message: "the lease has ended" }));
    });
  }

  /** Checks the lease right before the request is sent. A process that does not run sends nothing. */
  #whenPermitted(group: string, current: () => boolean, send: () => void, refuse: () => void): void {
    if (!current()) return;
    const { machine } = this;
    if (machine.paused) {
      const inMs = machine.pausedUntilMs - this.world.nowMs + LOOK_AGAIN_MS;
      this.world.after(inMs, () => this.#whenPermitted(group, current, send, refuse));
      return;
    }
    if (machine.clockMs < (machine.engine?.leaseUntilMs(group) ?? -Infinity)) send();
    else refuse();
  }

  deactivate(command: Extract<Command, { do: "deactivate" }>): void {
    const { group, resource, epoch } = command;
    this.world.invariants.stops(this.machine, group);
    const failure = this.#failure(this.trouble.deactivate, resource, this.machine.manners.deactivateFails);
    if (command.confirmed && this.#stopSinceMs.delete(group)) {
      this.#switches.disarm(group);
      this.live();
    }
    const [from, to] = this.machine.manners.deactivateMs;
    const slowMs = this.#stops.ask(group);
    this.#later(group, [from + slowMs, to + slowMs], () => {
      if (!failure) {
        this.on.get(group)?.delete(resource);
        this.#stops.stoppedByAgent(group);
        if (!this.machine.active(group)) this.#switches.disarm(group);
      }
      this.#answer({ type: "deactivated", group, resource, epoch }, failure);
    });
  }

  emergencyStop(command: Extract<Command, { do: "emergency-stop" }>): void {
    const { group, epoch, budgetMs } = command;
    this.world.invariants.stops(this.machine, group);
    const [from, to] = this.machine.manners.emergencyStopShare;
    this.#stopSinceMs.set(group, this.world.nowMs);
    const slowMs = Math.min(this.#stops.ask(group), this.#killMs(group, budgetMs));
    this.#later(group, [Math.max(from * budgetMs, slowMs), Math.max(to * budgetMs, slowMs)], () => {
      this.#stops.kill(group);
      this.#clear(group);
      this.#answer({ type: "emergency-stopped", group, epoch });
    });
  }

  /** Returns the time until an emergency stop has killed a slow service; Infinity if it does not see it. */
  #killMs(group: string, budgetMs: number): number {
    if (!this.#stops.areSeen) return Infinity;
    const timing = this.#timingOf(group);
    const ownMs = emergencyStopMs(budgetMs, this.machine.spec.emergencyStop, timing.stopTimeMs);
    const { addressesMs, stopsMs, killMs } = emergencyStopBudget(ownMs, timing);
    return addressesMs + stopsMs + timing.stopTimeMs + killMs;
  }

  /** Runs a script of a monitor's recovery. */
  script({ monitor, request, step, count }: Extract<Command, { do: "script" }>): void {
    const { life } = this.machine;
    this.world.note(this.machine, `The script of ${monitor} runs (${step}, ${count}).`);
    const failure = fails(this.trouble.script, monitor) ? { code: 1, message: "it ended with status 3" } : undefined;
    this.machine.after(this.random.between(...SCRIPT_MS), () => {
      if (life !== this.machine.life) return;
      this.machine.deliver({ type: "script-done", monitor, request, ...(failure ? { failure } : {}) });
    });
  }

  #failure(trouble: Map<string, number>, resource: string, probability: number): Failure | undefined {
    if (fails(this.trouble.stall, resource)) return { code: 6, message: "no answer in time", timedOut: true };
    if (fails(trouble, resource)) return { code: 5, message: "the AWS CLI command failed" };
    return this.random.chance(probability) ? { code: 5, message: "drawn" } : undefined;
  }

  #answer(event: Answer, failure?: Failure): void {
    this.machine.deliver(failure ? { ...event, failure } : event);
  }

  /** Does the work after a drawn time, unless a later order of the same group has come. */
  #later(group: string, [from, to]: [number, number], act: (current: () => boolean) => void): void {
    const order = ++this.#orderCount;
    const { life } = this.machine;
    this.#orders.set(group, order);
    this.#releases.unsettle(group);
    const current = () => life === this.machine.life && this.#orders.get(group) === order;
    this.machine.after(this.random.between(from, to), () => {
      if (current()) act(current);
    });
  }
}

/** Uses up one of the remaining failures of `name`. */
function fails(trouble: Map<string, number>, name: string): boolean {
  const left = trouble.get(name) ?? 0;
  if (left > 0) trouble.set(name, left - 1);
  return left > 0;
}

// EC2's word that a machine which lost its power is terminated. The server may come back all the same, as one on another
// instance would; here it even has its disk. The word comes at any time, also long after that.

/** The world as EC2 sees it. */
interface TerminationScene extends Scene {
  /** The share of the losses of power that are terminations. */
  readonly terminated: number;
}

/** The word comes so often to each server, within so many detection times. */
const READS = 20;
const WITHIN = 10;

/** Draws whether the machine is terminated. It has just lost its power. */
function drawTermination(machine: Server, world: TerminationScene): void {
  // A second machine with the same name may be the one that was heard.
  if (world.terminated === 0 || world.machines.some(({ poses }) => poses)) return;
  const random = world.streams(`termination ${machine.name} ${machine.life}`);
  if (!random.chance(world.terminated)) return;
  for (const to of world.machines) {
    const event = terminationOf(machine, to);
    for (let read = 0; event && read < READS; read++) {
      world.after(random.between(0, WITHIN * machine.spec.timing.detectionMs), () => void to.deliver(event));
    }
  }
}

/** Returns what `to` would read of a machine that is off; undefined if it has never heard it. */
export function terminationOf({ name: server }: Server, to: Server) {
  const incarnation = to.engine?.queries.lastHeard(server)?.incarnation;
  if (incarnation === undefined) return undefined;
  return { type: "terminated", server, incarnation, instance: "its instance" } as const;
}
