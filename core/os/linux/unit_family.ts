/**
 * The family of a systemd unit: all units that belong to its resource.
 *
 * - Its **parts** are the service: the unit, the units that it pulls in and that stop with it, and their sockets, timers
 *   and paths. Debian's `postgresql` has no process: the database is a part, which has jobs of its own.
 * - Its **dependents** are the other units that systemd stops with it. They are fenced with it, but never make it fail
 *   (`unit_dependents.ts`).
 * - Its **suppliers** are the dependents that stop only because nothing needs them any more.
 *
 * The kind of tie matters only for fencing. The **core** is tied by `PartOf=` or as a trigger, and the service can be
 * paused only if all of it can. Any other unit is **loose**, and is stopped if it can't be paused.
 *
 * These are all the settings of systemd.unit(5) that stop a unit B when a unit A stops:
 *
 * | setting                                               | how A shows B               | B is        |
 * | ----------------------------------------------------- | --------------------------- | ----------- |
 * | `PartOf=` in B                                        | `ConsistsOf`                | core        |
 * | `Requires=`, `RequiresMountsFor=` in B                | `RequiredBy`                | loose       |
 * | `Requisite=`, `BindsTo=` in B                         | `RequisiteOf`, `BoundBy`    | loose       |
 * | `StopPropagatedFrom=` in B, `PropagatesStopTo=` in A  | `PropagatesStopTo`          | loose       |
 * | `StopWhenUnneeded=` in B                              | see {@linkcode neededBy}    | a supplier  |
 *
 * `Conflicts=` and an isolating `OnFailure=` or `OnSuccess=` stop B because of a start, so they make it no member.
 *
 * @module
 */
import { join } from "node:path";
import { entryNames, readIfThere } from "../machine_files.ts";
import type { ServiceHealth } from "../machine_state.ts";
import { CLIENT, type ClientLines } from "./container_commands.ts";

/** The properties that are lists of units. */
const LISTS = [
  ...["ConsistsOf", "TriggeredBy", "Triggers", "Wants", "Requires", "BindsTo", "Requisite"],
  ...["WantedBy", "RequiredBy", "BoundBy", "UpheldBy", "Before", "Upholds", "RequisiteOf", "PropagatesStopTo"],
  "After",
] as const;
const SCALARS = [
  ...["Id", "LoadState", "ActiveState", "SubState", "UnitFileState", "Job", "Type", "Restart", "NRestarts", "Result"],
  ...["MainPID", "InvocationID", "ControlGroup", "ConditionResult", "ConditionTimestampMonotonic", "RemainAfterExit"],
  ...[
    "Slice",
    "DropInPaths",
    "FreezerState",
    "RestartForceExitStatus",
    "Accept",
    "PAMName",
    "ActiveEnterTimestampMonotonic",
  ],
  ...["RootDirectory", "RootImage", "ExecStart", "ExecStop", "ExecStopPost", "ExecMainCode", "ExecMainStatus"],
  ...["Transient", "TimerSlackNSec", "PIDFile", "ControlPID", "User", "StopWhenUnneeded", "RefuseManualStop"],
  ...["KillSignal", "KillMode", "SendSIGKILL", "TimeoutStopUSec", "TasksCurrent"],
] as const;

/** The properties that are queried. */
export const UNIT_PROPERTIES: readonly string[] = [...SCALARS, ...LISTS];

/** A unit as systemd shows it. A property that it does not have is empty. */
export type Unit = Readonly<
  Record<(typeof SCALARS)[number], string> & Record<(typeof LISTS)[number], string[]> & {
    isDependent?: true;
    isSupplier?: true;
    isLoose?: true;
    /** True if this agent has seen its main process listen on a TCP port. */
    hasListened?: true;
    /** Absent if no command calls a container engine. */
    clientLines?: ClientLines;
  }
>;

