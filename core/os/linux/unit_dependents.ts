/**
 * Ends and restores the *dependents* of a service (`unit_family.ts`). They must not act once the group may run
 * elsewhere, and are otherwise left to systemd.
 *
 * - When the group leaves, they get a part of the stop's time, and are then killed. The stop ends only when each is
 *   seen down and without a process, so one that a kill does not reach prevents the release.
 * - A restart in place kills none of them. After a crash or a hang, it neither stops nor awaits them; a working service
 *   lets them stop first, for a limited time. The service's fence covers them meanwhile, and the resource does
 *   not count as down (`awaitsStart`), so an ordinary stop follows if the restart is abandoned. A second stop
 *   within the restart ends them too: the agent orders it before it takes their storage away.
 * - After a restart or a pause, those that ran before it are started again.
 *
 * @module
 */
import { delay, elapsed, remainingMs } from "../../base/deadline.ts";
import { awaitExit } from "../end_processes.ts";
import * as commands from "./commands.ts";
import { systemctl, systemctlOutput, unitQuery } from "./systemctl.ts";
import { endContainers, killContainers, withContainers } from "./unit_containers.ts";
import {
  dependentsOf,
  inStopOrder,
  isDown,
  isMeantToRun,
  isTrigger,
  isUp,
  loadedNames,
  neededBy,
  partsOf,
  stoppedWith,
  suppliersOf,
  type Unit,
} from "./unit_family.ts";
import { send } from "./unit_fence.ts";
import { killFamily } from "./unit_kill.ts";
import { extraCgroupsOf, processesOfUnits, targetsOf } from "./unit_reach.ts";

/** The time before the kill is this share of the stop's remaining time, up to a limit. */
const GRACE = { share: 0.25, mostMs: 30_000 };
/** Self-fencing gives a stop no deadline of its own, and needs its time for the other resources. */
const SELF_FENCING_MS = 2_000;
const POLL_MS = 100;

interface Ending {
  isShutdown: boolean;
  keepsLeftovers: boolean;
}

function graceOf(timeMs = SELF_FENCING_MS): number {
  return Math.min(GRACE.mostMs, GRACE.share * timeMs);
}

function isBusy(unit: Unit): boolean {
  return !isDown(unit) || unit.Job !== "";
}

function isJob({ Type, RemainAfterExit }: Unit): boolean {
  return Type === "oneshot" && RemainAfterExit !== "yes";
}

/** Returns the dependents that restart with their service. A socket would fail to, and a timer might fire again. */
function restartedWith(family: readonly Unit[]): Unit[] {
  const tied = family.flatMap(stoppedWith);
  return dependentsOf(family)
    .filter((unit) => isMeantToRun(unit) && !unit.isSupplier && !isTrigger(unit) && tied.includes(unit.Id));
}

/**
 * Runs `stopParts`, and ends the dependents of `family` in systemd's order. `hungMs` limits the time of those that use
 * a hung service, because they can't finish their work.
 */
export async function stopWithDependents(
  family: readonly Unit[],
  stopParts: () => Promise<void>,
  how: Ending,
  signal: AbortSignal,
  hungMs = Infinity,
): Promise<void> {
  const show = unitQuery(signal);
  const [suppliers, others] = [family.filter((one) => one.isSupplier), family.filter((one) => !one.isSupplier)];
  const late = dependentsOf(others).filter(({ Before }) => partsOf(family).some(({ Id }) => Before.includes(Id)));
  const early = dependentsOf(others).filter((unit) => !late.includes(unit));
  const current = async (units: Unit[]) => units.length === 0 ? [] : await show(units.map(({ Id }) => Id));
  const endingEarly = end(early, () => current(early), how, signal, Math.min(hungMs, graceOf(remainingMs(signal))));
  // In a shutdown, the stops ignore the order of the units.
  if (how.isShutdown) await endingEarly;
  for (const result of await Promise.allSettled([stopParts(), endingEarly])) {
    if (result.status === "rejected") throw result.reason;
  }
  // Another unit may begin to need a supplier at any time.
  const unneeded = () => suppliersOf(others, show, (name) => !suppliers.some(({ Id }) => Id === name));
  // The early ones are checked again, because a timer may have started one during the stop.
  await end(
    [...late, ...suppliers],
    async () => [...await current(dependentsOf(others)), ...await unneeded()],
    how,
    signal,
  );
}

