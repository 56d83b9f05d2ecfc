/**
 * Self-fencing for a systemd service: pauses, resumes and kills its unit and the related units (its *family*, see
 * `unit_family.ts`).
 *
 * A fenced service can't act, because
 *
 * 1. all of its work is done in its cgroups and login sessions (`unit_reach.ts`);
 * 2. the processes in them are paused or killed, whatever systemd is asked to do (`freezer.ts`);
 * 3. no new start begins: the *bar*, a flag file that makes systemd refuse starts, is set first (`unit_bar.ts`);
 * 4. a start that is already past the bar puts its next process into a cgroup that is still frozen, even after a kill.
 *
 * The sessions are looked up after the units' own cgroups were fenced, so a process that PAM moves meanwhile is not
 * missed. If logind moves a paused process later, that process can run until the next poll, which ends the pause.
 *
 * Only `thaw`, a completed stop or a new start undo this, and the last two kill first. `WatchdogSec=` and
 * `RuntimeMaxSec=` need no special handling: they make systemd stop the unit, which ends the pause like any other stop.
 *
 * The unit's own stop or reload command can run briefly if an operator requests it. If such a command lands in the
 * frozen cgroup instead, systemd waits for it. So a new process ends a pause, and a kill is repeated until the stop. A
 * unit whose `ExecStopPost=` is allowed to run is thawed instead, for a limited time (`unit_cleanup.ts`).
 *
 * A dependent never ends a pause. If it can't stay paused, it alone is killed, and it is restarted after the pause.
 *
 * The child of a paused process does not end the pause. It comes from a `fork` that began before the pause, so systemd
 * does not wait for it. The kernel creates it frozen, in its parent's cgroup. If the parent has not been moved to the
 * frozen child cgroup by then, the next pass of `moveToFrozenChild` finds it.
 *
 * @module
 */
import { every, later, soon } from "../../base/callbacks.ts";
import { delay, withDeadline } from "../../base/deadline.ts";
import type { ServiceFence } from "../fencing.ts";
import { recordOf } from "./container_records.ts";
import { fenceFileOf, publishFence } from "./fence_file.ts";
import * as freezer from "./freezer.ts";
import { networkLockOf } from "./network_locks.ts";
import { tagOf } from "./process_tags.ts";
import {
  barOf,
  BARS_DIR,
  canBar,
  isBarred,
  isTagged,
  liftBar,
  linkBars,
  restartsItself,
  setBar,
  unlinkBars,
} from "./unit_bar.ts";
import { mayCleanUp, UNIT_CLEANUP_TIMEOUT_MS } from "./unit_cleanup.ts";
import { coreOf, isMeantToRun, isTrigger, parseUnits, partsOf, type Unit, vitalUnits } from "./unit_family.ts";
import { SHUTDOWN } from "./unit_order.ts";
import {
  blocksSystemd,
  extraCgroupsOf,
  fenceable,
  kernelHas,
  lateDelegation,
  parentOf,
  statusOf,
  type Target,
  targetsOf,
  whyUnfenceable,
} from "./unit_reach.ts";

/** The intervals at which a fence polls the kernel and systemd, and the timeout for the latter. */
const [KERNEL_POLL_MS, SYSTEMD_POLL_MS, SYSTEMD_TIMEOUT_MS] = [50, 2_000, 10_000];
/** The time for which a kill may block, with the service's freeze requested, to spare its clean-up (`freezer.ts`). */
const FREEZE_WAIT_MS = 20;
const UNEXAMINED = "Baton does not know yet which processes belong to the service";

/** The systemd queries that a fence needs. */
export interface UnitSource {
  /** Returns the family of the service, with its drop-ins installed if possible. */
  family(signal: AbortSignal): Promise<Unit[]>;
  show(names: readonly string[], signal: AbortSignal): Promise<Unit[]>;
  /** Stops these units alone, and kills them if they are slow. */
  stop(names: readonly string[], signal: AbortSignal): Promise<unknown>;
  /** Starts those of the units `ran` that have ended, and restarts the units `stale`. */
  restore(ran: readonly string[], stale: readonly string[], signal: AbortSignal): Promise<unknown>;
}

/**
 * The state that a fence publishes, so that the supervisor can fence the service without the agent (`fence_file.ts`).
 */
export interface UnitFenceState {
  service: string;
  /** The names of all units of the family. */
  family: readonly string[];
  isStopped: boolean;
  obstacle?: string | undefined;
  targets: readonly Target[];
  extras: readonly Target[];
}

