/**
 * The dead man's switch of one group: it is armed before the first resource goes up, and disarmed once the last is
 * down. If the agent dies in between, however it dies, the switch takes the addresses off and runs the stop actions.
 *
 * An agent that does not run is as bad as a dead one. A process can be stopped, starved or stuck in a plugin's loop for
 * any time, and its groups stay up while another server takes over. So the agent tells the switch again and again until
 * when it may serve, and the switch fires if it has heard nothing newer:
 *
 *     the end of the lease + pause   the switch kills what the agent was running, then does what an emergency stop does, in the
 *                                     same order and the same shares: addresses, stops, kill, once more
 *     ... + switchMs of the stop time that has ended (`core/cluster/stopping/stop_budget.ts`)
 *     ... + the rest of it            the last resort, if the group is not fenced: what `emergencyStop` says
 *
 * Together that is lease + pause + stop after a heartbeat that a majority has confirmed, which is the left side of the
 * safety inequality (`core/cluster/timing.ts`): an agent that is paused for ever is not worse than one that runs. The
 * agent tells the switch the end of the lease, not "alive" as such. A lease counts from the *send* time of a confirmed
 * heartbeat, so an agent that runs but is not heard gains nothing by saying so.
 *
 * The beginning of the last resort is the *deadline*, a time on the clock of this boot. It follows from the end of a
 * lease and from nothing else, so only votes move it: those for this agent, also when it wakes up beside a switch that
 * has fired, or those for its successor (`group_startup.ts`). An agent that dies early in its lease leaves the switch
 * that much more time.
 *
 * An agent that makes an emergency stop runs the same stop actions. It keeps the switch off for `pause` at a time, for
 * as long as the emergency stop lasts, so that the two don't run one stop action beside each other; if it is paused in
 * the middle of that, the switch takes over. It knows that the stop time runs already, and kills before it asks
 * anything to stop. That costs the `pause` until the switch notices; an agent that dies in the middle loses nothing.
 *
 * A pause and the clean-up last beyond the deadline. The agent has reported the group as fenced by then, so a switch
 * that fires has no last resort. It kills before it runs a stop command, because that would thaw a frozen service.
 * A confirmed freeze needs no agent, so the switch then tolerates as long a stall as under a full lease.
 *
 * When the agent wakes up, its first step sees that the lease has ended and makes an emergency stop. A switch that has
 * ended by itself while the lease lasts was killed by somebody: it is armed again.
 *
 * A switch may also fire beside an agent that runs, if it was held up itself. It says so first, and the agent makes an
 * emergency stop. So nothing is started under that epoch again.
 *
 * A pause of the whole machine stops the switch too; it fires when the machine goes on. Until then nothing runs here,
 * but the address is still on the NIC and the service's connections still open: for the moment between the end of the
 * pause and the end of the commands. No program on a machine can do better; see `tests/lab/README.md`.
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { atMost, bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { duration, measured } from "../../base/durations.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { ownCommand, RELEASE_COMMAND } from "../../base/own_command.ts";
import type { Happening } from "../../cluster/reasons/happening.ts";
import { type Blindness, blindnessOf } from "../../cluster/stopping/sight.ts";
import {
  deadlineMs,
  type EmergencyStopAction,
  emergencyStopBudget,
  inheritedDeadlineMs,
  powerMs,
  type StopTiming,
  SWITCH_NEWS,
  switchBudget,
} from "../../cluster/stopping/stop_budget.ts";
import { inStopOrder } from "../../cluster/stopping/stop_plan.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { CommandLine } from "../../os/exec.ts";
import type { DeadMansSwitch, SwitchPlan } from "../../os/os.ts";
import type { ReleaseOrder, ReleasePacket } from "../../os/send_release.ts";
import type { SwitchResource } from "../../os/switch_plan.ts";
import type { StopCommands } from "../../plugin/contract.ts";
import { isDropIn, stopCommandsOf, traitsOf } from "../../plugin/stop_plan.ts";
import type { Contexts } from "../contexts.ts";
import { fenceOf, mayCleanUp } from "./group_fences.ts";
import { dropInStop } from "./switch_drop_ins.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";
import { switchWaitsMs } from "../../cluster/freeze/restarts.ts";
import { uptimeMs } from "../../os/machine_facts.ts";
import { InheritedSwitch, type WaitingSwitch } from "./inherited_switch.ts";
import { TICK_MS } from "../../os/switch_lines.ts";

/** The least time that is worth starting a stop command for. */
const MIN_COMMAND_MS = 40;
/** The pause before another try, if a switch was killed and could not be started again. */
const AGAIN_MS = 250;
/** An emergency stop tells the switch this many times in a pause that it still lasts. */
const HOLDS = 3;
/** The longest wait for a pipe that is full. Such a switch has missed its time, and releases nothing. */
const PIPE_MS = 1_000;
/** The time between two looks at whether a release is still good. */
const RESEAL_MS = 1_000;

