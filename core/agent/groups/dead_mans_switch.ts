/**
 * Manages the dead man's switch of one group: a separate process that stops the group if the agent dies or hangs. It is
 * armed before the first resource starts, and disarmed once the last one is down. If the agent dies in between, however
 * it dies, the switch removes the addresses and runs the stop commands. It may then send a *release*, a message signed
 * in advance that lets another server take over before the detection time has passed.
 *
 * Below, `stall` is the tolerated stall of the agent (`pauseMs`), and `stop` is the stop time.
 *
 * ## A hung agent
 *
 * An agent that does not run is as bad as a dead one. A process can be stopped, starved or stuck in a plugin's loop for
 * any time, and its groups stay up while another server takes over. So the agent keeps sending the switch the time
 * until which it may serve, and the switch fires if no update arrives:
 *
 * 1. At lease expiry + stall, the switch kills the programs that the agent was running. It then does what self-fencing
 *    does, in the same order and with the same time budgets: remove the addresses, stop, kill, stop once more.
 * 2. Those steps end within `switchMs` of the stop time (`core/cluster/stopping/stop_budget.ts`).
 * 3. The rest of the stop time is for the *last resort*, if the group is not fenced: the shutdown or reboot that the
 *    key `emergencyStop` specifies.
 *
 * In total, that is lease + stall + stop after a heartbeat that a majority has confirmed, which is the left side of the
 * safety inequality (`core/cluster/timing.ts`). So an agent that stalls forever is no worse than one that runs. The
 * agent sends the switch the expiry of the lease, not a plain "alive". A lease counts from the *send* time of a
 * confirmed heartbeat, so an agent that runs but is unreachable gains nothing by its updates.
 *
 * ## The deadline
 *
 * The *deadline* is the time at which the last resort begins, on the machine's uptime clock. It derives from the expiry
 * of a lease and from nothing else, so it is postponed only when a majority renews the lease: for this agent, even if
 * it wakes up after its switch has fired, or for the next agent (`group_startup.ts`). An agent that dies early in its
 * lease leaves the switch that much more time.
 *
 * ## While the agent self-fences
 *
 * A self-fencing agent runs the same stop commands as the switch. So that the two don't run a command concurrently, the
 * agent holds the switch off, for `stall` at a time, for as long as self-fencing lasts. If the agent stalls meanwhile,
 * the switch takes over. The switch knows that the stop time is already running, so it kills before it runs any stop
 * command. This costs `stall`, until the switch notices; an agent that dies meanwhile loses no time.
 *
 * Pausing the group, and the cleanup, last beyond the deadline. The agent has reported the group as fenced by then, so
 * a switch that fires takes no last resort. It kills before it runs a stop command, because that command would resume a
 * paused service. Once the processes are confirmed to be paused, they stay fenced without the agent, so the switch then
 * tolerates as long a stall as under a full lease.
 *
 * ## Other cases
 *
 * When a stalled agent wakes up, its first step sees that the lease has expired, and it self-fences. A switch that
 * exits while the lease lasts was killed from outside, and is armed again.
 *
 * A switch may also fire while the agent runs, if the switch itself stalled. It first notifies the agent, which then
 * self-fences. So nothing is started under that epoch again.
 *
 * A stall of the whole machine stops the switch too; it fires when the machine continues. Until then nothing runs here.
 * But from the end of the stall until the commands have finished, the address is still on the NIC and the service's
 * connections are still open. No program on the machine can do better; see `tests/lab/network/README.md`.
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { atMost, bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { duration, measured } from "../../base/durations.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { ownCommand, RELEASE_COMMAND } from "../../base/own_command.ts";
import type { JournalEvent } from "../../cluster/reasons/journal_events.ts";
import { type TrackingGap, trackingGapOf } from "../../cluster/stopping/process_tracking.ts";
import {
  deadlineMs,
  inheritedDeadlineMs,
  powerMs,
  type SelfFencingAction,
  selfFencingBudget,
  type StopTiming,
  SWITCH_UPDATE_SHARE,
  switchBudget,
} from "../../cluster/stopping/stop_budget.ts";
import { inStopOrder } from "../../cluster/stopping/stop_plan.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { CommandLine } from "../../os/exec.ts";
import type { DeadMansSwitch, SwitchPlan } from "../../os/os.ts";
import type { ReleasePacket, ReleaseRequest } from "../../os/send_release.ts";
import type { SwitchResource } from "../../os/switch_plan.ts";
import type { StopCommands } from "../../plugin/contract.ts";
import { isDropIn, stopCommandsOf, traitsOf } from "../../plugin/stop_plan.ts";
import type { Contexts } from "../contexts.ts";
import { fenceOf, mayCleanUp } from "./group_fences.ts";
import { dropInStop } from "./switch_drop_ins.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";
import { switchWaitsMs } from "../../cluster/freeze/agent_restarts.ts";
import { uptimeMs } from "../../os/machine_facts.ts";
import { InheritedSwitch, type WaitingSwitch } from "./inherited_switch.ts";
import { TICK_MS } from "../../os/switch_lines.ts";

/** The least time that is worth starting a stop command for. */
const MIN_COMMAND_MS = 40;
/** The delay before the next attempt, if a switch was killed and could not be restarted. */
const REARM_DELAY_MS = 250;
/** During self-fencing, the switch gets this many keep-alives per tolerated stall. */
const KEEPALIVES_PER_STALL = 3;
/**
 * The longest wait for a write to the switch's pipe. A switch that does not read its pipe misses its deadline, and then
 * sends no release, so it is safe to stop waiting.
 */
