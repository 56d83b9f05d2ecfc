/**
 * Decides whether pausing or killing the cgroups of a service's units (its *family*, see `unit_family.ts`) fences the
 * service. It does if all of the work is done by processes in these cgroups and in their login sessions, and systemd
 * starts no new ones. If in doubt, the answer is no, and only a completed stop counts as fencing. The reason is called
 * an *obstacle* here. A loose unit that can't be fenced in this way is just stopped, and does not make the service
 * unfenceable.
 *
 * @module
 */
import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import { ENGINE_CLIENTS } from "../engine_clients.ts";
import { GROUPS_CGROUP } from "./cgroups.ts";
import { recordOf } from "./container_records.ts";
import { ignoreGone, isPopulated, processesOf, unlessGone } from "./freezer.ts";
import { type Login, readLogins } from "./logins.ts";
import { cgroupIn } from "./process_cgroups.ts";
import { ownerOfProcess } from "./process_tags.ts";
import { canBar, isTagged, needsNoBar, restartsItself } from "./unit_bar.ts";
import { CGROUP_MOUNTS, cgroupOf, coreOf, isDown, processesInUnitCgroups, type Unit } from "./unit_family.ts";

/** PAM may move the child of these programs into a login's cgroup. */
const LOGIN_PROGRAMS: readonly string[] = ["su", "runuser", "sudo"];
/** A unit with more processes than this is not just a wrapper script. */
const WRAPPER_PROCESSES = 4;
const RUNS_CONTAINER = "runs a container, outside the unit's cgroup";

/** A service unit with the directory of its cgroup, which exists only while it runs. */
export type Target = Unit & { readonly cgroup: string };

/** Returns the service units of a family; none without write access to cgroup v2. */
export function targetsOf(family: readonly Unit[]): Target[] {
  const mount = unifiedMount();
  if (mount === undefined) return [];
  return family.filter((unit) => unit.Id.endsWith(".service") && (unit.LoadState === "loaded" || !isDown(unit)))
    .map((unit) => ({ ...unit, cgroup: join(mount, cgroupOf(unit)!) }));
}

/**
 * Returns the extra cgroups of these units: the login sessions that descend from them, and those of their external
 * processes. Each is returned as its unit with that cgroup.
 */
export function extraCgroupsOf(units: readonly Target[]): Target[] {
  const mount = units.length > 0 ? unifiedMount() : undefined;
  if (mount === undefined) return [];
  const sessions = readLogins((scope) => processesOf(join(mount, scope))).flatMap((login) => {
    const cgroup = join(mount, login.scope);
    const unit = login.owner === undefined
      ? openerOf(login, cgroup, units)
      : units.find(({ Id }) => Id === login.owner);
    return unit ? [{ ...unit, cgroup }] : [];
  });
  const external = units.map((unit) => ({ ...unit, cgroup: externalCgroupOf(unit) }));
  return [...sessions, ...external.filter(({ cgroup }) => isPopulated(cgroup))];
}

/** Returns the cgroup for the processes of a unit that were started outside it (`unit_external.ts`). */
export function externalCgroupOf({ Id }: Target): string {
  return join(unifiedMount()!, GROUPS_CGROUP, "external", Id);
}

/**
 * Returns the unit that has opened a session without a tag (`process_tags.ts`), as for a unit that started before
 * Baton. This works only while the session leader is running.
 */
function openerOf({ leader, isUserChange }: Login, cgroup: string, units: readonly Target[]): Target | undefined {
  const parent = isUserChange ? parentOf(leader) : undefined;
  const unit = units.find((one) =>
    Number(one.MainPID) === leader || (parent !== undefined && processesOf(one.cgroup).includes(parent))
  );
  return unit && processesOf(cgroup).includes(leader) ? unit : undefined;
}

/** Returns the processes of a unit, with those in its sessions among `extras`. */
export function processesWith(unit: Target, extras: readonly Target[]): number[] {
  return [unit, ...extras.filter(({ Id }) => Id === unit.Id)].flatMap(({ cgroup }) => processesOf(cgroup));
}

