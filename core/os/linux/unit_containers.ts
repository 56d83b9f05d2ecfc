/**
 * Tracks the containers that units run in an engine, and ends those that outlive their unit. `container_evidence.ts`
 * decides when they have ended. No program is started for a unit without a container.
 *
 * @module
 */
import { bounded, delay, elapsed, isTimeout, remainingMs, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { awaitExit } from "../end_processes.ts";
import { CLIENT, type ClientLines, onlyEnsures, selectionOf } from "./container_commands.ts";
import { containerProcesses, engineOf } from "./container_engine.ts";
import { type ContainerState, stateOf, withAnswer, withUnnamed } from "./container_evidence.ts";
import { type ContainerRecord, recordOf, setRecord } from "./container_records.ts";
import { isDown, isUnchanged, processesInUnitCgroups, type Unit } from "./unit_family.ts";
import { send } from "./unit_fence.ts";
import { parentOf, statusOf } from "./unit_reach.ts";

/** The timeout of a query that something waits for, and of one in the background. */
const [QUERY_MS, BACKGROUND_QUERY_MS] = [5_000, 30_000];
/** The interval between two searches for the containers of a running unit grows between these bounds. */
const [FIRST_SEARCH_MS, LAST_SEARCH_MS] = [250, 30_000];
/** Once the interval has grown to this, the unit has had the time to create its container. */
const SETTLED_SEARCH_MS = 4_000;
/** A unit whose search is overdue by this much no longer runs. */
const FORGET_MS = 3_600_000;
const [KILL_POLL_MS, ENGINE_POLL_MS] = [50, 500];
/** The time for a graceful end: through the engine, and after Baton's own SIGTERM. */
const [ENGINE_STOP_MS, TERM_MS] = [60_000, 10_000];
/** A stop that waits for a silent engine is cut short after this part of its time. */
const PATIENCE = 0.7;
const SHELL = /\/(?:ba|da|k|z)?sh$/;

interface Finding {
  state: ContainerState;
  isSilent: boolean;
}

/** Records that these units are about to start. */
export async function expectContainers(units: readonly Unit[]): Promise<void> {
  for (const unit of units) {
    if (!unit.clientLines || !selectionOf(unit.clientLines)) continue;
    const foreign = isDown(unit) ? [...(await containerProcesses()).keys()] : [];
    setRecord(unit.Id, { ...recordOf(unit.Id) ?? { ...newRecord(unit.clientLines), foreign }, isStarted: true });
  }
}

/** Returns those of these units that may have a container, and records any that runs without a record. */
export async function withContainers(units: readonly Unit[]): Promise<Unit[]> {
  for (const unit of units.filter((one) => !isDown(one) && !recordOf(one.Id))) {
    const lines = await clientLinesOf(unit);
    if (selectionOf(lines) && !recordOf(unit.Id)) setRecord(unit.Id, newRecord(lines));
  }
  return units.filter(({ Id }) => recordOf(Id));
}

/** Identifies the containers of running units, while their engine still answers. */
export class ContainerSearch {
  readonly #runs = new Map<string, { run: string; intervalMs: number; dueMs: number }>();

  /** Begins the searches that are due. It is cheap to call often. */
  advance(units: readonly Unit[]): void {
    // The instances of a template come and go.
    for (const [name, { dueMs }] of this.#runs) if (performance.now() > dueMs + FORGET_MS) this.#runs.delete(name);
    for (const unit of units.filter(({ Id, ActiveState }) => ActiveState === "active" && Id.endsWith(".service"))) {
      const { Id, InvocationID: run } = unit;
      if (this.#runs.get(Id)?.run !== run) this.#runs.set(Id, { run, intervalMs: FIRST_SEARCH_MS, dueMs: 0 });
      const state = this.#runs.get(Id)!;
      if (performance.now() < state.dueMs) continue;
      state.dueMs = Infinity;
      void search(unit, state.intervalMs >= SETTLED_SEARCH_MS).finally(() => {
        state.dueMs = performance.now() + state.intervalMs;
        state.intervalMs = Math.min(LAST_SEARCH_MS, 2 * state.intervalMs);
      }).catch(() => {});
    }
  }
}

async function search(unit: Unit, isSettled: boolean): Promise<void> {
  // The unit may have been stopped since it was queried.
  if (!await isUnchanged(unit) || (await withContainers([unit])).length === 0) return;
  const live = [...(await containerProcesses()).keys()];
  const record = recordOf(unit.Id);
  if (!record) return;
  const selection = selectionOf(await clientLinesOf(unit));
  // The unit's script ran a container as one of its steps, such as a migration, and has moved on.
  if (!selection && (await examine(unit, new AbortController().signal)).state === "ended") {
    if (recordOf(unit.Id)?.id === record.id) setRecord(unit.Id, undefined);
    return;
  }
  const { own, foreign, engine, wasSilent } = record;
  if (engine === "local" && !wasSilent && live.every((id) => own.includes(id) || foreign.includes(id))) return;
  try {
    const all = await bounded(new AbortController().signal, BACKGROUND_QUERY_MS, engineOf(unit.Id, record.lines).list);
    const isNormal = await isUnchanged(unit);
    update(unit, record, (now) => ({ ...withAnswer(now, live, all), ...isNormal && { wasSilent: false } }));
    if (isNormal && isSettled && record.isStarted && selection?.names.length === 0) {
      update(unit, record, (now) => withUnnamed(now, live));
    }
  } catch (error) {
    if (isTimeout(error) || !await isUnchanged(unit)) return;
    update(unit, record, (now) => now.engine === "unheard" ? { engine: "inaccessible" } : {});
  }
}

/**
 * Describes a unit that has lost its engine while its container may still run, worded to follow "is". A recovery could
 * not start it again, and would end a service that may be working.
 */
export async function detachment(unit: Unit, signal: AbortSignal): Promise<string | undefined> {
  const record = recordOf(unit.Id);
  // Between its automatic restarts, a unit without an engine looks active.
  if (!record || (unit.ActiveState === "active" && !Number(unit.NRestarts))) return undefined;
  const { state, isSilent } = await examine(unit, signal);
  if (state === "ended" && isDown(unit) && !recordOf(unit.Id)?.isStarted) setRecord(unit.Id, undefined);
  if (state === "ended" || (state === "running" && !isSilent)) return undefined;
  return isSilent
    ? `cut off from its container engine, and its container ${state === "running" ? "still runs" : "may still run"}`
    : "cut off from its container, which has no name and may still run";
}

/** Runs the stop of units. If it waits for a silent engine until it is about to fail, kills what it waits for. */
export async function despiteSilentEngine(
  units: readonly Unit[],
  signal: AbortSignal,
  stop: () => Promise<void>,
): Promise<void> {
  if (units.length === 0) return await stop();
  const untilMs = performance.now() + PATIENCE * (remainingMs(signal) ?? Infinity);
  const ended = new AbortController();
  const unblock = async (unit: Unit): Promise<void> => {
    // Without a deadline, the queries still tell a later kill whether the engine is silent.
    do {
      await delay(ENGINE_POLL_MS, ended.signal);
      await withDeadline(ended.signal, remainingMs(signal) ?? ENGINE_STOP_MS, (within) => examine(unit, within));
    } while (performance.now() < untilMs || !canOnlyBeKilled(unit));
    while (await elapsed(KILL_POLL_MS, ended.signal)) {
      send([...await ownProcesses(unit), ...await processesInUnitCgroups([unit])], "SIGKILL");
    }
  };
  const watches = Promise.allSettled(units.map(unblock));
  await stop().finally(() => (ended.abort(), watches));
}

/** Returns whether a unit's engine is silent, so that its clients achieve nothing, and Baton knows its containers. */
export function canOnlyBeKilled({ Id }: Unit): boolean {
  const record = recordOf(Id);
  return record?.wasSilent === true && record.engine === "local" && record.own.length > 0;
}

/** Ends the containers that a stopped unit has left. Throws unless there is evidence that none runs. */
export async function endContainers(unit: Unit, signal: AbortSignal): Promise<void> {
  for (let attempt = 0;; attempt++) {
    const { state, isSilent } = await examine(unit, signal);
    const record = recordOf(unit.Id);
    if (!record || state === "ended") return setRecord(unit.Id, undefined);
    if (attempt > 0 && (remainingMs(signal) ?? Infinity) < 2 * ENGINE_POLL_MS) throw unconfirmed(unit);
    if (state === "running" && !isSilent) {
      const end = (within: AbortSignal) => engineOf(unit.Id, record.lines).end(record.own, within);
      await bounded(signal, shareOf(signal, ENGINE_STOP_MS), end, 0).catch(() => {});
    }
    const pids = await ownProcesses(unit);
    // Like an engine, ask only the first process of a container.
    send(pids.filter((pid) => !pids.includes(parentOf(pid))), "SIGTERM");
    send(await awaitExit(() => ownProcesses(unit), shareOf(signal, TERM_MS), signal), "SIGKILL");
    await awaitExit(() => ownProcesses(unit), shareOf(signal, TERM_MS), signal);
    if (attempt > 0) await delay(ENGINE_POLL_MS, signal);
  }
}

/** Kills the containers of a unit whose own processes are dead. Throws unless there is evidence that none runs. */
export async function killContainers(unit: Unit, signal: AbortSignal): Promise<void> {
  send(await ownProcesses(unit), "SIGKILL");
  await awaitExit(() => ownProcesses(unit), shareOf(signal, TERM_MS), signal);
  if ((await examine(unit, signal)).state !== "ended") throw unconfirmed(unit);
}

async function examine(unit: Unit, signal: AbortSignal): Promise<Finding> {
  const live = [...(await containerProcesses()).keys()];
  const record = recordOf(unit.Id);
  if (!record || (record.engine === "local" && stateOf(record, live) === "ended")) {
    return { state: "ended", isSilent: false };
  }
  const list = engineOf(unit.Id, record.lines).list;
  const all = await bounded(signal, shareOf(signal, QUERY_MS), list, 0).catch(() => undefined);
  signal.throwIfAborted();
  const facts = update(unit, record, (now) => all ? withAnswer(now, live, all) : { wasSilent: true });
  return { state: stateOf(facts, live, all), isSilent: all === undefined };
}

/** Changes a record, unless a stop has removed it since it was read. */
function update(
  { Id }: Unit,
  read: ContainerRecord,
  change: (now: ContainerRecord) => Partial<ContainerRecord>,
): ContainerRecord {
  const now = recordOf(Id);
  if (now?.id !== read.id) return { ...read, ...change(read) };
  const changed = { ...now, ...change(now) };
  setRecord(Id, changed);
  return changed;
}

function newRecord(lines: ClientLines): ContainerRecord {
  return { id: crypto.randomUUID(), lines, isStarted: false, own: [], foreign: [], engine: "unheard" };
}

async function clientLinesOf(unit: Unit): Promise<ClientLines> {
  const { start = [], stop = [] } = unit.clientLines ?? {};
  return { start: selectionOf({ start, stop: [] }) ? start : await wrappedClients(unit), stop };
}

/**
 * Returns the command line of the client that a unit's script has become or waits for. A daemon that merely uses an
 * engine, such as a build server, does not count.
 */
async function wrappedClients({ MainPID, User }: Unit): Promise<string[]> {
  if (!(Number(MainPID) > 0)) return [];
  const read = (path: string) => Deno.readTextFile(`/proc/${path}`).catch(() => "");
  const isShell = SHELL.test(await Deno.readLink(`/proc/${MainPID}/exe`).catch(() => ""));
  const lines: string[] = [];
  for (
    const pid of [MainPID, ...isShell ? (await read(`${MainPID}/task/${MainPID}/children`)).match(/\d+/g) ?? [] : []]
  ) {
    const status = statusOf(Number(pid));
    // Baton runs this client as the unit's user, so a process with fewer rights must not choose it.
    if (!CLIENT.test(status.split("\n", 1)[0]!) || (User === "" && !/^Uid:\t0\t/m.test(status))) continue;
    lines.push((await read(`${pid}/cmdline`)).replaceAll("\0", " "));
  }
  return lines.filter((line) => !onlyEnsures(line));
}

/** Returns the processes of the containers that are known to be a unit's. */
export async function ownProcesses({ Id }: Unit): Promise<number[]> {
  const processes = await containerProcesses();
  return recordOf(Id)?.own.flatMap((id) => processes.get(id) ?? []) ?? [];
}

/** Returns the time for one step, which leaves most of the deadline to the next ones. */
function shareOf(signal: AbortSignal, mostMs: number): number {
  return Math.min(mostMs, 0.4 * (remainingMs(signal) ?? Infinity));
}

function unconfirmed({ Id }: Unit): Fault {
  return new Fault(FAULT_CODES.internal, `${Id} has stopped, but its container may still be running`, {
    symptom: "command-failed",
    remedy: "check that the container engine is running, and stop the container",
  });
}
