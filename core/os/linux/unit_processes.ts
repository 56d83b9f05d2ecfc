/**
 * The processes of a systemd unit, as the kernel shows them. To read them starts no program.
 *
 * @module
 */
import { join } from "node:path";
import { entryNames, readIfThere } from "../machine_files.ts";
import { isDown, type Unit } from "./unit_family.ts";

/** Where systemd's hierarchy may be mounted: cgroup v2, both versions, v1. */
export const CGROUP_MOUNTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"] as const;

/** Returns the processes in the cgroups of these units, and below them. */
export async function membersOf(units: readonly Unit[]): Promise<number[]> {
  const folders = units.flatMap((unit) => cgroupOf(unit) ?? [])
    .flatMap((path) => CGROUP_MOUNTS.map((mount) => join(mount, path)));
  return [...new Set((await Promise.all(folders.map(processesBelow))).flat())];
}

/** Returns those of these processes that still run, by name and number. */
export async function named(pids: readonly number[]): Promise<string[]> {
  const programs = await Promise.all(pids.map((pid) => programOf(String(pid))));
  return programs.flatMap((program, at) => program === undefined ? [] : [`${program} (process ${pids[at]})`]);
}

/** Older versions of systemd forget the cgroup of a stopped service, whatever is left in it. */
function cgroupOf({ Id, ControlGroup }: Unit): string | undefined {
  if (ControlGroup !== "") return ControlGroup;
  const [template, instance] = Id.split("@");
  if (!Id.endsWith(".service")) return undefined;
  const slice = instance === undefined ? "" : `system-${template!.replaceAll("-", "\\x2d")}.slice`;
  return join("/system.slice", slice, Id);
}

async function processesBelow(folder: string): Promise<number[]> {
  // A cgroup that is being removed answers with ENODEV, and one of threads with EOPNOTSUPP.
  const text = await readIfThere(join(folder, "cgroup.procs")).catch((error) => {
    if (/os error (?:19|95)\b/.test(String(error))) return undefined;
    throw error;
  });
  if (text === undefined) return [];
  const below = await Promise.all((await entryNames(folder)).map((name) => processesBelow(join(folder, name))));
  // 0 stands for a process of another namespace.
  return [...text.split("\n").map(Number).filter((pid) => pid > 0), ...below.flat()];
}

/** Returns true while a unit is in the run in which it was shown, with the same main process. */
export async function isUnchanged(unit: Unit): Promise<boolean> {
  const { Id, InvocationID, MainPID } = unit;
  // They have no run of their own on record, and change only on request.
  if (/\.(?:target|timer|path|socket)$/.test(Id)) return true;
  // Systemd keeps this link from the first process of a run to its end.
  const run = await Deno.readLink(`/run/systemd/units/invocation:${Id}`).catch(() => undefined);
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

/** Returns the name of a process, or undefined if it has ended. */
async function programOf(pid: string): Promise<string | undefined> {
  const stat = await Deno.readTextFile(`/proc/${pid}/stat`).catch(() => "");
  const [, name, state] = /^\d+ \((.*)\) (\S) /s.exec(stat) ?? [];
  return state === "Z" || state === "X" ? undefined : name;
}
