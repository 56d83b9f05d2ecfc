/**
 * Finds a service that runs outside its unit, as after `pg_ctl start`, and moves it into a cgroup of the unit's
 * resource. From then on it is paused, killed and stopped with that resource, no matter which user started it.
 *
 * Baton will then kill a process that it did not start, so the evidence must identify the service itself; a passing
 * health check is not enough. One of these must hold:
 *
 * - The unit's PID file names the process, and was written after the process began, by its user or by root. The
 *   process is in no other service, which may simply use the same default path.
 * - The process runs the unit's program, and listens on a TCP address that this agent saw the unit listen on.
 *
 * @module
 */
import { constants } from "node:os";
import { join } from "node:path";
import { remainingMs } from "../../base/deadline.ts";
import { awaitExit } from "../end_processes.ts";
import { entryNames } from "../machine_files.ts";
import { GROUPS_CGROUP } from "./cgroups.ts";
import { ignoreGone, processesOf } from "./freezer.ts";
import { firstOpenFiles, listeningSockets } from "./listeners.ts";
import { cgroupIn } from "./process_cgroups.ts";
import { isDown } from "./unit_family.ts";
import { send } from "./unit_fence.ts";
import { externalCgroupOf, extraCgroupsOf, parentOf, processesWith, type Target } from "./unit_reach.ts";

/** The longest interval between two attempts to find the listeners of a unit that has none yet. */
const MAX_RETRY_MS = 300_000;
/** The error of a start time that is computed from the uptime. */
const CLOCK_ERROR_MS = 2_000;
/** The unit of the times in proc_pid_stat(5). */
const TICK_MS = 10;
/** The share of a stop's time after which a process is killed at the latest, and that time if there is no deadline. */
const STOP = { share: 0.95, defaultMs: 20_000 };
/** The units of systemd.time(7) that are shorter than a day. */
const SPAN_MS: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1_000, min: 60_000, h: 3_600_000 };

/** The main process of a unit, as it was last seen. */
interface Listening {
  program: string;
  addresses: readonly string[];
}

/** The external processes of all units of one agent. */
export class ExternalProcesses {
  readonly #known = new Map<string, Listening>();
  /** For each unit, its current invocation id and when to look up its listeners. */
  readonly #runs = new Map<string, { run: string; sinceMs: number; dueMs: number }>();

  constructor(private readonly isManaged: (unit: string) => boolean) {}