/** Baton's own units, and the stages of the boot (systemd.special(7)). */
const NEVER_DEPENDENT = new RegExp(
  "^(?:(?:baton|baton-mirror-.*|held-for-baton-.*)\\.service|" +
    "(?:default|graphical|multi-user|basic|sysinit|rescue|emergency|shutdown|sockets|timers|paths|getty|cloud-.*|" +
    "network.*|(?:local|remote)-fs.*|nss-.*|time-.*)\\.target)$",
);

/** Mounts, slices and devices run nothing, and systemd's own units serve the whole machine. Each would slow a query. */
const MAY_SUPPLY = /^(?!systemd-|dbus\.).*\.(?:service|target|socket|timer|path)$/;

/** Queries systemd for the properties of units. */
export type ShowUnits = (names: readonly string[]) => Promise<Unit[]>;

/** Returns the units in the output of `systemctl show`. */
export function parseUnits(output: string): Unit[] {
  // Systemd prints the arguments of commands verbatim, with their line breaks. Only those for an engine matter.
  const kept = (_: string, argv: string) =>
    ` ${CLIENT.test(argv) ? `line=${encodeURIComponent(argv)} ` : ""}ignore_errors=`;
  return output.replace(/ argv\[\]=(.*?) ; ignore_errors=/gs, kept).split("\n\n").filter((block) => block.trim() !== "")
    .map((block) => {
      const value = (key: string) => new RegExp(`^${key}=(.*)$`, "m").exec(block)?.[1] ?? "";
      // A name with a backslash is quoted as for a shell.
      const unquoted = (name: string) => name.startsWith('"') ? name.slice(1, -1).replace(/\\(.)/g, "$1") : name;
      const lines = (key: string) =>
        [...block.matchAll(new RegExp(`^${key}=.* line=(\\S+)`, "gm"))].flatMap(([, line]) =>
          decodeURIComponent(line!).split("\n")
        );
      const [start, stop] = [lines("ExecStart"), lines("ExecStop(?:Post)?")];
      return Object.fromEntries([
        ...start.length + stop.length > 0 ? [["clientLines", { start, stop }]] : [],
        ...SCALARS.map((key) => [key, value(key)]),
        ...LISTS.map((key) => [key, value(key).split(" ").filter((name) => name !== "").map(unquoted)]),
      ]) as Unit;
    });
}

/** Wraps `show`, so that systemd is queried only if a unit is not among `shown`. */
export function cachedUnitQuery(shown: readonly Unit[], show: ShowUnits): ShowUnits {
  return (names) => {
    const found = names.flatMap((name) => shown.find(({ Id }) => Id === name) ?? []);
    return found.length === names.length ? Promise.resolve(found) : show(names);
  };
}

/** Returns `units`, followed by all units that are transitively reachable through `next`. Queries once per level. */
export async function reachableUnits(
  units: readonly Unit[],
  next: (unit: Unit) => readonly string[],
  show: ShowUnits,
): Promise<Unit[]> {
  const [found, queried] = [[...units], new Set(units.map(({ Id }) => Id))];
  for (;;) {
    const names = [...new Set(found.flatMap(next))].filter((name) => !queried.has(name));
    if (names.length === 0) return found;
    for (const name of names) queried.add(name);
    found.push(...await show(names));
  }
}

/**
 * Returns the core units directly related to a unit. They include the unit that a socket, timer or path has started,
 * because it outlives its trigger.
 */
export function coreNeighboursOf({ Id, ConsistsOf, TriggeredBy, Triggers }: Unit): string[] {
  return [...ConsistsOf, ...TriggeredBy, .../\.(?:socket|timer|path)$/.test(Id) ? Triggers : []];
}

/**
 * Returns the family of the units `first`. The search does not enter a unit for which `isForeign` is true. `isSibling`
 * is true for the units of the group's other resources.
 */