const PIPE_TIMEOUT_MS = 1_000;
/** The interval between checks of whether the switch's release is still valid. */
const RELEASE_CHECK_INTERVAL_MS = 1_000;

/** The optional dependencies and settings of a switch. */
export interface SwitchExtras {
  /** Records the switch for the next agent. Absent if there will be none. */
  switches?: SwitchPidFiles;
  /** The tag that identifies the group's processes; see `marked_processes.ts`. */
  mark?: string;
  /** The action to take if self-fencing leaves something up; default: `shutdown`. */
  emergencyStop?: SelfFencingAction;
  /** True if the switch may take that action too. */
  mayTakePowerAction?: boolean;
  /**
   * Returns the configured stop time. A group that can be killed at once has a shorter one, and a longer lease instead.
   */
  usualStopMs?(): number;
  /** Reports something that an operator should know. */
  report?(journalEvent: JournalEvent): void;
  /** Called when the switch has fired although this agent is running. */
  fired?(): void;
  /** If absent, the switch sends no release. */
  releases?: ReleaseParts;
}

/** Arms, updates and disarms the dead man's switch of one group. */
export class GroupSwitch {
  #armed: DeadMansSwitch | null = null;
  /** The fingerprint of the armed switch's release, and when it was last compared; null if it has no release. */
  #release: { fingerprint: string | undefined; checkedMs: number } | null = null;
  /** The fingerprint of the release in the latest plan. */
  #plannedFingerprint: string | undefined;
  /** True while the switch may send its release. */
  #mayRelease = false;
  #mayReleaseSent: Promise<unknown> = Promise.resolve();
  /** Aborts when the group needs no switch any more. */
  #whileNeeded = new AbortController();
  /** True once the journal has reported that the switch would be killed together with the agent's service. */
  #hasReportedTiedToAgent = false;
  /** The timing of the lease under which the switch was armed. Its deadline uses the current timing instead. */
  #timing: StopTiming;
  /** The deadline that was last sent to the switch, on the clock of `performance.now()`. */
  #deadlineMs = -Infinity;
  /** The armed switch, once it has fired. */
  #fired: DeadMansSwitch | null = null;
  /** The resources in the plan of the armed switch. */
  #resources: readonly string[] = [];
  /** The resources that are known to be down. */
  readonly #down = new Set<string>();
  /**
   * The timers that hold the switch off during self-fencing. The next two fields say whether the switch was told that
   * self-fencing has begun, and that the group is fenced. A switch that is armed meanwhile gets the same state.
   */
  readonly #holdOffTimers = new Set<ReturnType<typeof every>>();
  #isSelfFencing = false;
  #isFenced = false;
  /**
   * The tracking gaps, by resource: the reasons why the switch could not verify that a resource has stopped, so that it
   * must send no release. They follow from the resource's type (this map), or from the processes that its latest start
   * left (the next one).
   */
  #staticGaps = new Map<string, TrackingGap>();
  readonly #runtimeGaps = new Map<string, TrackingGap>();
  /** True if the other servers would accept a release. The next field holds what the journal last reported about it. */
  #isReleaseAccepted = false;
  #reportedTracking: string | undefined;
  /** The time at which the switch fires unless it gets an update, on the clock of `performance.now()`. */
  #firesMs = -Infinity;
  /** The stall that is tolerated beyond `pauseMs` while the switch is held off. */
  #extraStallMs = 0;
  /**
   * The operation in flight. The next one waits for it, so that no switch is ever started alongside another and then
   * forgotten.
   */
  #operation: Promise<void> = Promise.resolve();