/** The optional parts of a guard. */
export interface SwitchExtras {
  /** Remembers the switch for the agent's successor. Absent if there will be none. */
  switches?: SwitchPidFiles;
  /** The mark of the processes of the group, see `marked_processes.ts`. */
  mark?: string;
  /** The answer to an emergency stop that left something up; default: `shutdown`. */
  emergencyStop?: EmergencyStopAction;
  /** True if the switch may give that answer too. */
  mayEndMachine?: boolean;
  /** Returns the stop time of a group without a long lease. */
  usualStopMs?(): number;
  /** Reports something that an operator should know. */
  report?(happening: Happening): void;
  /** Is called when the switch has fired although this agent runs. */
  fired?(): void;
  /** Absent: the switch releases nothing. */
  releases?: ReleaseParts;
}

/** The guard of one group. */
export class GroupSwitch {
  #armed: DeadMansSwitch | null = null;
  /** The edition of the armed switch's release, and when it was last compared; null if it has no release. */
  #sealed: { edition: string | undefined; lookedMs: number } | null = null;
  /** The edition of the release in the latest plan. */
  #planned: string | undefined;
  /** True while it may send it. */
  #settled = false;
  #told: Promise<unknown> = Promise.resolve();
  /** Aborts when the group needs no switch any more. */
  #needed = new AbortController();
  /** True once an operator was told that the switch ends with the agent's service. */
  #toldTied = false;
  /** The times of the lease under which the switch was armed. Its deadline follows the present ones. */
  #timing: StopTiming;
  /** The deadline that the switch was told last, on the clock of `performance.now()`. */
  #deadlineMs = -Infinity;
  /** The armed switch, once it has fired. */
  #fired: DeadMansSwitch | null = null;
  /** The resources in the plan of the armed switch. */
  #resources: readonly string[] = [];
  /** The resources that are known to be down. */
  readonly #down = new Set<string>();
  /** The state of self-fencing, which a switch has to learn if it is armed meanwhile. */
  readonly #holds = new Set<ReturnType<typeof every>>();
  #isHurried = false;
  #isFenced = false;
  /** The resources for which the switch can't vouch, whatever their starts leave, and after what these have left. */
  #unseen = new Map<string, Blindness>();
  readonly #unseenNow = new Map<string, Blindness>();
  /** True if the others would believe a release, and the last thing that an operator was told about it. */
  #releases = false;
  #toldSight: string | undefined;
  /** The time at which the switch fires unless it hears more, on the clock of `performance.now()`. */
  #firesMs = -Infinity;
  /** The stall that a hold tolerates beyond `pauseMs`. */
  #patienceMs = 0;
  /**
   * The action that is in flight. The next one waits for it, so that no switch is ever started beside another and
   * forgotten.
   */
  #doing: Promise<void> = Promise.resolve();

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

  /** The end of the latest switch, if that has fired. */
  get firing(): Promise<void> | undefined {
    return this.hasFired ? this.#fired!.ended : undefined;
  }

  /** Changes the options with which the next switch stops the group. */
  change(group: GroupConfig): void {
    this.group = group;
  }

