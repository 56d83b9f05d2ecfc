/**
 * Reads the state of a service's processes and connections at one moment. `activity.ts` compares such samples.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import type { GroupConfig, MonitorConfig } from "../../config/config.ts";
import { inCgroup } from "../../os/linux/cgroups.ts";
import { diskWaits, isSaturated, type ProcessIo, threadStates } from "../../os/linux/process_io.ts";
import { pidOf, resourceMark } from "../../os/marked_processes.ts";
import type { Os } from "../../os/os.ts";
import { PROCESS_CONTROL } from "../../os/process_control.ts";
import { countsIo } from "../../os/windows/process_io.ts";
import { isCompeting } from "../../os/windows/processor_load.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import { type Deliveries, hasNoClients, readDeliveries } from "./client_traffic.ts";

/** The time limit for reading the connections. The rest of a sample is valid without them. */
const CLIENTS_TIMEOUT_MS = 1_000;

/** The optional parts of a sample. */
export interface SampleScope {
  clients?: boolean;
  storage?: boolean;
}

/** The processes of a service at one moment. */
export interface Sample {
  io: ReadonlyMap<number, ProcessIo>;
  /** True if one of them waits for a disk, in a group with a mirror. */
  isBlocked: boolean;
  /** True if one of them competes for the processors of a saturated machine. One that spins alone does not. */
  isStarved?: boolean;
  /** True if the service consists of programs, and none of them runs. */
  isAbsent: boolean;
  /** The signs that a hung service could show too. They count only briefly, unless the service also answers late. */
  ambiguous?: readonly ("busy" | "starved")[];
  /** True if the system counts no I/O. */
  isUnmeasured?: boolean;
  deliveries?: Deliveries | undefined;
  /** The IDs of their threads' current waits for a disk. */
  waitIds?: readonly string[];
}

/** The parts of the agent that sampling uses. */
export interface SampleParts {
  os: Pick<Os, "marked" | "serviceMembers" | "knownServicePids" | "sharedHostOf">;
  server: string;
  groups: readonly GroupConfig[];
  markOf(group: string): string;
  /** The local port that the monitor checks. */
  port: number | undefined;
  /** The hosts of the other servers. */
  peers: readonly string[];
}

/** The processes of a monitor's service. */
interface ServiceProcesses {
  group: GroupConfig | undefined;
  pids: number[];
  isAbsent: boolean;
  /** True if some of them also work for other services. */
  isShared: boolean;
}

/** For each process that a sample has examined, whether one of its threads runs or waits for a processor. */
type Runnable = Map<number, boolean>;

type Watched = Pick<MonitorConfig, "checks" | "recovery">;

/**
 * Finds the processes of the resource that a monitor checks, or else those of its recovery target. `runnable` is given
 * on a saturated machine.
 */
async function findProcesses(
  { checks, recovery }: Watched,
  { os, server, groups, markOf }: SampleParts,
  signal: AbortSignal,
  runnable?: Runnable,
): Promise<ServiceProcesses> {
  const target = checks ?? recovery.target;
  const group = groups.find(({ name, servers }) =>
    "group" in target && name === target.group && servers.includes(server)
  );
  const resources = group?.resources.filter(({ name }) => !("resource" in target) || name === target.resource) ?? [];
  const pids: number[] = [];
  let [hasPrograms, hasUnit, isShared] = [false, false, false];
  for (const resource of resources) {
    const { programs, occupies } = traitsOf(resource, server);
    if (occupies?.kind === "service") {
      hasUnit = true;
      // On a mirror, a wait for the disk would hide that the unit is starved.
      const starved = runnable && !group?.mirrored
        ? await pidsIfStarved(occupies.name, os, runnable, signal)
        : undefined;
      const own = starved ?? (await os.serviceMembers?.(occupies.name, signal) ?? []).map(pidOf);
      const host = own.length > 0 ? [] : await os.sharedHostOf?.(occupies.name, signal) ?? [];
      isShared ||= host.length > 0;
      pids.push(...own, ...host);
    } else if (programs) {
      hasPrograms = true;
      const mark = resourceMark(markOf(resource.group), resource.name);
      const inside = inCgroup(mark);
      pids.push(...inside.length > 0 ? inside : (await os.marked(mark, signal)).map(pidOf));
    }
  }
  return { group, pids, isShared, isAbsent: hasPrograms && !hasUnit && pids.length === 0 };
}

