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
import { join } from "node:path";
import { delay } from "../../base/deadline.ts";
import { exec } from "../exec.ts";
import { SWITCH_NAME } from "../switch_lines.ts";
import { isWithin, moveOut, ownCgroups, ownLocations } from "./own_cgroups.ts";
import { systemdCgroup } from "./process_cgroups.ts";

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

/**
 * Takes `pid` out of the cgroup of this process, and protects it from being killed when memory runs out. Returns
 * undefined when the process is out or has ended, or when it is in no cgroup that a service manager could kill;
 * otherwise the reason why it failed. Never throws.
 */
export async function leaveCgroup(pid: number, parts: CgroupParts = {}): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return undefined;
  const { proc = "/proc", systemd = "/run/systemd/system" } = parts;
  // Only root may set this. For other accounts the kernel decides by size, and a shell is small.
  await Deno.writeTextFile(join(proc, String(pid), "oom_score_adj"), "-1000", { create: false }).catch(() => {});
  const failures = await moveOut(pid, proc);
  if (failures.length === 0 || await hasEnded(proc, pid)) return undefined;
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

/**
 * Returns true if `pid` has exited. For a zombie, the kernel still shows its last cgroup, and accepts moves without
 * performing them.
 */
async function hasEnded(proc: string, pid: number): Promise<boolean> {
  const stat = await Deno.readTextFile(join(proc, String(pid), "stat")).catch(() => "");
  return stat === "" || /^[ZX]/.test(stat.slice(stat.lastIndexOf(")") + 2));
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
