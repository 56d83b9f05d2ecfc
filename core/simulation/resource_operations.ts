/**
 * Simulates the operations on the resources of one machine. It tracks which resources are really up, and executes the
 * engine's commands. The machine's `conditions` determine how long an operation takes and whether it fails. For each
 * group only the latest command counts. All stops run the real executor (`group_host.ts`). Each group has a dead man's
 * switch, which stops it if the agent dies or hangs; the engine's commands call it `guard`. They call the startup
 * cleanup `sweep`. A *frozen* group is in maintenance mode, and has its switch disarmed.
 *
 * @module
 */
import type { Command, Event, Failure } from "../cluster/events.ts";
import { selfFencingMode, type StopFailure, type StopProgress } from "../cluster/stopping/executor.ts";
import { agentSelfFenceMs } from "../cluster/stopping/stop_budget.ts";
import { groupTiming } from "../cluster/timing.ts";
import { AddressAgent } from "./address_agent.ts";
import type { Cloud } from "./cloud.ts";
import { DeadMansSwitch } from "./dead_mans_switch.ts";
import { GroupHost, type StopJob } from "./group_host.ts";
import type { Invariants } from "./invariants.ts";
import type { Mirror } from "./mirror.ts";
import type { Random } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { EarlyReleases, type ReleaseWorld } from "./early_releases.ts";
import { switchWaitsMs } from "../cluster/freeze/agent_restarts.ts";

/** Operations that fail the next few times, regardless of the machine's conditions: resource -> remaining failures. */
export interface InjectedFailures {
  /** Misconfigured new resources: each start fails half-way, and so does each later planned stop or startup cleanup. */
  misconfigured: Set<string>;
  activate: Map<string, number>;
  deactivate: Map<string, number>;
  /** Group -> remaining failures of its startup cleanup. */
  sweep: Map<string, number>;
  /** Monitor -> remaining failures of its recovery scripts. */
  script: Map<string, number>;
  /** Resource -> how many more of its operations time out. */
  stall: Map<string, number>;
  /** Group -> how many more times its dead man's switch can't be armed. */
  guard: Map<string, number>;
  /** Group -> remaining failures of its clean-up after it was fenced. */
  cleanup: Map<string, number>;
}

/** The part of the simulated world that {@linkcode ResourceOperations} uses. */
export interface OperationsWorld extends ReleaseWorld, TerminationWorld {
  readonly invariants: Invariants;
  /** Null if the routes of addresses are not simulated. */
  readonly cloud: Cloud | null;
  /** Group -> its mirrored data. */
  readonly mirrors: ReadonlyMap<string, Mirror>;
  /** The share of starts of services with a `check` that are reported before their start job has finished. */
  readonly unfinishedStarts: number;
  readonly startJobMs: readonly [number, number];
}

/** The duration of inspecting a frozen group, and of arming or disarming a dead man's switch. */
const SHORT_TASK_MS: readonly [number, number] = [1, 60];
/** The interval at which an agent checks whether an incomplete group has been thawed. */
const THAW_POLL_MS = 500;
/** The duration of a script of a monitor's recovery. */
const SCRIPT_MS: readonly [number, number] = [10, 90];
/** The delay before a failed startup cleanup is retried. */
const CLEANUP_RETRY_DELAY_MS = 1_000;
/** The share of the stop time that a dead man's switch takes. */
const SWITCH_SHARE = [0.05, 0.9] as const;
/** The failure of a misconfigured resource. */
const MISCONFIGURED_FAILURE: Failure = { code: 1, message: "ctl ended with status 5: app.conf is missing" };
/** The duration of resuming a paused group. */
const RESUME_MS: [number, number] = [1, 9];
/** The delay after a stall before the process checks its lease again. */
const RECHECK_DELAY_MS = 1;

type Answer = Extract<
  Event,
  { type: "activated" | "start-finished" | "deactivated" | "emergency-stopped" | "resumed" }
>;

/** A group since its latest start or startup cleanup. */
interface HostedGroup {
  host: GroupHost;
  guard: DeadMansSwitch;
}

