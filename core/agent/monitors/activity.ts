/**
 * Samples what a service's processes are doing while its check fails. The engine uses this to distinguish a broken
 * service from one that is in crash recovery, overloaded, or waiting for a mirror disk. A check that passes costs
 * nothing here.
 *
 * @module
 */
import { later } from "../../base/callbacks.ts";
import { bounded, isTimeout } from "../../base/deadline.ts";
import type { EngineVerdict } from "../../cluster/events.ts";
import type { GroupConfig, MonitorConfig } from "../../config/config.ts";
import { inCgroup } from "../../os/linux/cgroups.ts";
import { ioOf, isSaturated, type ProcessIo, threadStates } from "../../os/linux/process_io.ts";
import { pidOf, resourceMark } from "../../os/marked_processes.ts";
import type { Os } from "../../os/os.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";

/**
 * The rates that count as progress, in bytes per second. A log that syncs ten lines a second writes 40 KiB. Reads have
 * a higher limit, because they include pipes and every program that a script starts.
 */
const BUSY_RATES: ProcessIo = { diskBytes: 128 * 1024, readBytes: 4 * 1024 * 1024 };
/** The shortest time over which a rate is measured. It must fit between two checks that are a second apart. */
const WINDOW_MS = 750;
/** The time limit of a sample, in milliseconds. */
const SAMPLE_TIMEOUT_MS = 2_000;

/** The processes of a service at one moment. */
export interface Sample {
  io: ReadonlyMap<number, ProcessIo>;
  /** True if one of them waits for a disk, in a group with a mirror. */
  isBlocked: boolean;
  /** True if one of them competes for the processors of a saturated machine. One that spins alone does not. */
  isStarved?: boolean;
  /** True if the service consists of programs, and none of them runs. */
  isAbsent: boolean;
}

/** The activity of one service, from a start of its monitor on. */
export class ActivityWatch {
  #io: Sample["io"] = new Map();
  #sampledMs: number;

  constructor(
    private readonly sample: (signal: AbortSignal) => Promise<Sample>,
    private readonly nowMs: () => number = () => performance.now(),
  ) {
    this.#sampledMs = nowMs();
  }

  /**
   * Call when a check begins. If the check is about to time out, sampling begins early, so that it does not delay the
   * result.
   */
  duringCheck(
    timeoutMs: number,
    signal: AbortSignal,
  ): { checkEnded(): void; activity(): Promise<EngineVerdict["activity"]> } {
    let measuring: Promise<EngineVerdict["activity"]> | undefined;
    const activity = (): Promise<EngineVerdict["activity"]> => measuring ??= this.measure(signal);
    const timer = later(
      "the activity check of a service",
      Math.max(timeoutMs / 2, timeoutMs - SAMPLE_TIMEOUT_MS),
      activity,
    );
    return { checkEnded: () => clearTimeout(timer), activity };
  }

  /** Returns the activity since the previous sample; undefined if there is nothing to report. Never rejects. */
  async measure(signal: AbortSignal): Promise<EngineVerdict["activity"]> {
    const elapsedMs = this.nowMs() - this.#sampledMs;
    if (elapsedMs < WINDOW_MS) return undefined;
    this.#sampledMs += elapsedMs;
    try {
      const { io, isBlocked, isStarved, isAbsent } = await bounded(signal, SAMPLE_TIMEOUT_MS, this.sample, 0);
      const before = this.#io;
      this.#io = io;
      const exceeds = (key: keyof ProcessIo): boolean =>
        [...io].reduce((sum, [pid, now]) => sum + Math.max(0, now[key] - (before.get(pid)?.[key] ?? 0)), 0) >=
          BUSY_RATES[key] * elapsedMs / 1_000;
      if (isAbsent) return "absent";
      if (isBlocked) return "blocked";
      if (exceeds("diskBytes") || exceeds("readBytes")) return "busy";
      return isStarved ? "starved" : undefined;
    } catch (error) {
      // On a machine that is this slow, the usual start time means nothing.
      return isTimeout(error) ? "starved" : undefined;
    }
  }
}

/** The parts of the agent that sampling uses. */
export interface SampleParts {
  os: Pick<Os, "marked" | "serviceMembers">;
  server: string;
  groups: readonly GroupConfig[];
  markOf(group: string): string;
}

/** Samples the processes of the resource that a monitor checks, or else those of its recovery target. */
export async function sampleService(
  { checks, recovery }: Pick<MonitorConfig, "checks" | "recovery">,
  { os, server, groups, markOf }: SampleParts,
  signal: AbortSignal,
): Promise<Sample> {
  const target = checks ?? recovery.target;
  const group = groups.find(({ name, servers }) =>
    "group" in target && name === target.group && servers.includes(server)
  );
  const resources = group?.resources.filter(({ name }) => !("resource" in target) || name === target.resource) ?? [];
  const pids: number[] = [];
  let [hasPrograms, hasUnit] = [false, false];
  for (const resource of Deno.build.os === "linux" ? resources : []) {
    const { programs, occupies } = traitsOf(resource, server);
    if (occupies?.kind === "service") {
      hasUnit = true;
      pids.push(...(await os.serviceMembers?.(occupies.name, signal) ?? []).map(pidOf));
    } else if (programs) {
      hasPrograms = true;
      const mark = resourceMark(markOf(resource.group), resource.name);
      const inside = inCgroup(mark);
      pids.push(...inside.length > 0 ? inside : (await os.marked(mark, signal)).map(pidOf));
    }
  }
  const io = new Map<number, ProcessIo>();
  const saturated = pids.length > 0 && await isSaturated();
  let [isBlocked, isStarved] = [false, false];
  // One at a time, so that reads that hang can't use up the threads of the runtime.
  for (const pid of pids) {
    signal.throwIfAborted();
    const counters = await ioOf(pid);
    if (counters) io.set(pid, counters);
    if (isBlocked || !(group?.mirrored || (saturated && !isStarved))) continue;
    const states = await threadStates(pid, signal);
    isBlocked = group?.mirrored === true && states.includes("D");
    isStarved ||= saturated && states.includes("R");
  }
  return { io, isBlocked, isStarved, isAbsent: hasPrograms && !hasUnit && pids.length === 0 };
}