  constructor(
    private group: GroupConfig,
    private readonly contexts: Contexts,
    private readonly timing: () => StopTiming,
    private readonly extras: SwitchExtras = {},
  ) {
    this.#timing = timing();
  }

  get isArmed(): boolean {
    return this.#armed !== null;
  }

  /** True if the latest switch is known to have fired. */
  get hasFired(): boolean {
    return this.#fired !== null && this.#fired === (this.#armed ?? this.#fired);
  }

  /** Resolves when the latest switch exits; undefined unless it has fired. */
  get firing(): Promise<void> | undefined {
    return this.hasFired ? this.#fired!.ended : undefined;
  }

  /** Changes the options with which the next switch stops the group. */
  change(group: GroupConfig): void {
    this.group = group;
  }

  /** Arms the switch unless it is armed. */
  arm(signal: AbortSignal): Promise<void> {
    return this.#enqueue(async () => {
      // A start follows, so earlier self-fencing is over.
      if (this.#isSelfFencing || this.#isFenced) this.#clearSelfFencing();
      if (!this.#armed || this.#armed instanceof InheritedSwitch) await this.#replace(signal);
    });
  }

  /** Makes the switch follow the lease again after self-fencing. Replaces one that has fired. */
  followLeaseAgain(signal: AbortSignal): Promise<void> {
    this.#clearSelfFencing();
    return this.#enqueue(async () => {
      if (this.#armed === null || this.#armed === this.#fired) await this.#replace(signal);
    });
  }

  /** Replaces an armed switch by one with the current timing and servers. The group is never without one. */
  renew(signal: AbortSignal): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#armed !== null && this.#armed !== this.#fired) await this.#replace(signal);
    });
  }

  /** Hands the switch over to the next agent. Returns undefined if the switch can't wait for that agent. */
  async handOver(): Promise<WaitingSwitch | undefined> {
    await this.#operation;
    const armed = this.#armed;
    if (!armed?.detach) return undefined;
    this.#whileNeeded.abort();
    this.#armed = null;
    const [nowMs, leftMs, timing] = [uptimeMs(), this.contexts.leaseLeftMs(this.group.name), this.timing()];
    const firesMs = nowMs + switchWaitsMs(leftMs, timing);
    armed.deadline?.(this.#deadlineOf(armed, leftMs));
    // The switch rounds down, and must not fire before the time that is recorded for the next agent.
    if (!await armed.detach(firesMs + TICK_MS)) return undefined;
    return { pid: armed.pid, firesMs, fencedMs: nowMs + leftMs + timing.pauseMs + timing.stopMs };
  }

  /** Takes over the previous agent's switch, until {@linkcode renew} replaces it. */
  inherit(armed: InheritedSwitch): void {
    this.#armed = armed;
    this.#noticeFiring(armed).catch(() => {});
    this.updateLease();
  }

  async #replace(signal: AbortSignal): Promise<void> {
    const before = this.#armed;
    try {
      await this.#armNew(signal);
    } finally {
      if (this.#armed !== before) await before?.disarm();
    }
  }

  async #armNew(signal: AbortSignal): Promise<void> {
    this.#timing = this.timing();
    const plan = await this.#plan(signal);
    signal.throwIfAborted();
    this.#whileNeeded.abort();
    this.#whileNeeded = new AbortController();
    if (plan.resources.some(({ stop }) => stop.length > 0)) await this.#spawn(plan);
  }

  /**
   * Returns whether the switch has fired and found the whole group down. The switch records that in its PID file, which
   * is overwritten when the next one is armed. Never rejects, but waits for the disk.
   */
  async hasStopped(signal: AbortSignal): Promise<boolean> {
    const { group: { name, mirrored }, extras: { switches } } = this;
    return switches !== undefined && this.#staticGaps.size === 0 && !mirrored &&
      await switches.waitUntilStopped(name, 0, signal);
  }

  /** Sends the switch the remaining time of the lease. */
  updateLease(): void {
    const { pauseMs } = this.#timing;
    const [armed, leftMs, minChangeMs] = [
      this.#armed,
      this.contexts.leaseLeftMs(this.group.name),
      pauseMs * SWITCH_UPDATE_SHARE,
    ];
    const ms = this.#deadlineOf(armed, leftMs);
    const isExtended = leftMs > 0 && leftMs < Infinity && performance.now() + ms > this.#deadlineMs + minChangeMs;
    if (armed && isExtended) {
      this.#deadlineMs = performance.now() + ms;
      if (armed === this.#fired) void this.extras.switches?.postpone(this.group.name, armed.pid, ms);
      else armed.deadline?.(ms);
    }
    // A new deadline is always accompanied by the lease from which it derives.
    this.#sendLease(leftMs + pauseMs, isExtended ? 0 : minChangeMs);
  }

  #deadlineOf(armed: DeadMansSwitch | null, leaseLeftMs: number): number {
    return armed instanceof InheritedSwitch
      ? inheritedDeadlineMs(leaseLeftMs, this.timing(), this.extras.usualStopMs?.() ?? 0)
      : deadlineMs(leaseLeftMs, this.timing());
  }

  /**
   * Notes that the agent is shutting down or rebooting the machine. The last resort must not turn a reboot into a
   * shutdown, or the reverse.
   */
  async notePowerAction(action: "shutdown" | "reboot"): Promise<void> {
    if (action !== (this.extras.emergencyStop ?? "shutdown")) await this.#armed?.yieldWays?.();
  }

  /** Notes whether a resource is known to be down. Resolves when the switch will know that. */
  async setResourceDown(resource: string, isDown: boolean): Promise<void> {
    if (isDown === this.#down.has(resource)) return;
    if (isDown) this.#down.add(resource);
    else this.#down.delete(resource);
    await this.#sendDownState(resource);
  }

  async #sendDownState(resource: string): Promise<void> {
    const index = this.#resources.indexOf(resource);
    if (index >= 0 && this.#armed?.excuse) {
      await atMost(PIPE_TIMEOUT_MS, this.#armed.excuse(index, this.#down.has(resource)));
    }
  }

  /**
   * Returns whether the processes that a resource's start leaves must be inspected, because the switch might send a
   * release.
   */
  needsProcessScan(resource: ResourceConfig): boolean {
    const { programs, probed } = traitsOf(resource, this.contexts.server);
    return this.#isReleaseAccepted && this.#staticGaps.size === 0 && programs === true && !probed;
  }

  /** Notes why Baton can't track the processes that a resource's start has left, or (undefined) that it can. */
  started(resource: ResourceConfig, trackingGap: TrackingGap | undefined): void {
    const { os, server } = this.contexts;
    // A program outside its resource's job object is still in the group's, which the switch empties before a release.
    const isContained = trackingGap?.kind === "escaped" && !os.cgroups && traitsOf(resource, server).programs;
    if (trackingGap && !isContained) this.#runtimeGaps.set(resource.name, trackingGap);
    else this.#runtimeGaps.delete(resource.name);
  }

  /** Logs whether the switch would send a release for the running group, unless that was already logged. */
  reportTracking(): void {
    const [resource, why] = [...this.#staticGaps, ...this.#runtimeGaps][0] ?? [];
    const tracking = `${resource} ${why?.kind}`;
    if (!this.#isReleaseAccepted || tracking === this.#reportedTracking) return;
    this.#reportedTracking = tracking;
    const { name: group } = this.group;
    this.extras.report?.(
      resource && why ? { kind: "switch-blind", group, resource, blindness: why } : { kind: "switch-sees", group },
    );
  }

  /**
   * Informs the switch whether the group is up with nothing in flight, which a release requires. Resolves when the
   * switch will know that.
   */
  setQuiet(isQuiet: boolean): Promise<unknown> {
    const mayRelease = isQuiet && this.#runtimeGaps.size === 0;
    if (!this.#armed || !this.#release || mayRelease === this.#mayRelease) return this.#mayReleaseSent;
    this.#mayRelease = mayRelease;
    return this.#mayReleaseSent = atMost(PIPE_TIMEOUT_MS, this.#armed.settle(mayRelease));
  }

  /** Gives the switch a newly signed release if the other servers would no longer accept the old one. */
  refreshRelease(): void {
    const [sealed, { releases, mark }] = [this.#release, this.extras];
    if (!sealed || !releases || !mark || performance.now() - sealed.checkedMs < RELEASE_CHECK_INTERVAL_MS) return;
    const fingerprint = releases.fingerprint(this.group.name);
    this.#release = { fingerprint, checkedMs: performance.now() };
    if (fingerprint === sealed.fingerprint) return;
    const release = releaseOf(this.group, { server: this.contexts.server, mark }, releases);
    if (release) this.#armed?.reseal(release.input);
  }

  /**
   * Holds the switch off while the agent is running and self-fences the group. Returns a function that ends the hold.
   */
  holdOff(): () => void {
    const { pauseMs } = this.#timing;
    this.#extraStallMs = 0;
    const sendLease = () => this.#sendLease(pauseMs + this.#extraStallMs, 0);
    this.#isSelfFencing = this.extras.emergencyStop !== "stop-service";
    if (this.#isSelfFencing) this.#armed?.hurry();
    sendLease();
    const timer = every(
      "the lease update for a dead man's switch",
      Math.max(1, Math.floor(pauseMs / KEEPALIVES_PER_STALL)),
      sendLease,
    );
    this.#holdOffTimers.add(timer);
    return () => {
      this.#holdOffTimers.delete(timer);
      clearInterval(timer);
    };
  }

  /** Reports that the group is fenced, addresses included. If the switch fires now, it only kills and cleans up. */
  fenced(): void {
    this.#isFenced = true;
    this.#armed?.fenced?.();
  }

  /**
   * Reports that the processes are confirmed to be paused, so that a short stall of the agent does not kill the
   * service.
   */
  paused(): void {
    this.#extraStallMs = this.#timing.leaseMs ?? 0;
    this.#sendLease(this.#timing.pauseMs + this.#extraStallMs, 0);
  }

  /**
   * Undoes the effects of {@linkcode hold} and {@linkcode fenced}, so that the switch follows the lease again. Returns
   * false if it has fired or is due to: the group must not be resumed then.
   */
  resume(): boolean {
    if (this.hasFired || (Number.isFinite(this.#firesMs) && performance.now() >= this.#firesMs)) return false;
    // While the group was paused, the firing time may have been moved beyond the expiry of the lease. Reset it, so that
    // an earlier time can be sent.
    this.#firesMs = -Infinity;
    this.#clearSelfFencing();
    return true;
  }

  #clearSelfFencing(): void {
    // The new deadline comes first: the old one may be long past.
    this.updateLease();
    this.#isSelfFencing = this.#isFenced = false;
    this.#armed?.calm?.();
  }

  /** Disarms the switch, including one that an operation in flight is still arming. */
  disarm(): Promise<void> {
    return this.#enqueue(async () => {
      this.#whileNeeded.abort();
      const armed = this.#armed;
      this.#armed = null;
      await armed?.disarm();
      if (armed) await this.extras.switches?.forget(this.group.name);
    });
  }

  async #spawn(plan: SwitchPlan): Promise<void> {
    const before = this.#armed;
    const armed = this.#armed = await this.contexts.os.deadMansSwitch(plan);
    this.#release = plan.release ? { fingerprint: this.#plannedFingerprint, checkedMs: performance.now() } : null;
    this.#mayRelease = false;
    if (armed.tied !== undefined && !this.#hasReportedTiedToAgent) {
      this.#hasReportedTiedToAgent = true;
      this.extras.report?.({ kind: "switch-tied", group: this.group.name, message: armed.tied });
    }
    void armed.weakened?.then((message) => this.extras.report?.({ kind: "switch-lost", group: plan.group, message }));
    this.#firesMs = this.#deadlineMs = -Infinity;
    this.#resources = plan.resources.map(({ name }) => name);
    if (this.#isSelfFencing) armed.hurry();
    if (this.#isFenced) armed.fenced?.();
    this.updateLease();
    if (before instanceof InheritedSwitch && !before.dismiss()) this.extras.fired?.();
    this.#watch(armed, plan, this.#whileNeeded.signal).catch(() => {});
    // If this fails, the switch still stays armed.
    await Promise.all([
      ...[...this.#down].map((name) => this.#sendDownState(name)),
      this.extras.switches?.add(this.group.name, armed.pid),
    ]);
  }

  /** Reports when the switch fires. Resolves with false if it has exited without firing. */
  async #noticeFiring(armed: DeadMansSwitch): Promise<boolean> {
    const fired = await armed.fired;
    if (fired && this.#armed === armed) {
      this.#fired = armed;
      // The switch may have fired before it read the latest deadline, so send that again.
      this.#deadlineMs = -Infinity;
      this.updateLease();
      this.extras.fired?.();
    }
    return fired;
  }

  /** Arms a new switch if this one is killed, and reports if it fires. */
  async #watch(armed: DeadMansSwitch, plan: SwitchPlan, needed: AbortSignal): Promise<void> {
    const fired = await this.#noticeFiring(armed);
    await armed.ended;
    await this.#enqueue(() => {
      if (this.#armed === armed) this.#armed = null;
      return Promise.resolve();
    });
    if (fired) return;
    // The switch was killed. The cause, such as too little memory, may keep a new one from starting for a while, so
    // retry.
    for (let isReported = false;;) {
      try {
        return await this.#enqueue(async () => {
          // Without a lease, the next step takes the group down, unless it is paused.
          const staysUp = this.contexts.leaseLeftMs(this.group.name) > 0 || this.#holdOffTimers.size > 0;
          if (needed.aborted || this.#armed || !staysUp) return;
          await this.#spawn(plan);
        });
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error);
        if (!isReported) this.extras.report?.({ kind: "switch-lost", group: this.group.name, message });
        isReported = true;
      }
      if (!await elapsed(REARM_DELAY_MS, needed)) return;
    }
  }

  /**
   * Makes the switch fire in `ms` unless it is updated again. Sends nothing unless that postpones it by more than
   * `minChangeMs`.
   */
  #sendLease(ms: number, minChangeMs: number): void {
    const firesMs = performance.now() + ms;
    if (!this.#armed || !Number.isFinite(ms) || ms <= 0 || firesMs <= this.#firesMs + minChangeMs) return;
    this.#firesMs = firesMs;
    this.#armed.alive(ms);
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    const done = this.#operation.then(work);
    this.#operation = done.catch(() => {});
    return done;
  }

  /**
   * Returns the plan that the switch executes when it fires: the resources' stop commands in reverse order, and their
   * time budgets.
   */
  async #plan(signal: AbortSignal): Promise<SwitchPlan> {
    const { name, resources } = this.group;
    const { emergencyStop: powerAction = "shutdown", mark, releases, switches } = this.extras;
    const { server } = this.contexts;
    const planned: SwitchResource[] = [];
    const probes: CommandLine[] = [];
    for (const resource of resources) {
      const { probe, ...own } = await this.#planOf(resource, signal);
      planned.push(own);
      probes.unshift(...probe);
    }
    this.#staticGaps = new Map(resources.flatMap(({ name, plugin }) => {
      const hasCommand = planned.some((one) => one.name === name && one.stop.length > 0);
      const trackingGap = trackingGapOf({ isDropIn: isDropIn(plugin), hasCommand });
      return trackingGap ? [[name, trackingGap]] : [];
    }));
    const sealed = releases && mark ? releaseOf(this.group, { server, mark }, releases) : undefined;
    const release = sealed && this.#staticGaps.size === 0 ? withChecks(sealed, probes) : undefined;
    this.#isReleaseAccepted = sealed !== undefined;
    this.#plannedFingerprint = releases?.fingerprint(name);
    // The stop command of a drop-in (a user's plugin) without `guard`, recognizable by its `input`, does not count
    // towards the limit below. Earlier Baton versions started such a group with this timing, so it must still start.
    const stop = planned.flatMap(({ address, input, stop }) => address || input !== undefined ? [] : stop);
    const timing = this.#timing;
    const { sharesMs: wholeMs, poolMs, stopTimeMs, overtimeMs } = switchBudget(timing, powerAction);
    const { stopsMs } = selfFencingBudget(wholeMs);
    const stopMs = Math.floor(stopsMs / stop.length);
    if (stop.length > 0 && stopMs < MIN_COMMAND_MS && !timing.stopTimeMs && !timing.killsFirst) {
      throw new Fault(
        FAULT_CODES.internal,
        `the \`timing\` settings leave too little time to stop group ${name} if the agent dies. The group's ` +
          `${stop.length} stop commands would have to finish within ${measured(stopsMs)}, or ${measured(stopMs)} each`,
        {
          symptom: "safeguard-failed",
          remedy: `each stop command needs at least ${duration(MIN_COMMAND_MS)}: increase \`timing.detection\`, ` +
            "or put fewer resources in the group",
        },
      );
    }
    return {
      group: name,
      resources: inStopOrder(planned),
      ...{ sharesMs: wholeMs, poolMs, stopTimeMs, overtimeMs },
      ...defined({ mark, release, lastResort: this.#lastResort(), pidFile: switches?.filesOf(name).pidFile }),
      ...(timing.killsFirst ? { killsFirst: true } : {}),
    };
  }

  async #planOf(resource: ResourceConfig, signal: AbortSignal): Promise<SwitchResource & Required<StopCommands>> {
    const { group, contexts, extras: { mark } } = this;
    const { name, plugin, options, deactivateTimeoutMs, keepsLeftovers } = resource;
    const subject = { name, options, group: group.name, deactivateTimeoutMs, keepsLeftovers };
    const work = (within: AbortSignal) => stopCommandsOf(plugin, contexts.of(subject, within));
    const { occupies, ...traits } = traitsOf(resource, contexts.server, group.resources);
    const fence = fenceOf(resource, contexts.os, contexts.server, mark);
    return {
      ...{ name, address: plugin.address ?? false, timeoutMs: deactivateTimeoutMs },
      ...traits,
      ...await bounded(signal, resource.activateTimeoutMs, work),
      ...dropInStop(resource, group.servers, contexts),
      ...defined({ keepsLeftovers, ip: occupies?.kind === "address" ? occupies.name : undefined }),
      ...fence?.file !== undefined && { fenceFile: fence.file, cleansUp: mayCleanUp(resource, group, contexts.server) },
    };
  }

  /** Returns the last resort of the switch. A group that no other server can run needs none. */
  #lastResort(): SwitchPlan["lastResort"] {
    const { emergencyStop: action = "shutdown", mayTakePowerAction, switches } = this.extras;
    const { name, servers } = this.group;
    if (!mayTakePowerAction || action === "stop-service" || servers.length < 2) return undefined;
    const reason = `the agent died or hung, and ${name} did not stop in time`;
    const ways = this.contexts.os.powerCommands?.(action, reason);
    const otherWays = this.contexts.os.powerCommands?.(action === "reboot" ? "shutdown" : "reboot", reason);
    const withinMs = powerMs(this.#timing.stopMs, this.#timing.stopTimeMs);
    const files = { later: switches?.filesOf(name).later, reasonFile: switches?.reasonFileOf(name) };
    return ways && { action, ways, withinMs, ...defined({ otherWays, ...files }) };
  }
}