/** The resources of one machine, and the operations on them. */
export class ResourceOperations {
  /** Group -> resources that are up. */
  readonly upResources = new Map<string, Set<string>>();
  readonly injectedFailures: InjectedFailures = {
    misconfigured: new Set(),
    activate: new Map(),
    deactivate: new Map(),
    sweep: new Map(),
    script: new Map(),
    stall: new Map(),
    guard: new Map(),
    cleanup: new Map(),
  };
  readonly addresses: AddressAgent;
  /** Frozen groups, whose dead man's switch is off. */
  readonly #disarmedGroups = new Set<string>();
  /** Group -> the ID of the command to its dead man's switch that is in flight. */
  readonly #switchCommands = new Map<string, number>();
  readonly #hostedGroups = new Map<string, HostedGroup>();
  /** Group -> cancels the agent's run of the executor. */
  readonly #runs = new Map<string, () => void>();
  readonly #latestCommands = new Map<string, number>();
  /** Group -> the ID of its latest startup cleanup. */
  readonly #latestCleanups = new Map<string, number>();
  /** The groups whose switches this agent has armed. */
  readonly #armedByThisAgent = new Set<string>();
  /**
   * Group -> its switch that waits for the next agent during an agent restart. `canInherit`: no agent has taken the
   * group over yet. The times are on the clock of the machine.
   */
  readonly #awaitingNextAgent = new Map<string, { spec: unknown; fenceDeadlineMs: number; canInherit: boolean }>();
  /** Address -> its preactivation: the route change that runs while the resources ahead of it start. */
  readonly #preactivations = new Map<string, { group: string; isDone: boolean }>();
  /** Group -> when the job of its unfinished start ends, on the clock of the machine. */
  readonly #startJobs = new Map<string, { endsMs: number }>();
  readonly #earlyReleases: EarlyReleases;
  #commandCount = 0;