export async function familyFrom(
  first: readonly Unit[],
  show: ShowUnits,
  isForeign: (name: string) => boolean,
  isSibling?: (name: string) => boolean,
): Promise<Unit[]> {
  const core = await reachableUnits(first, coreNeighboursOf, show);
  const next = (unit: Unit): string[] =>
    stoppedWith(unit).filter((name) => !NEVER_DEPENDENT.test(name) && !isForeign(name));
  const all = await reachableUnits(core, next, show);
  const parts = partsAmong(all, core, isForeign);
  const members = all.map((unit): Unit => ({
    ...unit,
    ...!core.includes(unit) && { isLoose: true },
    ...!parts.has(unit) && { isDependent: true },
  }));
  return [...members, ...await suppliersOf(members, show, isForeign, isSibling)];
}

/** Returns the first of the units that stop together, and its parts. Another resource is never a mere dependent. */
function partsAmong(units: readonly Unit[], core: readonly Unit[], isForeign: (name: string) => boolean): Set<Unit> {
  const parts = new Set(units.filter(({ Id }, at) => at === 0 || isForeign(Id)));
  for (const part of parts) {
    const pulled = [...part.Wants, ...part.Requires, ...part.BindsTo, ...part.Upholds];
    // A wrapper that pulls in none of its units starts them with a command, unless they have to wait for that command.
    const mayStart = (name: string) => part.Type !== "oneshot" || !part.Before.includes(name);
    const wrapped = isWrapper(part) && !units.some(({ Id }) => pulled.includes(Id)) ? part.ConsistsOf : [];
    // The job of a timer or path, such as a backup, is the service only where there is no other.
    const hasService = [...parts].some((unit) =>
      unit.Id.endsWith(".service") && core.includes(unit) && unit.TriggeredBy.every(isSocket)
    );
    const triggered = isSocket(part.Id) || !hasService ? part.Triggers : [];
    const names = [...pulled, ...wrapped.filter(mayStart), ...part.TriggeredBy, ...triggered];
    for (const unit of units) if (names.includes(unit.Id)) parts.add(unit);
  }
  return parts;
}

function isSocket(name: string): boolean {
  return name.endsWith(".socket");
}

function isWrapper({ Id, Type }: Unit): boolean {
  return Type === "oneshot" || Id.endsWith(".target");
}

/**
 * Returns the units with `StopWhenUnneeded=` that only `members` and their siblings need, and the units that stop with
 * those. As in systemd, a unit needs another one only while it is up or has a job.
 */
export async function suppliersOf(
  members: readonly Unit[],
  show: ShowUnits,
  isForeign: (name: string) => boolean,
  isSibling: (name: string) => boolean = () => false,
): Promise<Unit[]> {
  const all = [...members];
  const isOutside = (name: string) => !all.some(({ Id }) => Id === name);
  const query = async (names: string[]) => names.length === 0 ? [] : await show([...new Set(names)]);
  for (;;) {
    const tied = all.slice(members.length).flatMap((unit) => [...unit.ConsistsOf, ...unit.PropagatesStopTo]);
    const names = [...all.flatMap(neededBy), ...tied]
      .filter((name) => isOutside(name) && MAY_SUPPLY.test(name) && !NEVER_DEPENDENT.test(name) && !isForeign(name));
    const candidates = (await query(names)).filter((unit) =>
      isOutside(unit.Id) && (unit.StopWhenUnneeded === "yes" || tied.includes(unit.Id))
    );
    const users = await query(candidates.flatMap(usersOf).filter((name) => isOutside(name) && !isSibling(name)));
    const busy = users.filter((user) => !isDown(user) || user.Job !== "").map(({ Id }) => Id);
    const found = candidates.filter((unit) =>
      tied.includes(unit.Id) || !usersOf(unit).some((name) => busy.includes(name))
    );
    if (found.length === 0) return all.slice(members.length);
    all.push(...found.map((unit): Unit => ({ ...unit, isDependent: true, isSupplier: true, isLoose: true })));
  }
}

/** Returns the units that a unit pulls in or expects to run. */
export function neededBy({ Requires, Requisite, Wants, BindsTo, Upholds }: Unit): string[] {
  return [...Requires, ...Requisite, ...Wants, ...BindsTo, ...Upholds];
}