// The release is the message that the switch sends when the agent has died and the group is down.
// `core/cluster/votes/switch_release.ts` explains why the other servers may trust it.

type Release = NonNullable<SwitchPlan["release"]>;

/** The agent's functions for signing releases. */
export interface ReleaseParts {
  /**
   * Returns the signed release packets of a group for its current epoch; none if the other servers would ignore them.
   */
  seal(group: string): ReleasePacket[];
  /** Returns a text that changes whenever the release must be signed again: with the epoch, or with a key. */
  fingerprint(group: string): string;
}

/** Returns the release of a group; undefined if the other servers would ignore it. */
function releaseOf(
  { name, resources }: GroupConfig,
  { server, mark }: { server: string; mark: string },
  { seal }: ReleaseParts,
): Release | undefined {
  const packets = seal(name);
  if (packets.length === 0) return undefined;
  const addresses = resources.map(({ options }) => options.get(server)?.["ip"]).filter((ip) => typeof ip === "string");
  return {
    command: ownCommand([RELEASE_COMMAND]),
    env: defined({ DENO_DIR: Deno.env.get("DENO_DIR") }),
    input: JSON.stringify({ addresses, mark, packets } satisfies ReleaseRequest),
  };
}

/**
 * Returns a release that is sent only if the `checks` commands succeed. They are not replaced when it is signed again.
 */
function withChecks(release: Release, checks: readonly (readonly string[])[]): Release {
  return checks.length === 0 ? release : { ...release, command: [...release.command, JSON.stringify(checks)] };
}