  /** Arms the switch unless it is armed. */
  arm(signal: AbortSignal): Promise<void> {
    return this.#next(async () => {
      // A start follows, so earlier self-fencing is over.
      if (this.#isHurried || this.#isFenced) this.#calm();
      if (!this.#armed || this.#armed instanceof InheritedSwitch) await this.#replace(signal);
    });
  }

  /** Lets the switch go by the lease again after an emergency stop. Replaces one that has fired. */
  confirm(signal: AbortSignal): Promise<void> {
    this.#calm();
    return this.#next(async () => {
      if (this.#armed === null || this.#armed === this.#fired) await this.#replace(signal);
    });
  }

  /** Replaces an armed switch by one with the present times and servers. The group is never without one. */
  renew(signal: AbortSignal): Promise<void> {
    return this.#next(async () => {
      if (this.#armed !== null && this.#armed !== this.#fired) await this.#replace(signal);
    });
  }

  /** Leaves the switch to the next agent. Returns undefined if it does not wait for that. */
  async bequeath(): Promise<WaitingSwitch | undefined> {
    await this.#doing;
    const armed = this.#armed;
    if (!armed?.detach) return undefined;
    this.#needed.abort();
    this.#armed = null;
    const [nowMs, leftMs, timing] = [uptimeMs(), this.contexts.leaseLeftMs(this.group.name), this.timing()];
    const firesMs = nowMs + switchWaitsMs(leftMs, timing);
    armed.deadline?.(this.#deadlineOf(armed, leftMs));
    // The switch rounds down, and must not fire before the time in the note.
    if (!await armed.detach(firesMs + TICK_MS)) return undefined;
    return { pid: armed.pid, firesMs, fencedMs: nowMs + leftMs + timing.pauseMs + timing.stopMs };
  }

  /** Goes on with the switch of the previous agent, until {@linkcode renew} replaces it. */
  inherit(armed: InheritedSwitch): void {
    this.#armed = armed;
    this.#noticeFiring(armed).catch(() => {});
    this.live();
  }

  async #replace(signal: AbortSignal): Promise<void> {
    const before = this.#armed;
    try {
      await this.#armAnew(signal);
    } finally {
      if (this.#armed !== before) await before?.disarm();
    }
  }

  async #armAnew(signal: AbortSignal): Promise<void> {
    this.#timing = this.timing();
    const plan = await this.#plan(signal);
    signal.throwIfAborted();
    this.#needed.abort();
    this.#needed = new AbortController();
    if (plan.resources.some(({ stop }) => stop.length > 0)) await this.#set(plan);
  }

  /**
   * Returns whether the switch has fired and found the whole group down. It writes that into its file, which the arming
   * of the next one replaces. Never rejects, but waits for the disk.
   */
  async hasStopped(signal: AbortSignal): Promise<boolean> {
    const { group: { name, mirrored }, extras: { switches } } = this;
    return switches !== undefined && this.#unseen.size === 0 && !mirrored && await switches.outlived(name, 0, signal);
  }

  /** Tells the switch how long the lease lasts now. */
  live(): void {
    const { pauseMs } = this.#timing;
    const [armed, leftMs, newsMs] = [this.#armed, this.contexts.leaseLeftMs(this.group.name), pauseMs * SWITCH_NEWS];
    const ms = this.#deadlineOf(armed, leftMs);
    const isNews = leftMs > 0 && leftMs < Infinity && performance.now() + ms > this.#deadlineMs + newsMs;
    if (armed && isNews) {
      this.#deadlineMs = performance.now() + ms;
      if (armed === this.#fired) void this.extras.switches?.postpone(this.group.name, armed.pid, ms);
      else armed.deadline?.(ms);
    }
    // A deadline goes with the word about its lease.
    this.#sendLease(leftMs + pauseMs, isNews ? 0 : newsMs);
  }

  #deadlineOf(armed: DeadMansSwitch | null, leaseLeftMs: number): number {
    return armed instanceof InheritedSwitch
      ? inheritedDeadlineMs(leaseLeftMs, this.timing(), this.extras.usualStopMs?.() ?? 0)
      : deadlineMs(leaseLeftMs, this.timing());
  }

  /** Notes that the agent ends the machine. The last resort must not turn a reboot into a shutdown, or the reverse. */
  async machineEnds(action: "shutdown" | "reboot"): Promise<void> {
    if (action !== (this.extras.emergencyStop ?? "shutdown")) await this.#armed?.yieldWays?.();
  }

  /** Notes whether a resource is known to be down. Resolves when the switch will know that. */
  async note(resource: string, isDown: boolean): Promise<void> {
    if (isDown === this.#down.has(resource)) return;
    if (isDown) this.#down.add(resource);
    else this.#down.delete(resource);
    await this.#excuse(resource);
  }

  async #excuse(resource: string): Promise<void> {
    const index = this.#resources.indexOf(resource);
    if (index >= 0 && this.#armed?.excuse) await atMost(PIPE_MS, this.#armed.excuse(index, this.#down.has(resource)));
  }

  /** True if it matters what the start of a resource leaves, because the switch might release the group. */
  wantsMembers(resource: ResourceConfig): boolean {
    const { programs, probed } = traitsOf(resource, this.contexts.server);
    return this.#releases && this.#unseen.size === 0 && programs === true && !probed;
  }

  /** Notes why Baton does not see what the start of a resource has left, or that it does. */
  started({ name }: ResourceConfig, blindness: Blindness | undefined): void {
    if (blindness) this.#unseenNow.set(name, blindness);
    else this.#unseenNow.delete(name);
  }

  /** Tells an operator whether the switch would release the group that is up now, unless that is known. */
  tellSight(): void {
    const [resource, why] = [...this.#unseen, ...this.#unseenNow][0] ?? [];
    const sight = `${resource} ${why?.kind}`;
    if (!this.#releases || sight === this.#toldSight) return;
    this.#toldSight = sight;
    const { name: group } = this.group;
    this.extras.report?.(
      resource && why ? { kind: "switch-blind", group, resource, blindness: why } : { kind: "switch-sees", group },
    );
  }

  /** Says whether the group is up with nothing in flight. Resolves when the switch will know that. */
  settle(isQuiet: boolean): Promise<unknown> {
    const settled = isQuiet && this.#unseenNow.size === 0;
    if (!this.#armed || !this.#sealed || settled === this.#settled) return this.#told;
    this.#settled = settled;
    return this.#told = atMost(PIPE_MS, this.#armed.settle(settled));
  }

  /** Gives the switch a new release if the others would not believe the old one any more. */
  reseal(): void {
    const [sealed, { releases, mark }] = [this.#sealed, this.extras];
    if (!sealed || !releases || !mark || performance.now() - sealed.lookedMs < RESEAL_MS) return;
    const edition = releases.edition(this.group.name);
    this.#sealed = { edition, lookedMs: performance.now() };
    if (edition === sealed.edition) return;
    const release = releaseOf(this.group, { server: this.contexts.server, mark }, releases);
    if (release) this.#armed?.reseal(release.input);
  }

  /**
   * Keeps the switch off for as long as the agent runs and stops everything itself. Returns a function that ends this.
   */
  hold(): () => void {
    const { pauseMs } = this.#timing;
    this.#patienceMs = 0;
    const sendLease = () => this.#sendLease(pauseMs + this.#patienceMs, 0);
    this.#isHurried = this.extras.emergencyStop !== "stop-service";
    if (this.#isHurried) this.#armed?.hurry();
    sendLease();
    const timer = every(
      "the lease update for a dead man's switch",
      Math.max(1, Math.floor(pauseMs / HOLDS)),
      sendLease,
    );
    this.#holds.add(timer);
    return () => {
      this.#holds.delete(timer);
      clearInterval(timer);
    };
  }

  /** Reports that the group is fenced, addresses included. If the switch fires now, it only kills and cleans up. */
  fenced(): void {
    this.#isFenced = true;
    this.#armed?.fenced?.();
  }

  /** Reports that the freeze is confirmed, so that a short stall of the agent does not kill the service. */
  paused(): void {
    this.#patienceMs = this.#timing.leaseMs ?? 0;
    this.#sendLease(this.#timing.pauseMs + this.#patienceMs, 0);
  }

  /**
   * Takes back the hurry of {@linkcode hold} and {@linkcode fenced}, and lets the switch go by the lease again. Returns
   * false if it has fired or is due: the group must not be thawed then.
   */
  resume(): boolean {
    if (this.hasFired || (Number.isFinite(this.#firesMs) && performance.now() >= this.#firesMs)) return false;
    // The lease may end before the patience of the pause would.
    this.#firesMs = -Infinity;
    this.#calm();
    return true;
  }

  #calm(): void {
    // The new deadline comes first: the old one may be long past.
    this.live();
    this.#isHurried = this.#isFenced = false;
    this.#armed?.calm?.();
  }

  /** Disarms the switch if it is armed, also by an order that is still in flight. */
  disarm(): Promise<void> {
    return this.#next(async () => {
      this.#needed.abort();
      const armed = this.#armed;
      this.#armed = null;
      await armed?.disarm();
      if (armed) await this.extras.switches?.forget(this.group.name);
    });
  }

  async #set(plan: SwitchPlan): Promise<void> {
    const before = this.#armed;
    const armed = this.#armed = await this.contexts.os.deadMansSwitch(plan);
    this.#sealed = plan.release ? { edition: this.#planned, lookedMs: performance.now() } : null;
    this.#settled = false;
    if (armed.tied !== undefined && !this.#toldTied) {
      this.#toldTied = true;
      this.extras.report?.({ kind: "switch-tied", group: this.group.name, message: armed.tied });
    }
    void armed.weakened?.then((message) => this.extras.report?.({ kind: "switch-lost", group: plan.group, message }));
    this.#firesMs = this.#deadlineMs = -Infinity;
    this.#resources = plan.resources.map(({ name }) => name);
    if (this.#isHurried) armed.hurry();
    if (this.#isFenced) armed.fenced?.();
    this.live();
    if (before instanceof InheritedSwitch && !before.dismiss()) this.extras.fired?.();
    this.#watch(armed, plan, this.#needed.signal).catch(() => {});
    // This may fail, and the switch stays armed all the same.
    await Promise.all([
      ...[...this.#down].map((name) => this.#excuse(name)),
      this.extras.switches?.add(this.group.name, armed.pid),
    ]);
  }

  /** Reports a switch that fires. Resolves with false if it has ended without that. */
  async #noticeFiring(armed: DeadMansSwitch): Promise<boolean> {
    const fired = await armed.fired;
    if (fired && this.#armed === armed) {
      this.#fired = armed;
      // It may not have read the latest deadline.
      this.#deadlineMs = -Infinity;
      this.live();
      this.extras.fired?.();
    }
    return fired;
  }

  /** Arms a new switch when somebody has killed this one, and reports one that has fired. */
  async #watch(armed: DeadMansSwitch, plan: SwitchPlan, needed: AbortSignal): Promise<void> {
    const fired = await this.#noticeFiring(armed);
    await armed.ended;
    await this.#next(() => {
      if (this.#armed === armed) this.#armed = null;
      return Promise.resolve();
    });
    if (fired) return;
    // The cause, such as too little memory, may keep another switch from being started for a while.
    for (let told = false;;) {
      try {
        return await this.#next(async () => {
          // Without a lease, the next step takes the group down, unless it is paused.
          const staysUp = this.contexts.leaseLeftMs(this.group.name) > 0 || this.#holds.size > 0;
          if (needed.aborted || this.#armed || !staysUp) return;
          await this.#set(plan);
        });
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error);
        if (!told) this.extras.report?.({ kind: "switch-lost", group: this.group.name, message });
        told = true;
      }
      if (!await elapsed(AGAIN_MS, needed)) return;
    }
  }

  #sendLease(ms: number, newsMs: number): void {
    const firesMs = performance.now() + ms;
    if (!this.#armed || !Number.isFinite(ms) || ms <= 0 || firesMs <= this.#firesMs + newsMs) return;
    this.#firesMs = firesMs;
    this.#armed.alive(ms);
  }

  #next(work: () => Promise<void>): Promise<void> {
    const done = this.#doing.then(work);
    this.#doing = done.catch(() => {});
    return done;
  }

  /**
   * Returns the plan of the switch: the commands of the resources from the last to the first, and the times for them.
   */
  async #plan(signal: AbortSignal): Promise<SwitchPlan> {
    const { name, resources } = this.group;
    const { emergencyStop = "shutdown", mark, releases, switches } = this.extras;
    const { server } = this.contexts;
    const planned: SwitchResource[] = [];
    const probes: CommandLine[] = [];
    for (const resource of resources) {
      const { probe, ...own } = await this.#planOf(resource, signal);
      planned.push(own);
      probes.unshift(...probe);
    }
    this.#unseen = new Map(resources.flatMap(({ name, plugin }) => {
      const hasCommand = planned.some((one) => one.name === name && one.stop.length > 0);
      const blindness = blindnessOf({ isDropIn: isDropIn(plugin), hasCommand });
      return blindness ? [[name, blindness]] : [];
    }));
    const sealed = releases && mark ? releaseOf(this.group, { server, mark }, releases) : undefined;
    const release = sealed && this.#unseen.size === 0 ? withChecks(sealed, probes) : undefined;
    this.#releases = sealed !== undefined;
    this.#planned = releases?.edition(name);
    // A drop-in without `guard` is not counted: earlier releases have started its group with these times.
    const stop = planned.flatMap(({ address, input, stop }) => address || input !== undefined ? [] : stop);
    const timing = this.#timing;
    const { sharesMs: wholeMs, poolMs, stopTimeMs, overtimeMs } = switchBudget(timing, emergencyStop);
    const { stopsMs } = emergencyStopBudget(wholeMs);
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

  /** Returns the last resort of the switch. A group that no other server can have needs none. */
  #lastResort(): SwitchPlan["lastResort"] {
    const { emergencyStop: action = "shutdown", mayEndMachine, switches } = this.extras;
    const { name, servers } = this.group;
    if (!mayEndMachine || action === "stop-service" || servers.length < 2) return undefined;
    const reason = `the agent died or hung, and ${name} did not stop in time`;
    const ways = this.contexts.os.powerCommands?.(action, reason);
    const otherWays = this.contexts.os.powerCommands?.(action === "reboot" ? "shutdown" : "reboot", reason);
    const withinMs = powerMs(this.#timing.stopMs, this.#timing.stopTimeMs);
    const files = { later: switches?.filesOf(name).later, reasonFile: switches?.reasonFileOf(name) };
    return ways && { action, ways, withinMs, ...defined({ otherWays, ...files }) };
  }
}

// Gives a dead man's switch the release that it sends when the agent has died and the group is down.
// `core/cluster/votes/switch_release.ts` explains why the others may believe it.

type Release = NonNullable<SwitchPlan["release"]>;

/** The agent's side of releases. */
export interface ReleaseParts {
  /** Returns the release of a group under its present epoch; none if the others would ignore it. */
  seal(group: string): ReleasePacket[];
  /** Returns a text that changes when a release has to be sealed anew: with the epoch, or with a key. */
  edition(group: string): string;
}

/** Returns the release of a group; undefined if the others would ignore it. */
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
    input: JSON.stringify({ addresses, mark, packets } satisfies ReleaseOrder),
  };
}

/** Returns a release that is sent only if these commands succeed. They are no part of what is sealed anew. */
function withChecks(release: Release, checks: readonly (readonly string[])[]): Release {
  return checks.length === 0 ? release : { ...release, command: [...release.command, JSON.stringify(checks)] };
}
