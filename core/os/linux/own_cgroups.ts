/** Finds the cgroups of this process, and moves another process out of them, without starting a program. */
import { dirname, join } from "node:path";
import { SWITCH_NAME } from "../switch_lines.ts";
import { cgroupIn, type CgroupMount, cgroupMounts, HIERARCHIES, type Hierarchy } from "./process_cgroups.ts";

/** A cgroup in one of the hierarchies that service managers use. */
interface CgroupLocation {
  hierarchy: Hierarchy;
  /** The mount point of the hierarchy. */
  mount: string;
  /** The cgroup as a path below the mount. */
  path: string;
  /** The cgroup as `/proc/PID/cgroup` names it. */
  name: string;
}

/** Moves `pid` to the root cgroup, or else to a sibling of this process's. Returns why that failed, or nothing. */
export async function moveOut(pid: number, proc = "/proc"): Promise<string[]> {
  const failures: string[] = [];
  const left = await Promise.all(
    (await ownLocations(proc)).map(async (location) => {
      const hasLeft = async () => !await isWithin(proc, pid, location);
      for (const target of [location.mount, join(location.mount, dirname(location.path), SWITCH_NAME)]) {
        if (target !== location.mount) await Deno.mkdir(target).catch(() => {});
        const failure = await write(join(target, "cgroup.procs"), String(pid));
        if (failure === undefined && await hasLeft()) return true;
        failures.push(
          `moving the helper to the cgroup ${target} ${failure === undefined ? "had no effect" : `failed: ${failure}`}`,
        );
      }
      return false;
    }),
  );
  return left.includes(false) ? failures : [];
}

export async function ownCgroups(proc: string): Promise<{ rows: string; mounts: CgroupMount[] }> {
  const read = (name: string): Promise<string> => Deno.readTextFile(join(proc, "self", name)).catch(() => "");
  const [rows, mountinfo] = await Promise.all([read("cgroup"), read("mountinfo")]);
  return { rows, mounts: cgroupMounts(mountinfo) };
}

/** Returns the cgroups of this process, except those that are the root of the visible hierarchy. */
export async function ownLocations(proc: string): Promise<CgroupLocation[]> {
  const { rows, mounts } = await ownCgroups(proc);
  return HIERARCHIES.flatMap((hierarchy) => {
    const name = cgroupIn(rows, hierarchy);
    if (name === undefined) return [];
    const found = mounts.find((one) =>
      one.hierarchy === hierarchy && (one.root === "/" || isAtOrBelow(name, one.root))
    );
    if (found === undefined) return [];
    const path = found.root === "/" ? name : name.slice(found.root.length);
    // A container sees only its own root cgroup; killing that stops the whole container anyway.
    return path === "" || path === "/" || path.startsWith("/..") ? [] : [{ hierarchy, mount: found.mount, path, name }];
  });
}

/** Returns true when `pid` is in this cgroup, or below it. */
export async function isWithin(proc: string, pid: number, { hierarchy, name }: CgroupLocation): Promise<boolean> {
  const path = cgroupIn(await Deno.readTextFile(join(proc, String(pid), "cgroup")).catch(() => ""), hierarchy);
  return path !== undefined && isAtOrBelow(path, name);
}

function isAtOrBelow(path: string, cgroup: string): boolean {
  return path === cgroup || path.startsWith(`${cgroup}/`);
}

/** Writes a file. Returns the reason when that failed. */
async function write(path: string, text: string): Promise<string | undefined> {
  try {
    await Deno.writeTextFile(path, text, { create: false });
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message.replace(/: writefile.*$/, "") : String(error);
  }
}