/** Like {@linkcode processesWith}, for several units and any cgroup version. */
export async function processesOfUnits(units: readonly Unit[], extras: readonly Target[]): Promise<number[]> {
  const own = extras.filter((extra) => units.some(({ Id }) => Id === extra.Id));
  return [...new Set([...await processesInUnitCgroups(units), ...own.flatMap(({ cgroup }) => processesOf(cgroup))])];
}

/** Returns whether systemd is blocked until one of these paused processes executes its program (since version 255). */
export function blocksSystemd(pids: readonly number[]): boolean {
  return /^State:\s+D/m.test(statusOf(1)) &&
    pids.some((pid) => /^Name:\tsystemd\n[^]*\nPPid:\t1\n/.test(statusOf(pid)));
}

/** Returns the text of proc_pid_status(5); empty if the process has exited. */
export function statusOf(pid: number): string {
  return unlessGone(() => Deno.readTextFileSync(`/proc/${pid}/status`)) ?? "";
}

/** Returns the parent of a process; 0 if the process has exited. */
export function parentOf(pid: number): number {
  return Number(/^PPid:\t(\d+)/m.exec(statusOf(pid))?.[1] ?? 0);
}

function unifiedMount(): string | undefined {
  return CGROUP_MOUNTS.find((mount) => {
    try {
      accessSync(join(mount, "cgroup.subtree_control"), constants.W_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** Returns whether the kernel offers this file in cgroups. The root cgroup never has it. */
export function kernelHas(file: "cgroup.freeze" | "cgroup.kill"): boolean {
  const mount = unifiedMount();
  return mount !== undefined &&
    [...Deno.readDirSync(mount)].some(({ name, isDirectory }) => isDirectory && existsSync(join(mount, name, file)));
}

/** Returns why the cgroups of a family don't fence it; undefined if they do. */
export function whyUnfenceable(family: readonly Unit[], isStarting: boolean): Promise<string | undefined> {
  return firstObstacle(family, (unit) => obstacleOf(unit, isStarting));
}

/**
 * Like {@linkcode whyUnfenceable}, for a family that may not be running, and may not have Baton's drop-in files yet.
 */
export function predictedObstacle(family: readonly Unit[]): Promise<string | undefined> {
  return firstObstacle(family, async (unit) => {
    if (unit.ActiveState === "active") return await reachObstacleOf(unit);
    const leavesNothing = unit.Type === "oneshot" && unit.RemainAfterExit === "yes" && !onlyGroups(unit);
    return clientObstacleOf(unit) ??
      (leavesNothing ? "is a oneshot unit, which can be paused only if its start leaves a process" : undefined);
  });
}

async function firstObstacle(
  family: readonly Unit[],
  examine: (unit: Target) => Promise<string | undefined>,
): Promise<string | undefined> {
  if (!kernelHas("cgroup.freeze")) {
    return "Baton needs root, cgroup v2 and Linux 5.2 or later to freeze a service's processes";
  }
  for (const { Id, Accept } of coreOf(family)) {
    if (!/\.(?:service|target|socket|timer|path)$/.test(Id)) return `${Id} is not a service`;
    if (Accept === "yes") return `${Id} starts a new unit for each connection`;
  }
  const targets = targetsOf(coreOf(family));
  if (targets.length === 0) return "the resource has no systemd service unit";
  for (const target of targets) {
    const reason = await examine(target);
    if (reason !== undefined) return `${target.Id} ${reason}`;
  }
  return undefined;
}

/** Returns the units of a family that a fence acts on. */
export async function fenceable(family: readonly Unit[], isStarting: boolean): Promise<Target[]> {
  const targets: Target[] = [];
  for (const unit of targetsOf(family)) {
    if (!unit.isLoose || await obstacleOf(unit, isStarting).catch(String) === undefined) targets.push(unit);
  }
  return targets;
}

async function obstacleOf(unit: Target, isStarting: boolean): Promise<string | undefined> {
  const mayStart = isStarting || unit.Job !== "" || unit.TriggeredBy.length + unit.UpheldBy.length > 0;
  if (recordOf(unit.Id)) return clientObstacleOf(unit) ?? RUNS_CONTAINER;
  if (isDown(unit) && !mayStart) return undefined;
  if (!canBar(unit) && !needsNoBar(unit) && (mayStart || restartsItself(unit))) {
    return "might be restarted by systemd and then run without quorum";
  }
  return await reachObstacleOf(unit);
}

function programsOf({ ExecStart, ExecStop }: Unit): string[] {
  return [...`${ExecStart} ${ExecStop}`.matchAll(/\bpath=(?:\S*\/)?(\S+)/g)].map(([, name]) => name!);
}

function clientObstacleOf(unit: Unit): string | undefined {
  const client = programsOf(unit).find((name) => ENGINE_CLIENTS.includes(name));
  return client && `runs its service through ${client}, outside the unit's cgroup`;
}

/**
 * Returns whether a unit only groups other units, like Debian's postgresql. nfs-server has parts too, but its stop
 * commands terminate kernel threads.
 */
export function onlyGroups({ ConsistsOf, ExecStop, ExecStopPost }: Unit): boolean {
  return ConsistsOf.length > 0 && ExecStop + ExecStopPost === "";
}

/** Returns why the cgroups of a unit may not hold all of its work. */
async function reachObstacleOf(unit: Target): Promise<string | undefined> {
  const client = clientObstacleOf(unit);
  if (client !== undefined) return client;
  const pids = processesWith(unit, extraCgroupsOf([unit]));
  if (!["active", "reloading", "refreshing"].includes(unit.ActiveState) || pids.length === 0) {
    if (unit.RemainAfterExit === "yes" && !onlyGroups(unit)) {
      return "has `RemainAfterExit=yes`, so its work may continue outside the unit's processes";
    }
    if (unit.PAMName !== "" || (!isTagged(unit) && programsOf(unit).some((name) => LOGIN_PROGRAMS.includes(name)))) {
      return "might start processes in a login session, outside its cgroup";
    }
  }
  if (Number(unit.MainPID) > 0 && !pids.includes(Number(unit.MainPID))) {
    const path = cgroupIn(await Deno.readTextFile(`/proc/${unit.MainPID}/cgroup`).catch(ignoreGone) ?? "", "unified");
    // One that has just exited is no longer listed, but still names its cgroup.
    if (path !== undefined && !path.startsWith(cgroupOf(unit)!)) return "has its main process outside its cgroup";
  }
  const statuses: string[] = [];
  for (const pid of pids) statuses.push(await Deno.readTextFile(`/proc/${pid}/status`).catch(ignoreGone) ?? "");
  return delegationIn(statuses);
}

/**
 * Like {@linkcode delegationIn}, for a wrapper script that may have changed since it was last examined. This runs when
 * the lease expires, so it reads only a few files.
 */
export function lateDelegation(unit: Target, extras: readonly Target[]): string | undefined {
  if (recordOf(unit.Id)) return `${unit.Id} ${RUNS_CONTAINER}`;
  const pids = processesWith(unit, extras);
  const how = pids.length > WRAPPER_PROCESSES ? undefined : delegationIn(pids.map(statusOf));
  return how && `${unit.Id} ${how}`;
}

/** Describes how one of these processes has delegated its work to something outside the unit's cgroup, if one has. */
export function delegationIn(statuses: readonly string[]): string | undefined {
  const processes = statuses.map((status) => /^Name:\t(.*)[^]*?\nPid:\t(\d+)\nPPid:\t(\d+)/.exec(status) ?? []);
  const found = processes.find(([, name = "", pid]) =>
    ENGINE_CLIENTS.includes(name) ||
    (LOGIN_PROGRAMS.includes(name) && !processes.some(([, , , parent]) => parent === pid) &&
      ownerOfProcess(Number(pid)) === undefined)
  );
  return found && `runs its service through ${found[1]}, outside the unit's cgroup`;
}