/**
 * Before the restart of a running service, stops the dependents that are ordered after it, as systemd would. They may
 * need it to finish their work, and its own stop may wait for their connections. Slow ones are left to finish.
 */
export async function stopBeforeRestart(family: readonly Unit[], signal: AbortSignal): Promise<void> {
  const earlier = new Set(partsOf(family).filter(({ SubState }) => SubState === "running"));
  for (const { Before } of earlier) for (const unit of family) if (Before.includes(unit.Id)) earlier.add(unit);
  // Once stopped, a transient unit is gone, and a job looks finished. Both are restarted afterwards instead.
  const names = loadedNames(
    inStopOrder(restartedWith(family)).filter((unit) =>
      earlier.has(unit) && !isJob(unit) && unit.Transient !== "yes" && unit.RefuseManualStop !== "yes"
    ),
  );
  if (names.length === 0) return;
  await systemctl(commands.queueAlone("stop", names), signal);
  const stopping = async () => (await unitQuery(signal)(names)).filter(({ Job }) => Job !== "");
  await awaitExit(stopping, graceOf(remainingMs(signal)), signal);
}

/** Ends these units and no others, as fast as self-fencing does. */
export async function endAlone(names: readonly string[], signal: AbortSignal): Promise<void> {
  const query = () => unitQuery(signal)(names);
  // As in a shutdown, the stops neither spread nor wait for other units.
  await end(await query(), query, { isShutdown: true, keepsLeftovers: false }, signal, graceOf());
}

/** Asks `units` to stop. `query` returns the current state of all that must end. */
async function end(
  units: readonly Unit[],
  query: () => Promise<Unit[]>,
  { isShutdown, keepsLeftovers }: Ending,
  signal: AbortSignal,
  graceMs = graceOf(remainingMs(signal)),
): Promise<void> {
  // Containers, and login sessions without a tag, can be recognized only before the stop.
  const sessions = extraCgroupsOf(targetsOf(units));
  await withContainers(units);
  // Systemd stops the suppliers, and the units that refuse this request, by itself.
  const asked = loadedNames(inStopOrder(units.filter((unit) => !unit.isSupplier && isBusy(unit))));
  if (asked.length > 0) await systemctl(commands.queueStop(asked, isShutdown), signal);

  let [ending, leftovers] = [[] as Unit[], [] as number[]];
  const running = async (): Promise<Unit[]> => {
    ending = await query();
    const extras = [...sessions, ...extraCgroupsOf(targetsOf(ending))];
    const left = await Promise.all(
      ending.map(async (unit) => keepsLeftovers || !isDown(unit) ? [] : await processesOfUnits([unit], extras)),
    );
    send(left.flat().filter((pid) => !leftovers.includes(pid)), "SIGTERM");
    leftovers = left.flat();
    return ending.filter((unit, at) => isBusy(unit) || left[at]!.length > 0);
  };
  // Each kill may make systemd run the next stop command. Only the next query tells whether it has worked.
  for (let slow = await awaitExit(running, graceMs, signal); slow.length > 0; slow = await running()) {
    send(leftovers, "SIGKILL");
    const containers = (await withContainers(slow)).map((unit) => killContainers(unit, signal));
    await Promise.allSettled([
      killFamily(slow.map((unit) => ({ ...unit, isDependent: true, isLoose: true })), isShutdown, signal),
      ...containers,
    ]);
    await delay(POLL_MS, signal);
  }
  if (!keepsLeftovers) await Promise.all((await withContainers(ending)).map((unit) => endContainers(unit, signal)));
}

/**
 * Systemd delays a start until the units that are ordered against it have stopped, as those with `BindsTo=` do after a
 * crash. Until `signal` aborts, this releases each start of a part that waits for nothing but such dependents.
 */