  /** Records where running units listen. It is cheap to call often. */
  async recordListeners(units: readonly Target[], signal: AbortSignal): Promise<void> {
    const nowMs = performance.now();
    for (const unit of units.filter((one) => !isDown(one) && Number(one.MainPID) > 0)) {
      const { Id, InvocationID: run, MainPID } = unit;
      if (this.#runs.get(Id)?.run !== run) this.#runs.set(Id, { run, sinceMs: nowMs, dueMs: nowMs });
      const state = this.#runs.get(Id)!;
      if (nowMs < state.dueMs) continue;
      const [program, addresses] = [await programOf(MainPID), await addressesOf(MainPID, await listeners(signal))];
      if (program === undefined || addresses.length === 0) {
        state.dueMs = nowMs + Math.min(MAX_RETRY_MS, (nowMs - state.sinceMs) / 2);
      } else {
        state.dueMs = Infinity;
        this.#known.set(Id, { program, addresses });
      }
    }
  }

  /** Returns whether a listener of the unit has been recorded. */
  hasListened(unit: string): boolean {
    return this.#known.has(unit);
  }

  /** For each unit that has no processes of its own, moves its external processes into the resource's cgroup. */
  async adopt(units: readonly Target[], signal: AbortSignal): Promise<void> {
    const extras = extraCgroupsOf(units);
    for (const unit of units.filter((one) => processesWith(one, extras).length === 0)) {
      const external: number[] = [];
      for (const pid of [...await namedInPidFile(unit), ...await this.#findByListener(unit, signal)]) {
        // Systemd may have started the unit meanwhile.
        if (pid > 1 && pid !== Deno.pid && !await this.#hasResource(pid, units)) external.push(pid);
      }
      if (external.length > 0) await moveWithDescendants(external, externalCgroupOf(unit), signal);
    }
  }

  /** Returns whether a process belongs to these units or to another resource. */
  async #hasResource(pid: number, units: readonly Target[]): Promise<boolean> {
    const names = await cgroupNamesOf(pid);
    const extras = extraCgroupsOf(units);
    return names.some((name) => name === GROUPS_CGROUP || (name.endsWith(".service") && this.isManaged(name))) ||
      units.some((unit) => processesWith(unit, extras).includes(pid));
  }

  async #findByListener({ Id }: Target, signal: AbortSignal): Promise<number[]> {
    const known = this.#known.get(Id);
    if (known === undefined) return [];
    const taken = new Map([...await listeners(signal)].filter(([, address]) => known.addresses.includes(address)));
    const found: number[] = [];
    for (const pid of taken.size === 0 ? [] : await allProcesses()) {
      signal.throwIfAborted();
      if (await programOf(pid) === known.program && (await addressesOf(pid, taken)).length > 0) found.push(Number(pid));
    }
    return found;
  }
}

/** Ends the adopted processes of a unit as its `KillSignal=`, `KillMode=` and `TimeoutStopSec=` say. */
export async function stopAdopted(unit: Target, signal: AbortSignal): Promise<void> {
  const list = () => processesOf(externalCgroupOf(unit));
  const all = list();
  if (all.length === 0) return;
  const asked = unit.KillMode === "control-group" ? all : all.filter((pid) => !all.includes(parentOf(pid)));
  const [name = "SIGTERM"] = Object.entries(constants.signals).find(([, number]) => number === +unit.KillSignal) ?? [];
  send(asked, name as Deno.Signal);
  const ownMs = unit.TimeoutStopUSec.split(" ")
    .reduce((sum, word) => sum + parseFloat(word) * (SPAN_MS[word.replace(/^[\d.]+/, "")] ?? Infinity), 0);
  const timeoutMs = Math.min(ownMs || Infinity, STOP.share * (remainingMs(signal) ?? STOP.defaultMs));
  const late = await awaitExit(() => Promise.resolve(list().filter((pid) => asked.includes(pid))), timeoutMs, signal);
  send(list(), late.length > 0 || unit.KillMode === "mixed" ? "SIGKILL" : "SIGTERM");
}

/** Returns the names on the path of a process's cgroup. */
async function cgroupNamesOf(pid: number): Promise<string[]> {
  return (cgroupIn(await Deno.readTextFile(`/proc/${pid}/cgroup`).catch(() => ""), "unified") ?? "").split("/");
}

/** Returns the address of each listening TCP socket, by its link target in `/proc/PID/fd`. */
async function listeners(signal: AbortSignal): Promise<Map<string, string>> {
  const sockets = await Array.fromAsync(listeningSockets(["tcp", "tcp6"], signal));
  return new Map(sockets.map(({ file, ip, port }) => [file, `${ip} ${port}`]));
}

async function addressesOf(pid: string, sockets: ReadonlyMap<string, string>): Promise<string[]> {
  return (await firstOpenFiles(pid)).flatMap((file) => sockets.get(file) ?? []);
}

/** Returns the executable of a process, even if an upgrade has replaced the file. */
async function programOf(pid: string): Promise<string | undefined> {
  return (await Deno.readLink(`/proc/${pid}/exe`).catch(() => undefined))?.replace(/ \(deleted\)$/, "");
}

/** Only a file in /run is read: any other may lie on storage that hangs, or that another server writes. */
async function namedInPidFile({ PIDFile: path }: Target): Promise<number[]> {
  const file = /^(?:\/var)?\/run\//.test(path) ? await Deno.lstat(path).catch(() => undefined) : undefined;
  const pid = file?.isFile ? /^\s*(\d+)/.exec(await Deno.readTextFile(path).catch(() => ""))?.[1] : undefined;
  const stat = pid === undefined ? undefined : await statOf(pid);
  if (!file || !stat) return [];
  // A user's manager is a service too, but holds that user's terminals.
  if ((await cgroupNamesOf(Number(pid))).some((name) => /^(?!user@).*\.service$/.test(name))) return [];
  const user = /^Uid:\t(\d+)/m.exec(await Deno.readTextFile(`/proc/${pid}/status`).catch(() => ""))?.[1];
  const uptimeMs = 1_000 * parseFloat(await Deno.readTextFile("/proc/uptime"));
  const startedMs = Date.now() - uptimeMs + stat.startedMs;
  const isFresh = startedMs <= (file.mtime?.getTime() ?? 0) + CLOCK_ERROR_MS;
  return isFresh && (file.uid === 0 || file.uid === Number(user)) ? [Number(pid)] : [];
}

/** Parents go first, so that their later children start in the cgroup. */
async function moveWithDescendants(roots: readonly number[], cgroup: string, signal: AbortSignal): Promise<void> {
  await Deno.mkdir(cgroup, { recursive: true });
  const moved = new Set<number>();
  for (let next = roots; next.length > 0;) {
    for (const pid of next) {
      await Deno.writeTextFile(join(cgroup, "cgroup.procs"), String(pid), { create: false }).catch(ignoreGone);
      moved.add(pid);
    }
    const children: number[] = [];
    for (const pid of await allProcesses()) {
      signal.throwIfAborted();
      if (!moved.has(Number(pid)) && next.includes((await statOf(pid))?.parent ?? 0)) children.push(Number(pid));
    }
    next = children.filter((pid) => pid !== Deno.pid);
  }
}

async function allProcesses(): Promise<string[]> {
  return (await entryNames("/proc")).filter((name) => /^\d+$/.test(name));
}

/** `startedMs` counts from the boot. */
async function statOf(pid: string): Promise<{ parent: number; startedMs: number } | undefined> {
  const stat = await Deno.readTextFile(`/proc/${pid}/stat`).catch(() => "");
  // Fields 3, 4 and 22, after a name that may contain anything.
  const { 0: state, 1: parent, 19: started } = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return started === undefined || state === "Z" ? undefined : { parent: Number(parent), startedMs: TICK_MS * +started };
}