function usersOf({ RequiredBy, RequisiteOf, WantedBy, BoundBy, UpheldBy }: Unit): string[] {
  return [...RequiredBy, ...RequisiteOf, ...WantedBy, ...BoundBy, ...UpheldBy];
}

/** Returns the units to which systemd passes on the stop of a unit. */
export function stoppedWith({ ConsistsOf, BoundBy, RequiredBy, RequisiteOf, PropagatesStopTo }: Unit): string[] {
  return [...ConsistsOf, ...BoundBy, ...RequiredBy, ...RequisiteOf, ...PropagatesStopTo];
}

/** Returns a family without its loose units. */
export function coreOf<One extends Unit>(family: readonly One[]): One[] {
  return family.filter(({ isLoose }) => !isLoose);
}

/** Returns the dependents of a family, including its suppliers. */
export function dependentsOf(family: readonly Unit[]): Unit[] {
  return family.filter(({ isDependent }) => isDependent);
}

/** Returns a family without its dependents. */
export function partsOf<One extends Unit>(family: readonly One[]): One[] {
  return family.filter(({ isDependent }) => !isDependent);
}

/** Returns true for a unit that starts another one. */
export function isTrigger({ Triggers }: Unit): boolean {
  return Triggers.length > 0;
}

/** Returns true when systemd has nothing running for a unit. Processes may be left all the same. */
export function isDown({ ActiveState }: Unit): boolean {
  return ActiveState === "inactive" || ActiveState === "failed";
}

/** Returns true for a unit that runs or is starting. */
export function isUp(unit: Unit): boolean {
  return !isDown(unit) && unit.ActiveState !== "deactivating";
}

/** Returns true for a unit that is up, or that systemd is only recycling. */
export function isMeantToRun(unit: Unit): boolean {
  return isUp(unit) || (!isDown(unit) && unit.Job === "" && !["", "no"].includes(unit.Restart));
}

/** Returns the names of the units that systemd accepts in a command. */
export function loadedNames(units: readonly Unit[]): string[] {
  return units.filter((unit) => unit.LoadState !== "not-found" || !isDown(unit)).map(({ Id }) => Id);
}

/** Returns the units in the order of a stop: triggers first, and each other one before those that start before it. */
export function inStopOrder(family: readonly Unit[]): Unit[] {
  const [seen, order] = [new Set<Unit>(), [] as Unit[]];
  const visit = (unit: Unit) => {
    if (seen.has(unit)) return;
    seen.add(unit);
    family.filter(({ Id }) => unit.Before.includes(Id)).forEach(visit);
    order.push(unit);
  };
  family.forEach(visit);
  return [...order.filter(isTrigger), ...order.filter((unit) => !isTrigger(unit))];
}

/**
 * Returns the units that must be healthy for the family's main (first) unit to be healthy: that unit, the units of the
 * family that it requires, and, if it has no long-running process, the parts that it wants. A unit that a condition has
 * skipped is not meant for this machine.
 */
export function vitalUnits(family: readonly Unit[]): Unit[] {
  const vital = new Set(family.slice(0, 1));
  for (const unit of vital) {
    const { ConsistsOf, Wants, Requires, BindsTo } = unit;
    const wanted = isWrapper(unit) ? Wants.filter((name) => ConsistsOf.includes(name)) : [];
    const pulled = [...wanted, ...[...Requires, ...BindsTo].filter((name) => stoppedWith(unit).includes(name))];
    for (const part of family) if (pulled.includes(part.Id) && !isSkipped(part)) vital.add(part);
  }
  return [...vital];
}

/** Returns the services of a family that are up and have no parts. If one has no process, its work runs elsewhere. */
export function workingUnits(family: readonly Unit[]): Unit[] {
  return family.filter((unit) => unit.Id.endsWith(".service") && !isDown(unit) && unit.ConsistsOf.length === 0);
}

