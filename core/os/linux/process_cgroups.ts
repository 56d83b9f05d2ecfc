/**
 * Parses `/proc/PID/cgroup`. The file has a line for every hierarchy on the kernel, including those that only a
 * container or its host has mounted. A reader must therefore select the hierarchy, and never take the first line.
 *
 * @module
 */

/** The hierarchies in which systemd keeps its units: cgroup v2, or the named hierarchy of cgroup v1. */
export const HIERARCHIES = ["unified", "name=systemd"] as const;
export type Hierarchy = typeof HIERARCHIES[number];

/** A mount of a hierarchy. */
export interface CgroupMount {
  hierarchy: Hierarchy;
  /** The cgroup that is mounted. */
  root: string;
  /** The mount point. */
  mount: string;
}

/** Returns the cgroup of a process in one hierarchy, from the text of its `/proc/PID/cgroup`. */
export function cgroupIn(rows: string, hierarchy: Hierarchy): string | undefined {
  return (hierarchy === "unified" ? /^0::(\/.*)$/m : /^\d+:name=systemd:(\/.*)$/m).exec(rows)?.[1];
}

/** Returns the mounts of the hierarchies, from the text of `/proc/PID/mountinfo`. */
export function cgroupMounts(mountinfo: string): CgroupMount[] {
  return mountinfo.split("\n").flatMap((line): CgroupMount[] => {
    // For example: 36 25 0:30 / /sys/fs/cgroup rw,nosuid - cgroup2 cgroup2 rw
    const [before = "", after = ""] = line.split(" - ");
    const [, , , root = "", mount = ""] = before.split(" ");
    const [type, , options = ""] = after.split(" ");
    if (type === "cgroup2") return [{ hierarchy: "unified", root, mount }];
    const isNamed = type === "cgroup" && options.split(",").includes("name=systemd");
    return isNamed ? [{ hierarchy: "name=systemd", root, mount }] : [];
  });
}

/**
 * Returns the cgroup of a process in the hierarchy that its systemd uses. Like systemd, this decides by the mounts. The
 * paths are no guide: in a container, the other hierarchy may name a service of the host.
 */
export function systemdCgroup(rows: string, mounts: readonly CgroupMount[]): string | undefined {
  const usesV1 = mounts.some(({ hierarchy }) => hierarchy === "name=systemd") &&
    !mounts.some(({ hierarchy, mount }) => hierarchy === "unified" && mount === "/sys/fs/cgroup");
  return (usesV1 ? undefined : cgroupIn(rows, "unified")) ?? cgroupIn(rows, "name=systemd");
}
