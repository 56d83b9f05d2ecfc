/**
 * Moves a helper that must survive the agent, such as a dead man's switch, out of the cgroup of the agent's service.
 * `systemctl kill`, `KillMode=control-group` and a lack of memory (`memory.oom.group`, systemd-oomd) kill everything in
 * a cgroup at once, regardless of the process tree, and no unit setting prevents the first.
 *
 * Three targets are tried in this order: the root cgroup, a sibling of the agent's cgroup, and a new scope that systemd
 * creates.
 *
 * @module
 */
import type { ExecResult } from "../exec_result.ts";
import { dirname, join } from "node:path";
import { delay } from "../../base/deadline.ts";
import { exec } from "../exec.ts";
import { SWITCH_NAME } from "../switch_lines.ts";
import {
  cgroupIn,
  type CgroupMount,
  cgroupMounts,
  HIERARCHIES,
  type Hierarchy,
  systemdCgroup,
} from "./process_cgroups.ts";

/** The timeout for systemd. */
const SYSTEMD_TIMEOUT_MS = 2_000;
/** The interval between checks whether the process has moved. */
const POLL_INTERVAL_MS = 20;
/**
 * The time that systemd gives a dead man's switch to exit at a shutdown of the machine: the same as the agent's stop
 * timeout. In microseconds, systemd's unit.
 */
const SCOPE_STOP_US = 600_000_000;

/** The paths and functions that tests can replace. */
export interface CgroupParts {
  /** The mount point of procfs. */
  proc?: string;
  /** A directory that exists when systemd manages the machine. */
  systemd?: string;
  /** The account of this process. */
  uid?: number;
  /** Runs a program. */
  run?(command: readonly [string, ...string[]]): Promise<Pick<ExecResult, "status" | "stderr">>;
}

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

/**
 * Takes `pid` out of the cgroup of this process, and protects it from being killed when memory runs out. Returns
 * undefined when the process is out or has ended, or when it is in no cgroup that a service manager could kill;
 * otherwise the reason why it failed. Never throws.
 */
export async function leaveCgroup(pid: number, parts: CgroupParts = {}): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return undefined;
  const { proc = "/proc", systemd = "/run/systemd/system" } = parts;
  // Only root may set this. For other accounts the kernel decides by size, and a shell is small.
  await write(join(proc, String(pid), "oom_score_adj"), "-1000");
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
  if (!left.includes(false) || await hasEnded(proc, pid)) return undefined;
  if ((parts.uid ?? Deno.uid()) !== 0) {
    failures.push("asking systemd to move the helper requires root");
  } else if (await Deno.stat(systemd).then(() => true, () => false)) {
    const failure = await moveToScope(pid, await unitOf(proc), parts);
    if (failure === undefined && await waitUntilMoved(pid, proc)) return undefined;
    failures.push(
      `asking systemd to move the helper ${failure === undefined ? "had no effect" : `failed: ${failure}`}`,
    );
  }
  // The helper may have exited meanwhile, if its group was stopped right after its start.
  return await hasEnded(proc, pid) ? undefined : failures.join("; ");
}

/** Waits until the process has left the agent's cgroups; systemd responds before it has moved the process. */
async function waitUntilMoved(pid: number, proc: string): Promise<boolean> {
  for (const untilMs = performance.now() + SYSTEMD_TIMEOUT_MS; performance.now() < untilMs;) {
    const still = await Promise.all((await ownLocations(proc)).map((location) => isWithin(proc, pid, location)));
    if (!still.includes(true)) return true;
    await delay(POLL_INTERVAL_MS, new AbortController().signal);
  }
  return false;
}

/** Returns the systemd service of this process, or undefined when it has none. */
export async function unitOf(proc = "/proc"): Promise<string | undefined> {
  const { rows, mounts } = await ownCgroups(proc);
  return systemdCgroup(rows, mounts)?.split("/").findLast((part) => part.endsWith(".service"));
}

async function ownCgroups(proc: string): Promise<{ rows: string; mounts: CgroupMount[] }> {
  const read = (name: string): Promise<string> => Deno.readTextFile(join(proc, "self", name)).catch(() => "");
  const [rows, mountinfo] = await Promise.all([read("cgroup"), read("mountinfo")]);
  return { rows, mounts: cgroupMounts(mountinfo) };
}

/** Returns the cgroups of this process, except those that are the root of the visible hierarchy. */
async function ownLocations(proc: string): Promise<CgroupLocation[]> {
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
async function isWithin(proc: string, pid: number, { hierarchy, name }: CgroupLocation): Promise<boolean> {
  const path = cgroupIn(await Deno.readTextFile(join(proc, String(pid), "cgroup")).catch(() => ""), hierarchy);
  return path !== undefined && isAtOrBelow(path, name);
}

function isAtOrBelow(path: string, cgroup: string): boolean {
  return path === cgroup || path.startsWith(`${cgroup}/`);
}

/**
 * Returns true if `pid` has exited. For a zombie, the kernel still shows its last cgroup, and accepts moves without
 * performing them.
 */
async function hasEnded(proc: string, pid: number): Promise<boolean> {
  const stat = await Deno.readTextFile(join(proc, String(pid), "stat")).catch(() => "");
  return stat === "" || /^[ZX]/.test(stat.slice(stat.lastIndexOf(")") + 2));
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

/** Asks systemd to put `pid` into a scope, which it stops after the agent at a shutdown of the machine. */
async function moveToScope(pid: number, unit: string | undefined, parts: CgroupParts): Promise<string | undefined> {
  const run = parts.run ?? ((command) => exec(command, { signal: AbortSignal.timeout(SYSTEMD_TIMEOUT_MS) }));
  const manager = ["org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"];
  const properties = [
    ["PIDs", "au", "1", String(pid)],
    ["TimeoutStopUSec", "t", String(SCOPE_STOP_US)],
    ["CollectMode", "s", "inactive-or-failed"],
    ...(unit === undefined ? [] : [["Before", "as", "1", unit]]),
  ];
  try {
    const { status, stderr } = await run([
      ...[
        "busctl",
        "--system",
        "--quiet",
        "--allow-interactive-authorization=no",
        "call",
        ...manager,
        "StartTransientUnit",
        "ssa(sv)a(sa(sv))",
      ],
      // The name does not match `systemctl kill 'baton*'`.
      ...[`${SWITCH_NAME}-${pid}.scope`, "fail", String(properties.length), ...properties.flat(), "0"],
    ] as [string, ...string[]]);
    return status === 0 ? undefined : stderr.trim().split("\n").at(-1) || `busctl exited with status ${status}`;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