/** Returns the health of a family's main (first) unit. */
export function healthOf(family: readonly Unit[]): ServiceHealth {
  const vital = vitalUnits(family);
  const isAlive = partsOf(family).some((unit) =>
    isUp(unit) && (unit.SubState === "running" || unit.ActiveState !== "active" || Number(unit.TasksCurrent) > 0 ||
      isSocket(unit.Id))
  );
  // A wrapper does not say which of its parts is the daemon, but one that has accepted clients is no mere helper.
  const isDaemon = (unit: Unit) => unit === vital[0] || (unit.hasListened && isWrapper(vital[0]!));
  const all = vital.filter((unit) => isDaemon(unit) || !isAlive || !hasFinished(unit)).map((unit) => ({
    unit: unit.Id,
    ...unitHealth(unit, family),
  }));
  const worst = (["down", "changing", "running", "idle"] as const)
    .map((wanted) => all.find(({ state }) => state === wanted)).find((one) => one !== undefined);
  const part = vital.slice(1).find(({ SubState }) => SubState === "running")?.Id;
  return {
    ...worst ?? { state: "down", detail: "missing" },
    restarts: vital.reduce((sum, { NRestarts }) => sum + Number(NRestarts), 0),
    ...part === undefined ? {} : { runningPart: part },
  };
}

/** Returns whether a unit is a helper that has run and exited successfully. One with a PID file is a daemon. */
function hasFinished(unit: Unit): boolean {
  const { Id, Job, Result, PIDFile, ExecStart, ExecMainCode, ExecMainStatus, RemainAfterExit } = unit;
  if (!Id.endsWith(".service") || isUp(unit) || Job + PIDFile !== "" || RemainAfterExit === "yes") return false;
  // Such a unit is never meant to end, so somebody has stopped it.
  if (unit.Restart === "always") return false;
  // With `ExecStart=-...`, systemd calls even a crash a success. The codes above 1 stand for signals.
  return Result === "success" && Number(unit.ConditionTimestampMonotonic) > 0 && Number(ExecMainCode) <= 1 &&
    (Number(ExecMainStatus) === 0 || !ExecStart.includes("ignore_errors=yes"));
}

function unitHealth(unit: Unit, family: readonly Unit[]): Pick<ServiceHealth, "state" | "detail"> {
  const { LoadState, ActiveState, SubState, Job, Type, RemainAfterExit, Restart, Result, TriggeredBy } = unit;
  if (["active", "reloading", "refreshing"].includes(ActiveState)) return { state: "running", detail: "running" };
  if (Type === "oneshot" && (RemainAfterExit !== "yes" || isSkipped(unit))) return { state: "idle", detail: "done" };
  if (SubState.startsWith("auto-restart")) return { state: "changing", detail: "being restarted by systemd" };
  const isClean = ActiveState !== "failed" && ["", "success"].includes(Result);
  const hasActiveTrigger = family.some((other) => TriggeredBy.includes(other.Id) && other.ActiveState === "active");
  if (hasActiveTrigger && isClean && Job === "" && ActiveState !== "activating" && !isSkipped(unit)) {
    return { state: "running", detail: "waiting to be triggered" };
  }
  if (ActiveState === "activating" || (Job !== "" && isDown(unit))) return { state: "changing", detail: "starting" };
  // Without a job, its main process has exited, and systemd is cleaning up.
  if (ActiveState === "deactivating" && (Job !== "" || !["", "no"].includes(Restart))) {
    return { state: "changing", detail: "stopping" };
  }
  if (LoadState === "not-found") return { state: "down", detail: "missing" };
  if (isSkipped(unit)) return { state: "down", detail: "skipped, because a condition of the unit is not met" };
  return { state: "down", detail: isClean || Result === "" ? "stopped" : `failed (${Result})` };
}

function isSkipped({ ActiveState, ConditionResult, ConditionTimestampMonotonic, Result }: Unit): boolean {
  const isUnmet = ConditionResult === "no" && Number(ConditionTimestampMonotonic) > 0;
  return ActiveState === "inactive" && (isUnmet || Result === "exec-condition");
}