  constructor(
    private readonly machine: Server,
    private readonly world: OperationsWorld,
    private readonly random: Random,
  ) {
    this.#earlyReleases = new EarlyReleases(machine, world, (group) => this.fireSwitch(group, 0));
    this.addresses = new AddressAgent(machine, world, (group) => this.#earlyReleases.recordCloudCall(group));
  }

  /** Cancels all commands in flight. */
  abandon(): void {
    this.#latestCommands.clear();
    for (const cancel of this.#runs.values()) cancel();
    this.#runs.clear();
    this.#switchCommands.clear();
    this.#armedByThisAgent.clear();
    this.#preactivations.clear();
    this.#startJobs.clear();
    this.addresses.abandon();
  }

  /** Turns everything off at once. */
  powerOff(): void {
    for (const resources of this.upResources.values()) resources.clear();
    this.upResources.clear();
    this.#earlyReleases.clear();
    this.#disarmedGroups.clear();
    this.#awaitingNextAgent.clear();
    for (const { guard } of this.#hostedGroups.values()) guard.disarm();
    this.#hostedGroups.clear();
    maybeTerminate(this.machine, this.world);
  }

  /** Removes what an earlier process may have left, apart from frozen groups that still run. */
  startUp(): void {
    for (const { name } of this.machine.spec.groups) {
      if (this.machine.preexisting.has(name) || this.#isUnmanaged(name)) continue;
      if (this.machine.engine?.queries.adopts(name)) this.adopt(name);
      else if (!this.#inherit(name)) this.startupCleanup(name);
    }
  }

  /** Hands a running group over to the next agent: its switch waits for that agent for a limited time. */
  #handOver(group: string): void {
    const { engine, clockMs, rate, spec } = this.machine;
    const [untilMs, timing] = [engine!.leaseUntilMs(group), engine!.timing(group)];
    const inMs = Math.max(0, switchWaitsMs(untilMs - clockMs, timing));
    const waiting = { spec, fenceDeadlineMs: untilMs + timing.pauseMs + timing.stopMs, canInherit: true };
    this.#awaitingNextAgent.set(group, waiting);
    this.#earlyReleases.forbidRelease(group);
    this.machine.after(inMs / rate, () => {
      if (this.#awaitingNextAgent.get(group) !== waiting) return;
      this.#awaitingNextAgent.delete(group);
      this.fireSwitch(group, 0);
      this.machine.deliver({ type: "switch-fired", group });
    });
  }

  /** Takes over a group that the previous agent has left running. Returns false if there is none to take over. */
  #inherit(group: string): boolean {
    const { machine } = this;
    const { runId, clockMs: sinceMs, spec, isPrevious } = machine;
    const waiting = this.#awaitingNextAgent.get(group);
    if (!waiting?.canInherit || waiting.spec !== spec || isPrevious) return false;
    waiting.canInherit = false;
    machine.deliver({ type: "inherited", group, extension: { sinceMs, fenceDeadlineMs: waiting.fenceDeadlineMs } });
    const replace = (): void => {
      if (runId !== machine.runId) return;
      if (machine.stalled || machine.hasQueuedEvent("inherited")) return machine.after(SHORT_TASK_MS[1], replace);
      if (machine.engine?.queries.sweeps(group)) return this.startupCleanup(group);
      if (this.#awaitingNextAgent.get(group) !== waiting) return;
      this.#awaitingNextAgent.delete(group);
      this.#arm(group);
      if (!this.#hostedGroup(group).host.seemsFullyTracked) machine.deliver({ type: "unseen", group });
    };
    machine.after(this.random.between(...SHORT_TASK_MS), replace);
    return true;
  }

  /** Lets frozen groups, and those that are kept for a restart, outlive the agent. */
  leave(): void {
    for (const { name } of this.machine.spec.groups) {
      if (!this.machine.isPrevious && this.machine.engine?.queries.kept(name)) this.#handOver(name);
      if (!this.machine.engine?.queries.frozen(name)) continue;
      this.world.invariants.recordFreeze(this.machine, name);
      this.#disarmedGroups.add(name);
    }
  }

  /** Checks whether a frozen group that an earlier agent left is still running, at least in part. */
  adopt(group: string): void {
    const { runId } = this.machine;
    const inspect = (): void => {
      if (runId !== this.machine.runId || !this.machine.engine?.queries.adopts(group)) return;
      const missing = this.#firstMissingResource(group);
      if (missing === undefined) return void this.machine.deliver({ type: "adopted", group });
      const failure = { code: 5, message: `${missing} is not there` };
      if (this.machine.active(group) && !this.machine.isPrevious) {
        this.machine.deliver({ type: "adopted", group, failure, missing });
        return this.#completeAfterThaw(group, failure);
      }
      this.machine.deliver({ type: "adopted", group, failure });
      this.startupCleanup(group);
    };
    // An agent that died before the freeze took effect has left an armed switch.
    this.#hostedGroup(group).guard.whenIdle(() => this.machine.after(this.random.between(...SHORT_TASK_MS), inspect));
  }

  /** Reports what is still missing after the thaw, unless another command has come first. */
  #completeAfterThaw(group: string, failure: Failure): void {
    const { machine } = this, { runId } = machine;
    machine.after(THAW_POLL_MS, () => {
      const missing = this.#firstMissingResource(group);
      if (runId !== machine.runId || !machine.engine || missing === undefined || this.#latestCommands.has(group)) {
        return;
      }
      if (!machine.stalled && !machine.engine.queries.frozen(group)) {
        machine.deliver({ type: "adopted", group, failure, missing });
      }
      this.#completeAfterThaw(group, failure);
    });
  }

  #isUnmanaged(group: string): boolean {
    return this.machine.engine?.state().groups.some(({ name, isUnmanaged }) => name === group && isUnmanaged) ?? false;
  }

  #firstMissingResource(group: string): string | undefined {
    const { resources = [] } = this.machine.spec.groups.find(({ name }) => name === group) ?? {};
    return resources.find(({ name }) => !this.upResources.get(group)?.has(name))?.name;
  }

  /** Arms or disarms the dead man's switch of a group that is up. Each command supersedes the previous one. */
  guard(group: string, armed: boolean): void {
    if (!armed) this.world.invariants.recordFreeze(this.machine, group);
    const commandId = ++this.#commandCount;
    this.#switchCommands.set(group, commandId);
    this.machine.after(this.random.between(...SHORT_TASK_MS), () => {
      if (this.#switchCommands.get(group) !== commandId) return;
      this.#switchCommands.delete(group);
      if (!armed) return void this.#disarmedGroups.add(group);
      const failure = consumeFailure(this.injectedFailures.guard, group)
        ? { code: 1, message: "no process could be started" }
        : undefined;
      if (failure) this.#disarmedGroups.add(group);
      else this.#disarmedGroups.delete(group);
      this.#arm(group);
      if (!failure && !this.#firstMissingResource(group)) this.#earlyReleases.allowRelease(group);
      this.machine.deliver({ type: "guarded", group, ...(failure ? { failure } : {}) });
    });
  }

  /** Replaces the dead man's switch of a group with one that has the group's current timing. */
  retime({ group, request }: Extract<Command, { do: "retime" }>): void {
    const { runId } = this.machine;
    this.machine.after(this.random.between(...SHORT_TASK_MS), () => {
      if (runId !== this.machine.runId) return;
      if (this.machine.engine?.queries.status(group) === "online") this.#arm(group);
      this.machine.deliver({ type: "retimed", group, request });
    });
  }

  /** Returns the resources of a group that can act. */
  acting(group: string): readonly string[] {
    return this.#hostedGroups.get(group)?.host.acting() ?? [];
  }

  /** The groups that may have something here. */
  get groups(): Iterable<string> {
    return this.#hostedGroups.keys();
  }

  /** Simulates an outsider unfreezing all paused services. The agent or its switch has to kill them soon. */
  unfreezeExternally(): void {
    for (const { host, guard } of this.#hostedGroups.values()) {
      host.unfreezeExternally(guard.timing.leaseMs + 2 * guard.timing.pauseMs);
    }
  }

  /** Returns the group on this machine. `reset`: recreate it from the current configuration, with nothing up. */
  #hostedGroup(group: string, reset = false): HostedGroup {
    const known = this.#hostedGroups.get(group);
    if (known && !reset) return known;
    known?.guard.disarm();
    const { machine, world } = this;
    const host = new GroupHost(machine.spec.groups.find(({ name }) => name === group)!, machine, world);
    const hosted = { host, guard: new DeadMansSwitch(group, groupTiming(machine.spec, {}), host, machine, world) };
    this.#hostedGroups.set(group, hosted);
    return hosted;
  }

  #arm(group: string): void {
    if (this.machine.engine) this.#hostedGroup(group).guard.timing = this.machine.engine.timing(group);
    this.#armedByThisAgent.add(group);
  }

  /**
   * Removes what an earlier agent may have left of the group. If the service is slow, this first waits until the dead
   * man's switch has finished.
   */
  startupCleanup(group: string): void {
    const { runId, conditions: { startupCleanupMs = 0 } } = this.machine;
    if (this.#awaitingNextAgent.has(group)) {
      return this.machine.after(
        SHORT_TASK_MS[1],
        () => void (runId === this.machine.runId && this.startupCleanup(group)),
      );
    }
    const { host, guard } = this.#hostedGroup(group);
    const commandId = ++this.#commandCount;
    this.#latestCleanups.set(group, commandId);
    // A stop command waits until its service is down, even if an earlier configuration ran that service in another
    // group.
    const { resources = [] } = this.machine.spec.groups.find(({ name }) => name === group) ?? {};
    const otherGroupsWaitMs = [...this.#hostedGroups.values()].map((other) =>
      other.host === host ? 0 : other.host.untrackedForMs(resources)
    );
    const workMs = this.random.between(1, 120) + Math.max(startupCleanupMs, ...otherGroupsWaitMs);
    const begin = () => void (runId === this.machine.runId && this.#startupCleanup(group, workMs, commandId));
    if (host.isSlow) guard.whenIdle(begin);
    else begin();
  }

  /** Disarms the switch of a blocked group (one whose new resource failed to stop), and cleans the group up. */
  startupCleanupBlocked(group: string): void {
    this.#disarmedGroups.add(group);
    this.#hostedGroup(group).guard.disarm();
    this.startupCleanup(group);
  }

  #startupCleanup(group: string, workMs: number, commandId: number): void {
    if (!this.machine.engine || this.#latestCleanups.get(group) !== commandId) return;
    let isFailing: boolean | undefined;
    const failure = { code: 5, message: "the address is still there" };
    const resources = [...this.injectedFailures.misconfigured].filter((name) => this.upResources.get(group)?.has(name));
    this.#run(group, {
      mode: "sweep",
      workMs,
      failure: () => {
        if (resources.length > 0) return MISCONFIGURED_FAILURE;
        isFailing ??= consumeFailure(this.injectedFailures.sweep, group);
        if (isFailing) return failure;
        // The remains of a frozen group may be removed if it is no longer complete.
        if (this.#firstMissingResource(group) === undefined) this.world.invariants.checkStop(this.machine, group);
      },
      done: (left) => {
        if (left.length === 0) {
          const cleanedResources = this.machine.spec.groups.find(({ name }) => name === group)?.resources ?? [];
          for (const [name, { host }] of this.#hostedGroups) {
            if (name !== group) host.cleanedUpElsewhere(cleanedResources);
          }
          this.#clear(group);
          return void this.machine.deliver({ type: "swept", group });
        }
        this.#startupCleanup(group, CLEANUP_RETRY_DELAY_MS, commandId);
        if (resources.length > 0) {
          return void this.machine.deliver({ type: "swept", group, failure: MISCONFIGURED_FAILURE, resources });
        }
        this.machine.deliver({ type: "swept", group, failure, ...(this.machine.active(group) ? { seen: true } : {}) });
      },
    });
  }

  /** Records that the agent considers the group down. */
  #clear(group: string): void {
    if (!this.machine.active(group)) this.upResources.delete(group);
    this.#disarmedGroups.delete(group);
    this.#switchCommands.delete(group);
    this.#hostedGroup(group).guard.disarm();
  }

  /** Extends the deadlines of the switches according to the current leases. */
  extendSwitchDeadlines(): void {
    const { engine, spec } = this.machine;
    if (!engine) return;
    for (const [group, { host, guard }] of this.#hostedGroups) {
      if (host.isDown || !spec.groups.some(({ name }) => name === group)) continue;
      guard.extendDeadline(this.#armedByThisAgent.has(group));
    }
  }

  /** Returns whether the dead man's switch of the group is armed while it is up. */
  guarded(group: string): boolean {
    return !this.#disarmedGroups.has(group);
  }

  /** Lets the dead man's switches notice that the agent does not run for `ms`. */
  onAgentHang(ms: number): void {
    const { engine, clockMs, rate, spec: { groups } } = this.machine;
    this.extendSwitchDeadlines();
    for (const { name } of groups) {
      const { host, guard } = this.#hostedGroup(name);
      // While a group is fenced, a responsive agent keeps its switch from firing even without a lease.
      const heldMs = clockMs + (guard.toleratesLongerStall ? guard.timing.leaseMs : 0);
      const untilMs = Math.max(engine?.leaseUntilMs(name) ?? Infinity, guard.state === "fenced" ? heldMs : -Infinity);
      if (host.isDown || untilMs === Infinity) continue;
      const inMs = Math.max(0, untilMs - clockMs + guard.timing.pauseMs) / rate;
      if (inMs < ms) this.fireSwitch(name, inMs);
    }
  }

  /** Fires the dead man's switch of each group. */
  fireAllSwitches(): void {
    for (const [group, { host }] of this.#hostedGroups) {
      const release = this.#earlyReleases.onAgentDeath(group);
      // The switch releases the group only if all of the service's processes are tracked. That is checked again after
      // the stop, because Baton may lose track of them meanwhile.
      this.fireSwitch(group, 0, host.seemsFullyTracked ? () => host.seemsFullyTracked && release?.() : undefined);
    }
  }

  /** Fires the dead man's switch of `group` after `inMs`. `then` follows if the switch itself has taken it down. */
  fireSwitch(group: string, inMs: number, then = () => {}): void {
    const hosted = this.#hostedGroups.get(group);
    if (!hosted || hosted.host.isDown || this.#disarmedGroups.has(group) || this.#awaitingNextAgent.has(group)) return;
    const share = this.random.between(...SWITCH_SHARE);
    const down = () => {
      this.world.note(this.machine, `The dead man's switch takes down ${group}.`);
      then();
    };
    const fire = () => {
      if (!hosted.host.isDown && this.#hostedGroups.get(group) === hosted) hosted.guard.fire(share, down);
    };
    // An agent that restarts at once must find the switch already firing.
    if (inMs === 0) fire();
    else this.machine.after(inMs, fire);
  }

  activate(command: Extract<Command, { do: "activate" }>): void {
    const { group, resource, epoch } = command;
    this.world.invariants.checkEpoch(this.machine, group, command.granted ?? epoch);
    const isFirst = !this.machine.active(group);
    const { host } = this.#hostedGroup(group, isFirst);
    this.upResources.set(group, host.up);
    if (isFirst) {
      this.#disarmedGroups.delete(group);
      this.#arm(group);
      if (command.attempt === 1) this.world.invariants.checkStart(this.machine, group, command.cause);
    }
    if (this.machine.spec.monitors.some(({ checks }) => checks?.resource === resource)) {
      this.world.invariants.setStartUnfinished(this.machine, group, false);
    }
    // The resource may be active from the moment of the command.
    host.start(resource);
    this.world.invariants.check();
    const failure = this.#drawFailure(this.injectedFailures.activate, resource, this.machine.conditions.activateFails);
    for (const name of command.preactivates ?? []) this.#preactivate(group, name);
    const answer = (problem?: Failure) => {
      if (!problem && !this.#firstMissingResource(group) && !this.#startJobs.has(group)) {
        this.#earlyReleases.allowRelease(group);
      }
      if (!problem && !address && !host.seemsFullyTracked) this.machine.deliver({ type: "unseen", group });
      this.#answer({ type: "activated", group, resource, epoch }, problem);
    };
    const { cloud } = this.world;
    const address = this.machine.spec.groups.find(({ name }) => name === group)?.resources
      .some(({ name, address }) => name === resource && address);
    if (address) this.world.invariants.checkAddressActivation(this.machine, resource, command.isKept ?? false);
    const mirror = this.world.mirrors.get(group);
    this.#afterRandomDelay(group, this.machine.conditions.activateMs, (isLatestCommand) => {
      if (this.#staysUnfinished(resource)) return this.#runJob(command, failure);
      if (!failure && mirror?.resource === resource) {
        const refusal = mirror.promote(this.machine, command.discards ?? [], (problem) => {
          if (isLatestCommand()) answer(problem === undefined ? undefined : { code: 5, message: problem });
        });
        return refusal === undefined ? undefined : answer({ code: 5, message: refusal });
      }
      const isPreactivated = this.#preactivations.get(resource)?.isDone;
      this.#preactivations.delete(resource);
      if (!failure && !command.isKept && this.addresses.has(group, resource)) {
        return this.#whenRunning(
          isLatestCommand,
          () => this.addresses.start(group, resource, (problem) => isLatestCommand() && answer(problem)),
        );
      }
      if (failure || !cloud || !address || command.isKept) return answer(failure);
      if (isPreactivated && cloud.route(resource) === this.machine.name) return answer();
      this.#whenPermitted(group, isLatestCommand, () => {
        const succeeded = this.#earlyReleases.recordCloudCall(group);
        cloud.setRoute(this.machine, resource, (problem) => {
          if (problem === undefined) succeeded();
          if (isLatestCommand()) answer(problem === undefined ? undefined : { code: 5, message: problem });
        });
      }, () => answer({ code: 5, message: "the lease has ended" }));
    });
  }

  #preactivate(group: string, address: string): void {
    const { machine, world: { cloud } } = this;
    if (this.addresses.has(group, address)) return this.addresses.preactivate(group, address);
    if (!cloud || this.#preactivations.has(address)) return;
    const preactivation = { group, isDone: false };
    this.#preactivations.set(address, preactivation);
    this.#whenPermitted(group, () => this.#preactivations.get(address) === preactivation, () => {
      const succeeded = this.#earlyReleases.recordCloudCall(group);
      cloud.setRoute(machine, address, (problem) => {
        preactivation.isDone = problem === undefined;
        if (preactivation.isDone) succeeded();
      });
    }, () => {});
  }

  #staysUnfinished(resource: string): boolean {
    const { unfinishedStarts: share } = this.world;
    return share > 0 && !this.machine.isPrevious &&
      this.machine.spec.monitors.some(({ checks }) => checks?.resource === resource) && this.random.chance(share);
  }

  /** Reports a start before its job has ended. The job ends with `failure`. */
  #runJob({ group, resource, epoch }: Extract<Command, { do: "activate" }>, failure: Failure | undefined): void {
    const { machine, world: { invariants } } = this;
    const inMs = this.random.between(...this.world.startJobMs);
    const job = { endsMs: machine.clockMs + inMs * machine.rate };
    this.#startJobs.set(group, job);
    invariants.setStartUnfinished(machine, group, true);
    machine.after(inMs, () => {
      if (this.#startJobs.get(group) !== job) return;
      this.#startJobs.delete(group);
      if (!failure) invariants.setStartUnfinished(machine, group, false);
      if (!failure && !this.#hostedGroup(group).host.seemsFullyTracked) machine.deliver({ type: "unseen", group });
      this.#answer({ type: "start-finished", group, resource, epoch }, failure);
    });
    machine.deliver({ type: "activated", group, resource, epoch, unfinished: true });
  }

  /** Cancels the preactivations and the start job of a group that stops. Returns how long the job still runs. */
  #endOverlaps(group: string): number {
    const leftMs = Math.max(0, (this.#startJobs.get(group)?.endsMs ?? -Infinity) - this.machine.clockMs);
    this.#startJobs.delete(group);
    this.addresses.abort(group);
    for (const [address, preactivation] of this.#preactivations) {
      if (preactivation.group === group) this.#preactivations.delete(address);
    }
    return leftMs;
  }

  /** Checks the lease right before a request is sent, and calls `send` or `refuse`. */
  #whenPermitted(group: string, isLatestCommand: () => boolean, send: () => void, refuse: () => void): void {
    const { machine } = this;
    this.#whenRunning(isLatestCommand, () => {
      if (machine.clockMs < (machine.engine?.leaseUntilMs(group) ?? -Infinity)) send();
      else refuse();
    });
  }

  /** A stalled agent sends nothing, so `act` waits until the stall is over. */
  #whenRunning(isLatestCommand: () => boolean, act: () => void): void {
    if (!isLatestCommand()) return;
    if (!this.machine.stalled) return act();
    const inMs = this.machine.stalledUntilMs - this.world.nowMs + RECHECK_DELAY_MS;
    this.world.after(inMs, () => this.#whenRunning(isLatestCommand, act));
  }

  deactivate(command: Extract<Command, { do: "deactivate" }>): void {
    const { group, resource, epoch } = command;
    this.world.invariants.checkStop(this.machine, group);
    if (command.cause !== "recover" && !command.isKept) this.addresses.release(group, resource);
    // The operator's confirmation is true.
    const drawn = command.isExcused ? undefined : this.#drawFailure(
      this.injectedFailures.deactivate,
      resource,
      this.machine.conditions.deactivateFails,
    );
    const failure = drawn && this.machine.conditions.sparesResources ? { ...drawn, isSpared: true } as const : drawn;
    const { guard } = this.#hostedGroup(group);
    if (command.confirmed && guard.state !== "normal") {
      guard.disarm();
      this.extendSwitchDeadlines();
    }
    this.#run(group, {
      mode: "planned",
      only: resource,
      workMs: this.#endOverlaps(group) + this.random.between(...this.machine.conditions.deactivateMs),
      failure: () => failure,
      done: (left) => {
        if (left.length === 0 && !this.machine.active(group)) guard.disarm();
        this.#answer({ type: "deactivated", group, resource, epoch }, failure ?? failureOf(left));
      },
    });
  }

  selfFence({ group, epoch, budgetMs, pause }: Extract<Command, { do: "emergency-stop" }>): void {
    const { machine } = this;
    this.world.invariants.checkStop(machine, group);
    this.#endOverlaps(group);
    const { host, guard } = this.#hostedGroup(group);
    const timing = machine.engine?.timing(group) ?? guard.timing;
    const share = this.random.between(...machine.conditions.selfFencingShare);
    if (guard.state === "normal") guard.state = "self-fencing";
    if (machine.conditions.stalls) return void this.#beginCommand(group);
    let isFenced = false;
    let isFailing: boolean | undefined;
    // The engine may still be in the step that issued the command.
    const soon = (then: () => void) => machine.after(0, () => isLatestCommand() && then());
    const isLatestCommand = this.#run(group, {
      mode: pause ? "pause" : host.mayBePaused ? "kill" : selfFencingMode(timing),
      budgetMs: agentSelfFenceMs(budgetMs, machine.spec.emergencyStop, timing.stopTimeMs),
      timing,
      // If the switch has already stopped the group, the agent reports that at once.
      workMs: host.isDown ? 0 : share * budgetMs,
      fitsLastAttempt: share <= 1,
      failure: () =>
        isFenced && (isFailing ??= consumeFailure(this.injectedFailures.cleanup, group))
          ? { code: 5, message: "it is busy" }
          : undefined,
      report: (progress) => {
        if (progress.kind === "fenced") {
          isFenced = true;
          guard.state = "fenced";
          this.world.invariants.checkFenced(machine, group, host.isFenced);
        }
        if (progress.kind === "paused") guard.toleratesLongerStall = true;
        soon(() => machine.deliver(eventOf(progress, group, epoch)));
      },
      done: (left) => {
        if (left.length === 0) this.#clear(group);
        soon(() => this.#answer({ type: "emergency-stopped", group, epoch }, failureOf(left)));
      },
    });
  }

  resume({ group, epoch }: Extract<Command, { do: "resume" }>): void {
    const { host, guard } = this.#hostedGroup(group);
    const fail = (message: string) => this.#answer({ type: "resumed", group, epoch }, { code: 5, message });
    const resumeProcesses = () => {
      const refusal = host.resume();
      if (refusal !== undefined) return fail(refusal);
      guard.state = "normal";
      guard.toleratesLongerStall = false;
      this.world.invariants.checkResume(this.machine, group);
      this.#earlyReleases.allowRelease(group);
      this.#answer({ type: "resumed", group, epoch });
    };
    this.#afterRandomDelay(
      group,
      RESUME_MS,
      (isLatestCommand) =>
        this.#whenPermitted(group, isLatestCommand, resumeProcesses, () => fail("the lease has ended")),
    );
  }

  /** Runs a script of a monitor's recovery. */
  script({ monitor, request, step, count }: Extract<Command, { do: "script" }>): void {
    const { runId } = this.machine;
    this.world.note(this.machine, `The script of ${monitor} runs (${step}, ${count}).`);
    const failure = consumeFailure(this.injectedFailures.script, monitor)
      ? { code: 1, message: "it ended with status 3" }
      : undefined;
    this.machine.after(this.random.between(...SCRIPT_MS), () => {
      if (runId !== this.machine.runId) return;
      this.machine.deliver({ type: "script-done", monitor, request, ...(failure ? { failure } : {}) });
    });
  }

  #drawFailure(injectedFailures: Map<string, number>, resource: string, probability: number): Failure | undefined {
    if (this.injectedFailures.misconfigured.has(resource)) return MISCONFIGURED_FAILURE;
    if (consumeFailure(this.injectedFailures.stall, resource)) {
      return { code: 6, message: "no answer in time", timedOut: true };
    }
    if (consumeFailure(injectedFailures, resource)) return { code: 5, message: "the AWS CLI command failed" };
    return this.random.chance(probability) ? { code: 5, message: "drawn" } : undefined;
  }

  #answer(event: Answer, failure?: Failure): void {
    this.machine.deliver(failure ? { ...event, failure } : event);
  }

  /** Calls `act` after a random time, unless a newer command for the group has arrived. */
  #afterRandomDelay(group: string, [from, to]: [number, number], act: (isLatestCommand: () => boolean) => void): void {
    const isLatestCommand = this.#beginCommand(group);
    this.machine.after(this.random.between(from, to), () => {
      if (isLatestCommand()) act(isLatestCommand);
    });
  }

  #run(group: string, job: StopJob): () => boolean {
    const isLatestCommand = this.#beginCommand(group);
    this.#runs.set(group, this.#hostedGroup(group).host.run(job));
    return isLatestCommand;
  }

  /** Cancels the group's previous command. Returns a function that checks whether the new one is still the latest. */
  #beginCommand(group: string): () => boolean {
    const commandId = ++this.#commandCount;
    const { runId } = this.machine;
    this.#latestCommands.set(group, commandId);
    this.#runs.get(group)?.();
    this.#earlyReleases.forbidRelease(group);
    return () => runId === this.machine.runId && this.#latestCommands.get(group) === commandId;
  }
}

