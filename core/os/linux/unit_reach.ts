/**
 * Decides whether freezing or killing the cgroups of a unit family fences its service. It does if all of the work is
 * done by processes in these cgroups, and systemd starts no new ones. In doubt it does not: then only a stop counts.
 *
 * @module
 */
import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import { ENGINE_CLIENTS } from "../engine_clients.ts";
import { ignoreGone, processesOf, unlessGone } from "./freezer.ts";
import { cgroupIn } from "./process_cgroups.ts";
import { canBar, restartsItself } from "./unit_bar.ts";
import { CGROUP_MOUNTS, cgroupOf, isDown, type Unit } from "./unit_family.ts";

/** PAM may move the child of these programs into a login's cgroup. */
const LOGIN_PROGRAMS: readonly string[] = ["su", "runuser", "sudo"];
/** A unit with more processes than this is no mere wrapper script. */
const WRAPPER_PROCESSES = 4;

/** A service unit with the folder of its cgroup, which exists only while it runs. */
export type Target = Unit & { readonly cgroup: string };

/** Returns the service units of a family; none without write access to cgroup v2. */
export function targetsOf(family: readonly Unit[]): Target[] {
  const mount = unifiedMount();
  if (mount === undefined) return [];
  return family.filter((unit) => unit.Id.endsWith(".service") && (unit.LoadState === "loaded" || !isDown(unit)))
    .map((unit) => ({ ...unit, cgroup: join(mount, cgroupOf(unit)!) }));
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
export async function whyUnfenceable(family: readonly Unit[], isStarting: boolean): Promise<string | undefined> {
  if (!kernelHas("cgroup.freeze")) {
    return "Baton needs root, cgroup v2 and Linux 5.2 or later to freeze a service's processes";
  }
  for (const { Id, Accept } of family) {
    if (!/\.(?:service|target|socket|timer|path)$/.test(Id)) return `${Id} is not a service`;
    if (Accept === "yes") return `${Id} starts a new unit for each connection`;
  }
  const targets = targetsOf(family);
  if (targets.length === 0) return "the resource has no systemd service unit";
  for (const target of targets) {
    const reason = await obstacleOf(target, isStarting);
    if (reason !== undefined) return `${target.Id} ${reason}`;
  }
  return undefined;
}

async function obstacleOf(unit: Target, isStarting: boolean): Promise<string | undefined> {
  const mayStart = isStarting || unit.Job !== "" || unit.TriggeredBy.length + unit.UpheldBy.length > 0;
  if (isDown(unit) && !mayStart) return undefined;
  if (!canBar(unit) && (mayStart || restartsItself(unit))) {
    return "might be restarted by systemd and then run without quorum";
  }
  const programs = [...`${unit.ExecStart} ${unit.ExecStop}`.matchAll(/\bpath=(?:\S*\/)?(\S+)/g)].map(([, name]) =>
    name!
  );
  const client = programs.find((name) => ENGINE_CLIENTS.includes(name));
  if (client !== undefined) return `runs its service through ${client}, outside the unit's cgroup`;
  const pids = processesOf(unit.cgroup);
  if (!["active", "reloading", "refreshing"].includes(unit.ActiveState) || pids.length === 0) {
    // Debian's postgresql only groups its parts. nfs-server has parts too, but its stop commands end kernel threads.
    const onlyGroups = unit.ConsistsOf.length > 0 && unit.ExecStop + unit.ExecStopPost === "";
    if (unit.RemainAfterExit === "yes" && !onlyGroups) {
      return "has `RemainAfterExit=yes`, so its work may continue outside the unit's processes";
    }
    if (unit.PAMName !== "" || programs.some((name) => LOGIN_PROGRAMS.includes(name))) {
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
 * Returns how a wrapper script has handed its work on since it was last examined, if it has. This runs at the deadline,
 * so it reads a few files at most.
 */
export function lateDelegation({ Id, cgroup }: Target): string | undefined {
  const pids = processesOf(cgroup);
  if (pids.length > WRAPPER_PROCESSES) return undefined;
  const how = delegationIn(pids.map((pid) => unlessGone(() => Deno.readTextFileSync(`/proc/${pid}/status`)) ?? ""));
  return how && `${Id} ${how}`;
}

function delegationIn(statuses: readonly string[]): string | undefined {
  const processes = statuses.map((status) => /^Name:\t(.*)[^]*?\nPid:\t(\d+)\nPPid:\t(\d+)/.exec(status) ?? []);
  const found = processes.find(([, name = "", pid]) =>
    ENGINE_CLIENTS.includes(name) ||
    (LOGIN_PROGRAMS.includes(name) && !processes.some(([, , , parent]) => parent === pid))
  );
  return found && `runs its service through ${found[1]}, outside the unit's cgroup`;
}