// The processes of a systemd unit, read from the kernel without spawning a program.

/** Where systemd's hierarchy may be mounted: cgroup v2, both versions, v1. */
export const CGROUP_MOUNTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"] as const;

/** Returns the processes in the cgroups of these units, and below them. */
export async function processesInUnitCgroups(units: readonly Unit[]): Promise<number[]> {
  const directories = units.flatMap((unit) => cgroupOf(unit) ?? [])
    .flatMap((path) => CGROUP_MOUNTS.map((mount) => join(mount, path)));
  return [...new Set((await Promise.all(directories.map(processesBelow))).flat())];
}

/** Returns those of these processes that still run, each as `NAME (process PID)`. */
export async function describeProcesses(pids: readonly number[]): Promise<string[]> {
  const programs = await Promise.all(pids.map((pid) => programOf(String(pid))));
  return programs.flatMap((program, at) => program === undefined ? [] : [`${program} (process ${pids[at]})`]);
}

/** Returns the cgroup of a unit. For a stopped service, which systemd shows without one, it follows from the slice. */
export function cgroupOf({ Id, ControlGroup, Slice }: Unit): string | undefined {
  if (ControlGroup !== "") return ControlGroup;
  if (!Id.endsWith(".service")) return undefined;
  // a-b.slice lies in a.slice, and -.slice is the root.
  const words = (Slice || "system").replace(/\.slice$/, "").split("-").filter((word) => word !== "");
  return join("/", ...words.map((_, at) => `${words.slice(0, at + 1).join("-")}.slice`), Id);
}

async function processesBelow(directory: string): Promise<number[]> {
  // Reading a cgroup that is being removed fails with ENODEV, and a threaded one with EOPNOTSUPP.
  const text = await readIfThere(join(directory, "cgroup.procs")).catch((error) => {
    if (/os error (?:19|95)\b/.test(String(error))) return undefined;
    throw error;
  });
  if (text === undefined) return [];
  const below = await Promise.all((await entryNames(directory)).map((name) => processesBelow(join(directory, name))));
  // 0 stands for a process of another namespace.
  return [...text.split("\n").map(Number).filter((pid) => pid > 0), ...below.flat()];
}

/** Returns the link to a unit's `InvocationID`. Systemd keeps it from the first process of an invocation to its end. */
export function invocationLinkOf({ Id }: Unit): string {
  return `/run/systemd/units/invocation:${Id}`;
}

/** Returns true while a unit has the same invocation id and main process as when it was queried. */
export async function isUnchanged(unit: Unit): Promise<boolean> {
  const { Id, InvocationID, MainPID } = unit;
  // These units have no invocation link, and change only on request.
  if (/\.(?:target|timer|path|socket)$/.test(Id)) return true;
  const run = await Deno.readLink(invocationLinkOf(unit)).catch(() => undefined);
  if (isDown(unit)) return run === undefined;
  return run === InvocationID && (Number(MainPID) === 0 || await programOf(MainPID) !== undefined);
}

/**
 * Returns the state of the main process of a unit. A simple service counts as started before systemd has tried to
 * execute its program.
 */
export async function mainProcessOf({ MainPID }: Unit): Promise<"none" | "forked" | "running" | "ended"> {
  if (Number(MainPID) === 0) return "none";
  const program = await programOf(MainPID);
  if (program === undefined) return "ended";
  return /^\(.*\)$|^systemd(?:-executo.*)?$|^\d+$/.test(program) ? "forked" : "running";
}

/** Returns the name of a process, or undefined if it has exited. */
async function programOf(pid: string): Promise<string | undefined> {
  const stat = await Deno.readTextFile(`/proc/${pid}/stat`).catch(() => "");
  const [, name, state] = /^\d+ \((.*)\) (\S) /s.exec(stat) ?? [];
  return state === "Z" || state === "X" ? undefined : name;
}