function eventOf(progress: StopProgress, group: string, epoch: number): Event {
  if (progress.kind === "pause-failed") return { type: "pause-failed", group, epoch, message: progress.message };
  return { type: progress.kind === "fenced" ? "self-fenced" : "paused", group, epoch };
}

function failureOf(left: readonly StopFailure[]): Failure | undefined {
  const messages = left.map(({ resource = "its members", message }) => `${resource}: ${message}`);
  return left.length === 0 ? undefined : { code: 5, message: messages.join("; ") };
}

/** Uses up one of the remaining failures of `name`. */
function consumeFailure(injectedFailures: Map<string, number>, name: string): boolean {
  const left = injectedFailures.get(name) ?? 0;
  if (left > 0) injectedFailures.set(name, left - 1);
  return left > 0;
}

// Simulates EC2 reporting that a machine which lost its power is terminated. The server may still come back, as it
// would on another instance; here it even keeps its disk. The report can arrive at any time, even long after that.

/** The part of the simulated world that terminations need. */
interface TerminationWorld extends WorldView {
  /** The share of the losses of power that are terminations. */
  readonly terminated: number;
}

/** Each server reads the report `TERMINATION_READS` times, within `TERMINATION_WINDOW_DETECTIONS` detection times. */
const TERMINATION_READS = 20;
const TERMINATION_WINDOW_DETECTIONS = 10;

/** Decides randomly whether a machine that has just lost its power is terminated. */
function maybeTerminate(machine: Server, world: TerminationWorld): void {
  // With two machines of the same name, the heartbeats may have come from the other one.
  if (world.terminated === 0 || world.machines.some(({ isImpostor }) => isImpostor)) return;
  const random = world.streams(`termination ${machine.name} ${machine.runId}`);
  if (!random.chance(world.terminated)) return;
  for (const to of world.machines) {
    const event = terminationOf(machine, to);
    for (let read = 0; event && read < TERMINATION_READS; read++) {
      world.after(
        random.between(0, TERMINATION_WINDOW_DETECTIONS * machine.spec.timing.detectionMs),
        () => void to.deliver(event),
      );
    }
  }
}

/** Returns the event with which `to` learns of a machine's termination; undefined if it never got its heartbeats. */
export function terminationOf({ name: server }: Server, to: Server) {
  const incarnation = to.engine?.queries.lastHeard(server)?.incarnation;
  if (incarnation === undefined) return undefined;
  return { type: "terminated", server, incarnation, instance: "its instance" } as const;
}