export async function overtakeDependents(family: readonly Unit[], signal: AbortSignal): Promise<void> {
  const names = dependentsOf(family).filter((unit) => !unit.isSupplier && !isDown(unit)).map(({ Id }) => Id);
  while (names.length > 0 && await elapsed(POLL_MS, signal)) {
    const jobs = (await systemctlOutput(commands.listJobs(), signal)).split("\n").map((line) => {
      const [, unit = "", type, state] = line.trim().split(/\s+/);
      return { unit, isStop: type === "stop" || type === "restart", isWaiting: state === "waiting" };
    });
    const slow = jobs.filter(({ unit, isStop }) => isStop && names.includes(unit));
    if (slow.length === 0) return;
    const held = partsOf(family).filter(({ Id, After, Before }) => {
      const ahead = jobs.filter(({ unit, isStop }) => After.includes(unit) || (isStop && Before.includes(unit)));
      return jobs.some(({ unit, isStop, isWaiting }) => unit === Id && isWaiting && !isStop) &&
        ahead.length > 0 && ahead.every((job) => slow.includes(job));
    });
    if (held.length > 0) await systemctl(commands.queueUnorderedStart(loadedNames(held)), signal);
  }
}

/** Starts those of the units `ran` that have ended, and restarts the units `stale`. It waits for none of them. */
export async function restoreUnits(
  ran: Iterable<string>,
  stale: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const names = [...new Set([...ran, ...stale])];
  if (names.length === 0) return;
  const isDone = (unit: Unit) => isJob(unit) && unit.ActiveState === "inactive";
  const units = inStopOrder(await unitQuery(signal)(names)).reverse()
    .filter((unit) => unit.LoadState === "loaded" && (isUp(unit) ? stale.includes(unit.Id) : !isDone(unit)));
  // Failed starts count against the start limit. A reset would make systemd forget a transient unit.
  const limited = units.filter((unit) => isDown(unit) && unit.Transient !== "yes");
  if (limited.length > 0) await systemctl(commands.resetUnits(loadedNames(limited)), signal);
  for (const verb of ["restart", "start"] as const) {
    const some = units.filter((unit) => isUp(unit) === (verb === "restart"));
    if (some.length > 0) await systemctl(commands.queueAlone(verb, loadedNames(some)), signal);
  }
}

/** Remembers the dependents of one service across a restart in place. */
export class RestartMemory {
  /** True from a stop that has spared the dependents until the next start. */
  hasSpared = false;
  #lastSeen: readonly string[] = [];
  #ran: readonly string[] = [];
  #stale: readonly string[] = [];

  /** Notes the family of the healthy service: a crash ends some dependents before Baton notices it. */
  observe(family: readonly Unit[]): void {
    this.#lastSeen = loadedNames(dependentsOf(family).filter(isMeantToRun));
  }

  /** Notes a stop for a restart. As in systemd, the dependents restart with a running service, but survive a crash. */
  stopping(family: readonly Unit[], hasCrashed: boolean, isForeign: (name: string) => boolean): void {
    // The start would also miss a part that somebody has started by hand, such as a manual PostgreSQL cluster.
    const started = partsOf(family).flatMap((unit) => [...neededBy(unit), ...unit.Triggers, ...unit.TriggeredBy]);
    const up = family.slice(1).filter(isMeantToRun)
      .filter(({ Id, isDependent }) => isDependent || (!started.includes(Id) && !isForeign(Id)));
    this.#ran = [...new Set([...this.#ran, ...loadedNames(up), ...hasCrashed ? this.#lastSeen : []])];
    if (!hasCrashed) this.#stale = loadedNames(restartedWith(family));
  }

  /** Call once the service runs again. Returns whether any dependent had run. */
  async restore(signal: AbortSignal): Promise<boolean> {
    if (this.#ran.length === 0) return false;
    await restoreUnits(this.#ran, this.#stale, signal).catch(() => signal.throwIfAborted());
    [this.#lastSeen, this.#ran, this.#stale] = [this.#ran, [], []];
    return true;
  }
}