/** The fence of one service. */
export class UnitFence implements ServiceFence {
  readonly file: string;
  startsOnDemand = false;
  isSteady = false;
  /** The killed units whose `ExecStopPost=` may run. */
  cleaning: readonly string[] = [];
  #state: "starting" | "running" | "stopped" = "running";
  #fenced: "paused" | "killed" | undefined;
  #targets: readonly Target[] = [];
  #extras: readonly Target[] = [];
  #family: readonly string[] = [];
  #obstacle: string | undefined = UNEXAMINED;
  /**
   * The sequence numbers of the last `update` to begin and of the last to take effect, so a slow one can't undo a later
   * one.
   */
  #version = 0;
  #applied = 0;
  #killing: Disposable | undefined;
  /** The units without which the service can resume. */
  #expendable: readonly Unit[] = [];
  /** Those of them that ran when the current pause began. */
  #ran: readonly string[] = [];
  #restoring: { abort: AbortController; done: Promise<unknown> } | undefined;
  /** The units that have not survived the current pause. */
  readonly #lost = new Set<string>();

  /** Without a `source`, it can only kill, and publishes nothing. */
  constructor(private readonly service: string, mark: string, private readonly source?: UnitSource) {
    this.file = fenceFileOf(mark, service);
  }

  /** Returns the fence that an agent has published. */
  static adopt({ service, isStopped, obstacle, targets, extras }: UnitFenceState): UnitFence {
    const fence = new UnitFence(service, "");
    fence.#state = isStopped ? "stopped" : "running";
    [fence.#obstacle, fence.#targets, fence.#extras] = [obstacle, targets, extras];
    // The service is already paused, so what its cgroups hold can't have changed, and need not be checked again.
    if (!isStopped && obstacle === undefined && targets.some(isFenced)) fence.#fenced = "paused";
    return fence;
  }

  get unpausable(): string | undefined {
    return this.#obstacle;
  }

  /** Whether Baton has started or adopted the service, and has neither fenced nor stopped it since. */
  get isRunning(): boolean {
    return this.#state === "running" && this.#applied > 0 && this.#fenced === undefined;
  }

  get awaitsStart(): boolean {
    return this.#state === "starting";
  }

  /** Whether the service is paused, or killed and not yet stopped. */
  get isEngaged(): boolean {
    return this.#fenced !== undefined && this.#state !== "stopped";
  }

  async refresh(stage: "starting" | "running", signal: AbortSignal): Promise<void> {
    if (this.#state === "stopped") this.reset();
    await this.update(await this.source!.family(signal), stage);
  }

  /** Updates the fence from a fresh query of the family. An engaged fence keeps the cgroups that it has acted on. */
  async update(family: readonly Unit[], stage?: "starting" | "running"): Promise<void> {
    if (this.#state === "stopped") return;
    this.#state = stage ?? this.#state;
    const version = ++this.#version;
    const obstacle = await whyUnfenceable(family, this.#state === "starting").catch(String);
    const targets = await fenceable(family, this.#state === "starting");
    if (version < this.#applied || this.isEngaged) return;
    this.#applied = version;
    tryEach([this.#targets], unlinkBars);
    [this.#targets, this.#obstacle] = [targets, obstacle];
    this.isSteady = coreOf(family).every(({ ActiveState, Job }) => ActiveState === "active" && Job === "");
    this.#family = family.map(({ Id }) => Id);
    const vital = vitalUnits(family);
    this.#expendable = family.filter((unit) => unit.isDependent || (unit.isLoose && !vital.includes(unit)));
    this.startsOnDemand = family[0] !== undefined && isTrigger(family[0]);
    // Reserves the tags again (`process_tags.ts`): an uninstall removes the reservation even if a running unit has the
    // tag.
    for (const { Id } of targets.filter(isTagged)) tagOf(Id);
    tryEach([this], () => this.#findExtras());
    this.#publish();
  }

  /** The units, and their extra cgroups: login sessions and adopted external processes. */
  get #all(): Target[] {
    return [...this.#targets, ...this.#extras];
  }

  /** Returns the newly found extra cgroups. A known session is kept even after its leader has exited. */
  #findExtras(): Target[] {
    const found = extraCgroupsOf(this.#targets).filter(({ cgroup }) =>
      !this.#extras.some((one) => one.cgroup === cgroup)
    );
    this.#extras = [...this.#extras.filter(({ cgroup }) => freezer.isPopulated(cgroup)), ...found];
    return found;
  }

  /** Clears the state of the previous run before a new start. Nothing is fenceable until the next `update`. */
  reset(): void {
    if (this.#state !== "stopped" && !this.isEngaged) return;
    this.#killing?.[Symbol.dispose]();
    this.cleaning = [];
    [this.#state, this.#fenced, this.#obstacle] = ["starting", undefined, UNEXAMINED];
    this.#publish();
  }

  /** Records a completed stop. From now on the fence sets no bar, because no stop might follow to lift it. */
  stopped(): void {
    this.#killing?.[Symbol.dispose]();
    this.#applied = ++this.#version;
    if (this.#fenced) this.#fenced = "killed";
    this.#state = "stopped";
    this.cleaning = [];
    tryEach([this.#targets], unlinkBars);
    this.#publish();
  }

  freeze(): void {
    if (this.#fenced === "paused") return;
    const obstacle = this.#fenced || this.#state === "stopped" ? "it is not running" : this.#currentObstacle();
    if (obstacle !== undefined) throw new Error(`Baton can't reliably pause the service, because ${obstacle}`);
    this.#fenced = "paused";
    this.#lost.clear();
    this.#targets.forEach(setBar);
    for (const { cgroup } of this.#all) freezer.freeze(cgroup);
    for (const { cgroup } of this.#findExtras()) freezer.freeze(cgroup);
    this.#restoring?.abort.abort();
    // A job may have finished since the last query.
    const hasEnded = (unit: Unit) => Number(unit.MainPID) > 0 && !restartsItself(unit) && !statusOf(+unit.MainPID);
    this.#ran = this.#expendable.filter((unit) => isMeantToRun(unit) && !hasEnded(unit)).map(({ Id }) => Id);
  }

  confirm(): Promise<void> {
    return Promise.try(() => {
      for (const unit of this.#all) {
        try {
          freezer.assertFrozen(unit.cgroup);
        } catch (error) {
          if (!this.#killAlone(unit)) throw error;
        }
      }
      if (this.#fenced !== "paused") throw new Error("the service is not paused");
    });
  }

  async hold(signal: AbortSignal): Promise<string> {
    const ended = new AbortController();
    const both = AbortSignal.any([signal, ended.signal]);
    const watches = [this.#watchKernel(both), this.#watchLocks(both), this.#watchSystemd(both)];
    try {
      return await Promise.race(watches);
    } catch (error) {
      signal.throwIfAborted();
      return `error while monitoring the paused processes: ${error instanceof Error ? error.message : error}`;
    } finally {
      ended.abort();
    }
  }

  thaw(): void {
    if (this.#fenced === "killed") throw new Error("the service was killed");
    if (this.#fenced === undefined) return;
    resumeUnits(this.#all);
    this.#fenced = undefined;
    const abort = new AbortController();
    const restore = async (within: AbortSignal) => await this.source?.restore(this.#ran, [...this.#lost], within);
    this.#restoring = { abort, done: withDeadline(abort.signal, SYSTEMD_TIMEOUT_MS, restore).catch(() => {}) };
  }

  /** Ends the starts that follow a pause, so that none comes after a stop. */
  async cancelRestore(): Promise<void> {
    this.#restoring?.abort.abort();
    await this.#restoring?.done;
  }

  kill({ cleansUp = false } = {}): boolean {
    try {
      if (this.#state === "stopped") {
        return this.#obstacle === undefined && !this.#all.some(({ cgroup }) => freezer.isPopulated(cgroup));
      }
      if (!this.#fenced && this.#currentObstacle() !== undefined) return false;
    } catch {
      return false;
    }
    this.#fenced = "killed";
    this.#killing?.[Symbol.dispose]();
    this.#killing = keepKilling(this.#targets);
    const areBarred = tryEach(this.#targets, setBar);
    // No unit may run on while the kill of another one waits.
    tryEach(this.#all, ({ cgroup }) => freezer.freeze(cgroup));
    const freezeByMs = performance.now() + FREEZE_WAIT_MS;
    const hasCleanUp = (unit: Target): boolean => cleansUp && unit.ExecStopPost !== "" && this.#targets.includes(unit);
    const kill = (units: readonly Target[]): boolean =>
      tryEach(units, (unit) => freezer.kill(unit.cgroup, hasCleanUp(unit) ? freezeByMs : undefined));
    const areKilled = kill(this.#all);
    let extras: Target[] = [];
    const isFenced = tryEach([this], () => extras = this.#findExtras()) && kill(extras) && areKilled && areBarred;
    this.cleaning = [];
    // Deferred, so that the other resources of the group are fenced first.
    if (isFenced && cleansUp) soon("a unit's clean-up", () => tryEach([this], () => this.#letCleanUp()));
    return isFenced;
  }

  #letCleanUp(): void {
    const units = this.isEngaged && this.#fenced === "killed" ? mayCleanUp(this.#targets) : [];
    if (units.length === 0) return;
    this.cleaning = units.map(({ Id }) => Id);
    this.#killing?.[Symbol.dispose]();
    let killing = keepKilling(this.#targets.filter((unit) => !units.includes(unit)));
    const timer = later("the end of a unit's clean-up", UNIT_CLEANUP_TIMEOUT_MS, () => {
      killing[Symbol.dispose]();
      killing = keepKilling(this.#targets);
    });
    Deno.unrefTimer(timer);
    this.#killing = {
      [Symbol.dispose](): void {
        clearTimeout(timer);
        killing[Symbol.dispose]();
      },
    };
    for (const { cgroup } of units) freezer.unfreeze(cgroup);
  }

  #currentObstacle(): string | undefined {
    this.#findExtras();
    return this.#obstacle ?? coreOf(this.#targets).map((unit) => lateDelegation(unit, this.#extras)).find(Boolean);
  }

  async #watchKernel(signal: AbortSignal): Promise<string> {
    if (this.#fenced !== "paused") return "the service is not paused";
    const watched = this.#all.map((unit) => ({ ...unit, paused: new Set(freezer.processesOf(unit.cgroup)) }));
    for (const unit of watched) {
      await freezer.moveToFrozenChild(unit.cgroup, signal).catch((error) => {
        if (signal.aborted || !this.#killAlone(unit)) throw error;
      });
    }
    for (;; await delay(KERNEL_POLL_MS, signal)) {
      signal.throwIfAborted();
      const login = this.#findExtras().find((unit) => !this.#killAlone(unit));
      if (login) return `${login.Id} opened a login session while it was paused`;
      for (const unit of watched) {
        const reason = disturbanceOf(unit, unit.paused);
        if (reason !== undefined && !this.#killAlone(unit)) return reason;
      }
    }
  }

  /** Returns whether the unit was killed. */
  #killAlone({ Id }: Target): boolean {
    if (!this.#expendable.some((unit) => unit.Id === Id) || this.#fenced !== "paused") return false;
    for (const unit of this.#all) if (unit.Id === Id) freezer.kill(unit.cgroup);
    this.#lost.add(Id);
    return true;
  }

  /** Repeats its check, because a request that was in flight can still be granted. */
  async #watchLocks(signal: AbortSignal): Promise<string> {
    for (;; await delay(SYSTEMD_POLL_MS, signal)) {
      for (const unit of this.#all) {
        const path = await networkLockOf(freezer.processesOf(unit.cgroup));
        if (path !== undefined && !this.#killAlone(unit)) {
          return `${unit.Id} holds a network file lock on ${path}, which would block a failover`;
        }
      }
    }
  }

  /** Stops the running units that the freezer does not reach, such as a dependent's container. */
  async #stopUnreached(signal: AbortSignal): Promise<void> {
    // Without a process, only a stop command can end what a dependent has started.
    const hasWorkOutside = ({ Id, isDependent, isSupplier, ExecStop }: Unit) =>
      recordOf(Id) || (isDependent && !isSupplier && ExecStop !== "" && this.#ran.includes(Id));
    const names = targetsOf(this.#expendable).filter((unit) =>
      !this.#targets.some(({ Id }) => Id === unit.Id) && (freezer.isPopulated(unit.cgroup) || hasWorkOutside(unit))
    ).map(({ Id }) => Id);
    for (const name of names) this.#lost.add(name);
    if (names.length > 0) await withDeadline(signal, SYSTEMD_TIMEOUT_MS, (within) => this.source!.stop(names, within));
  }

  /** Safety does not depend on the queries. They only keep a stop from waiting for paused processes. */
  async #watchSystemd(signal: AbortSignal): Promise<string> {
    await this.#stopUnreached(signal).catch(() => {});
    const names = [...partsOf(coreOf(this.#targets)).map(({ Id }) => Id), SHUTDOWN];
    for (;;) {
      await delay(SYSTEMD_POLL_MS, signal);
      const units = await withDeadline(signal, SYSTEMD_TIMEOUT_MS, (within) => this.source!.show(names, within))
        .catch(() => []);
      if (units.some(({ Id, Job }) => Id === SHUTDOWN && Job !== "")) return "the machine is shutting down";
      const stopping = units.find(({ ActiveState }) => ActiveState === "deactivating");
      if (stopping !== undefined) return `systemd is stopping ${stopping.Id}`;
    }
  }

  /**
   * Publishes how the dead man's switch can fence the service. Without that, the switch relies on its stop commands.
   */
  #publish(): void {
    if (this.source === undefined) return;
    const isStopped = this.#state === "stopped";
    const isReady = this.#obstacle === undefined && tryEach([this.#targets], (targets) => {
      Deno.mkdirSync(BARS_DIR, { recursive: true, mode: 0o755 });
      if (!isStopped) linkBars(targets);
    });
    const lines = isStopped ? [] : [
      ...coreOf(this.#targets).filter(canBar).map((unit) => `bar ${barOf(unit)}`),
      ...this.#all.map(({ cgroup }) => `cgroup ${cgroup}`),
    ];
    const state: UnitFenceState = {
      service: this.service,
      family: this.#family,
      isStopped,
      obstacle: isReady ? undefined : this.#obstacle ?? UNEXAMINED,
      targets: this.#targets,
      extras: this.#extras,
    };
    publishFence(this.file, isReady && kernelHas("cgroup.kill") ? lines : undefined, state);
  }
}

/** Returns why a unit can't stay paused. `paused` holds its processes, and gains their children. */
function disturbanceOf({ Id, MainPID, cgroup }: Target, paused: Set<number>): string | undefined {
  const [now, main] = [freezer.processesOf(cgroup), Number(MainPID)];
  if (now.length === 0 && paused.size === 0) return undefined;
  if (now.length === 0 || (paused.has(main) && !now.includes(main))) {
    return `the main process of ${Id} has exited, so the service can no longer be resumed`;
  }
  if (!freezer.isFrozen(cgroup) || !freezer.hasFrozenChild(cgroup)) {
    return `another program unfroze the cgroup of ${Id}, so the service could run without quorum`;
  }
  for (const pid of now) if (!paused.has(pid) && paused.has(parentOf(pid))) paused.add(pid);
  const hasNew = now.some((pid) => !paused.has(pid)) || blocksSystemd(now);
  return hasNew ? `a new process was started in ${Id} while the unit was paused` : undefined;
}

/** Kills a unit that does not exist, so that the code for a real one is compiled and in memory. */
export function rehearseKill(): void {
  const targets = parseUnits("Id=none").map((unit) => ({ ...unit, cgroup: "/sys/fs/cgroup/none/none" }));
  const state: UnitFenceState = { service: "", family: [], isStopped: false, targets, extras: [] };
  UnitFence.adopt(JSON.parse(JSON.stringify(state))).kill({ cleansUp: true });
}

/** Returns whether a unit was paused or killed, by any agent or switch. `systemctl freeze` alone does not count. */
function isFenced(unit: Target): boolean {
  const isFrozenByOperator = ["frozen", "freezing"].includes(unit.FreezerState);
  return isBarred(unit) || freezer.hasFrozenChild(unit.cgroup) ||
    (freezer.isFrozen(unit.cgroup) && !isFrozenByOperator);
}

/** Kills whatever appears in these units, until the result is disposed or none of them is fenced any more. */
export function keepKilling(units: readonly Target[]): Disposable {
  const timer = every("the repeated kill of a fenced service", KERNEL_POLL_MS, () => {
    const fenced: Target[] = [];
    if (tryEach(units, (unit) => isFenced(unit) && fenced.push(unit)) && fenced.length === 0) clearInterval(timer);
    tryEach(fenced, ({ cgroup }) => freezer.isPopulated(cgroup) && freezer.kill(cgroup));
  });
  Deno.unrefTimer(timer);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

/** Resumes units and lifts their bars. */
export function resumeUnits(units: readonly Target[]): void {
  for (const { cgroup } of units) freezer.thaw(cgroup);
  units.forEach(liftBar);
}

/** Sends a signal to those of these processes that still exist. */
export function send(pids: readonly number[], name: Deno.Signal): void {
  tryEach(pids, (pid) => Deno.kill(pid, name));
}

/** Acts on all items, even if some fail. Returns whether none has. */
export function tryEach<Item>(items: readonly Item[], act: (item: Item) => unknown): boolean {
  let isDone = true;
  for (const item of items) {
    try {
      act(item);
    } catch {
      isDone = false;
    }
  }
  return isDone;
}

/** Kills those units of a family that are fenced, and returns them. Throws if that fails: then nothing may thaw them. */
export function killFenced(family: readonly Unit[]): Target[] {
  const targets = targetsOf(family);
  const fenced = [...targets, ...extraCgroupsOf(targets)].filter(isFenced);
  for (const { cgroup } of fenced) freezer.kill(cgroup);
  return fenced;
}