/**
 * Returns the known processes of a unit that competes for the processors of a saturated machine, where starting
 * `systemctl` can stall the agent for seconds. Any other unit needs the query: its timeout may be the only sign of an
 * overload, as for a container, whose processes are not the unit's.
 */
async function pidsIfStarved(
  unit: string,
  os: SampleParts["os"],
  runnable: Runnable,
  signal: AbortSignal,
): Promise<number[] | undefined> {
  const pids = await os.knownServicePids?.(unit) ?? [];
  // The newest processes serve the pending requests.
  for (const pid of pids.toReversed()) {
    signal.throwIfAborted();
    runnable.set(pid, (await threadStates(pid, signal)).includes("R"));
    if (runnable.get(pid)) return pids;
  }
  return undefined;
}

/** Returns whether a monitor's service certainly has no client. Never rejects. */
export function isDeserted(monitor: Watched, parts: SampleParts, signal: AbortSignal): Promise<boolean> {
  const find = async (within: AbortSignal): Promise<boolean> =>
    Deno.build.os === "linux" && parts.port !== undefined &&
    await hasNoClients(parts.port, (await findProcesses(monitor, parts, within)).pids, within);
  return bounded(signal, CLIENTS_TIMEOUT_MS, find, 0).catch(() => false);
}

/** Samples the processes of a monitor's service. */
export async function sampleService(
  monitor: Watched,
  parts: SampleParts,
  signal: AbortSignal,
  { clients, storage }: SampleScope = {},
): Promise<Sample> {
  const saturated = Deno.build.os === "linux" && await isSaturated(), runnable: Runnable = new Map();
  const found = await findProcesses(monitor, parts, signal, saturated ? runnable : undefined);
  const { port, peers } = parts, { group, pids, isAbsent } = found;
  if (Deno.build.os === "windows") return await sampleOnWindows(found, signal);
  const deliveries = clients && group && Deno.build.os === "linux"
    ? bounded(signal, CLIENTS_TIMEOUT_MS, () => readDeliveries({ port, pids, peers, agentUid: Deno.uid() }), 0)
      .catch(() => undefined)
    : undefined;
  const io = new Map<number, ProcessIo>(), waitIds: string[] = [];
  let [isBlocked, isStarved] = [false, runnable.values().some(Boolean)];
  // One at a time, so that reads that hang can't use up the threads of the runtime.
  for (const pid of pids) {
    signal.throwIfAborted();
    const counters = await PROCESS_CONTROL.ioOf(pid);
    if (counters) io.set(pid, counters);
    const mayAddSign = group?.mirrored ? !isBlocked : saturated && !isStarved && !runnable.has(pid);
    if (!storage && !mayAddSign) continue;
    const states = await threadStates(pid, signal);
    isBlocked ||= group?.mirrored === true && states.includes("D");
    isStarved ||= saturated && states.includes("R");
    if (storage && states.includes("D")) waitIds.push(...await diskWaits(pid, signal));
  }
  return { io, isBlocked, isStarved, isAbsent, waitIds, deliveries: await deliveries };
}

/**
 * Windows shows neither the connections' deliveries nor what a thread waits for. Nor does it count the threads that want
 * to run, so an endless loop on each processor looks like an overload.
 */
async function sampleOnWindows({ pids, isAbsent, isShared }: ServiceProcesses, signal: AbortSignal): Promise<Sample> {
  const io = new Map<number, ProcessIo>();
  for (const pid of pids) {
    const counters = await PROCESS_CONTROL.ioOf(pid);
    if (counters) io.set(pid, counters);
  }
  const isStarved = await isCompeting([...new Set(pids)], signal);
  const ambiguous = isShared ? ["starved", "busy"] as const : ["starved"] as const;
  return { io, isBlocked: false, isStarved, isAbsent, ambiguous, isUnmeasured: !countsIo() };
}
