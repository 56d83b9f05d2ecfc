/**
 * Prepares a group when an agent starts: removes what a predecessor may have left, or goes on with a frozen group that
 * runs; then warms up.
 *
 * @module
 */
import { join } from "node:path";
import { atMost, bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { Event, Failure } from "../../cluster/events.ts";
import type { Unprepared } from "../../cluster/reasons/happening.ts";
import { deadlineMs, inheritedDeadlineMs, overtimeMs, type StopTiming } from "../../cluster/stopping/stop_budget.ts";
import type { ClusterConfig, GroupConfig, ResourceConfig } from "../../config/config.ts";
import { lookersOf } from "../../config/lookers.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { soundVerdict, unknownVerdict, type Verdict } from "../../plugin/verdict.ts";
import type { Contexts } from "../contexts.ts";
import type { GroupOrders } from "./group_orders.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";

/** The time that a predecessor's dead man's switch gets in addition to what the timing gives it. */
const SWITCH_MARGIN_MS = 1_000;
/** The time between two looks at whether the votes give that switch a later deadline. */
const POSTPONE_MS = 50;
/** The pause before another try, if the leftovers of a group could not be removed. */
const SWEEP_AGAIN_MS = 5_000;

/** The agent's side of a group start-up. */
export interface GroupStartupParts {
  switches: SwitchPidFiles;
  timing(): StopTiming;
  /** Returns how long the votes for what this agent has sent still keep the group from others, in milliseconds. */
  leaseLeftMs(): number;
  /** Returns whether the vote record names this server as the holder that has not released the group. */
  holds(): boolean;
  /** Returns whether an operator has ended the sweeps. */
  excused?(): boolean;
  /** Resolves with whether the machine has booted since the agent before this one. */
  booted: Promise<boolean>;
  /** The stop time of a group without a long lease. */
  usualStopMs?: number;
  /** The `stopTime` of the file. */
  stopTimeMs?: number | undefined;
  resources: readonly Pick<ResourceConfig, "deactivateTimeoutMs">[];
  signal: AbortSignal;
  handle(event: Event): void;
  /** Absent: the group was not frozen here. */
  frozen?: {
    /** Looks whether the group still runs. */
    inspect(): Promise<Failure | undefined>;
    /** Returns whether the engine still waits for the result. */
    awaited(): boolean;
  };
  /** Reports what could not be prepared. */
  reportUnprepared(group: string, failed: Unprepared): void;
}

/** Prepares one group. Ends with the signal. */
export async function startUpGroup(group: string, orders: GroupOrders, parts: GroupStartupParts): Promise<void> {
  const { signal } = parts;
  const [isDown, booted] = await Promise.all([outliveSwitch(group, parts), parts.booted]);
  const adopted = parts.frozen !== undefined && await adopt(group, parts.frozen, parts);
  while (!signal.aborted && !adopted) {
    const unswept = await orders.sweep(signal, (parts.holds() || parts.frozen !== undefined) && !booted && !isDown);
    if (signal.aborted) return;
    parts.handle({ type: "swept", group, ...unswept });
    if (!unswept || parts.excused?.()) break;
    if (!await elapsed(SWEEP_AGAIN_MS, signal)) return;
  }
  await orders.prepare(signal, (failed) => parts.reportUnprepared(group, failed));
}

/**
 * Waits for the switch of a predecessor, which would stop what this agent starts. Returns whether it has taken the
 * group down. Meanwhile it moves the deadline of that switch, as far as the votes allow: no other server begins before
 * the pause and the stop time have followed the end of the lease (`core/cluster/timing.ts`).
 */
async function outliveSwitch(group: string, parts: GroupStartupParts): Promise<boolean> {
  const { switches, signal, resources } = parts;
  const startedMs = performance.now();
  // The predecessor may have had the `stopTime` that this agent has no votes for, and all of its lease left.
  const { leaseMs = 0, stopMs, stopTimeMs = 0, ...rest } = parts.timing();
  const timing = { ...rest, stopMs: stopMs - stopTimeMs + (parts.stopTimeMs ?? 0) };
  const ownMs = deadlineMs(leaseMs, timing) + overtimeMs(timing) * (2 + resources.length) + SWITCH_MARGIN_MS;
  const usualMs = resources.reduce((sum, { deactivateTimeoutMs }) => sum + deactivateTimeoutMs, 0);
  let [deadlineAtMs, failsAtMs] = [startedMs, startedMs + Math.max(ownMs, usualMs)];
  for (let pid; !signal.aborted && (pid = await switches.working(group)) !== undefined;) {
    const [nowMs, leftMs] = [performance.now(), parts.leaseLeftMs()];
    const ms = inheritedDeadlineMs(leftMs, parts.timing(), parts.usualStopMs ?? 0);
    if (leftMs > 0 && leftMs < Infinity && nowMs + ms > deadlineAtMs + POSTPONE_MS) {
      deadlineAtMs = nowMs + ms;
      await switches.postpone(group, pid, ms);
    }
    // A switch that outlives its deadline and the timeouts of its clean-up hangs.
    if (nowMs > deadlineAtMs + ownMs + 2 * usualMs) break;
    if (nowMs > failsAtMs && !parts.frozen) {
      failsAtMs = nowMs + SWEEP_AGAIN_MS;
      const message = "the previous agent left a helper process to stop the group, and that process has not finished";
      parts.handle({ type: "swept", group, failure: { code: FAULT_CODES.timeout, message } });
    }
    await switches.outlived(group, POSTPONE_MS, signal);
  }
  const isDown = await switches.outlived(group, 0, signal);
  // The word of the switch stays for the next agent, in case that this one does not come to release the group.
  if (!isDown && !signal.aborted) await switches.forget(group);
  return isDown;
}

/** Returns whether the group runs, so that the agent goes on with it, or is stopped by the engine already. */
async function adopt(
  group: string,
  { inspect, awaited }: NonNullable<GroupStartupParts["frozen"]>,
  { signal, handle }: GroupStartupParts,
): Promise<boolean> {
  const failure = await inspect().catch((thrown) => {
    if (!signal.aborted) throw thrown;
  });
  if (signal.aborted || !awaited()) return true;
  handle({ type: "adopted", group, ...(failure ? { failure } : {}) });
  return !failure;
}

// Finds out whether a frozen group still runs that an earlier agent has left (`core/cluster/freeze/pins.ts`).
//
// Nothing is assumed: each resource is looked at, by its type or by the monitors that have it as their target. If a
// look can't find anything out, it is repeated for as long as the group is to be frozen, because the group runs on
// without an agent, and a silent cloud is no reason to stop it. Once somebody has thawed the group, nobody may wait for
// ever: then the resource counts as missing, and the group is removed and started again.

/** Looks that found nothing out before an operator hears of it, and before a thawed group counts as missing. */
const UNKNOWNS = 10;
/** Looks in a row that must find a resource missing before it counts as missing. */
const LOOKS = 3;
/** The pause between two looks at one resource, in milliseconds. */
const AGAIN_MS = 500;

/** The agent's side of an inspection. */
interface InspectionParts {
  config: Pick<ClusterConfig, "monitors">;
  contexts: Contexts;
  signal: AbortSignal;
  /** Returns whether the group is not to be frozen any more. */
  thawed(): boolean;
  /** Reports that nobody can see whether a resource runs. */
  reportUnseen(resource: string, failure: Failure): void;
}

/**
 * Resolves with undefined if every resource of the group is active here, and otherwise with what is missing. Rejects
 * only when the signal aborts.
 */
export async function inspect(group: GroupConfig, parts: InspectionParts): Promise<Failure | undefined> {
  const found = await Promise.all(group.resources.map((resource) => see(resource, parts)));
  return found.find((failure) => failure !== undefined);
}

async function see(resource: ResourceConfig, parts: InspectionParts): Promise<Failure | undefined> {
  const { signal, reportUnseen, thawed } = parts;
  for (let missing = 0, unknown = 0;;) {
    const verdicts = await looks(resource, parts);
    signal.throwIfAborted();
    const bad = verdicts.find(({ status }) => status === "error");
    const silent = verdicts.find(({ status }) => status === "unknown");
    if (!bad && !silent) return undefined;
    missing = bad ? missing + 1 : 0;
    if (bad && missing >= LOOKS) return failureOf(bad, `${resource.name}: `);
    if (!bad && silent) {
      if (++unknown === UNKNOWNS) reportUnseen(resource.name, failureOf(silent));
      if (unknown >= UNKNOWNS && thawed()) {
        return failureOf(
          silent,
          `The resource "${resource.name}" may still be running, but Baton can't verify that and assumes ` +
            "that the resource has stopped. Cause: ",
        );
      }
    }
    if (!await elapsed(AGAIN_MS, signal)) signal.throwIfAborted();
  }
}

function looks(resource: ResourceConfig, { config, contexts, signal }: InspectionParts): Promise<Verdict[]> {
  const { name, group, options, type, plugin, activateTimeoutMs } = resource;
  const look = (
    subject: Pick<ResourceConfig, "name" | "options" | "type">,
    timeoutMs: number,
    check: (context: PluginContext) => Promise<Verdict>,
  ) =>
    bounded(signal, timeoutMs, (within) => check(contexts.of({ ...subject, group }, within)))
      .then((said) => soundVerdict(subject.type, said)).catch(unknownVerdict);
  if (plugin.check) return Promise.all([look({ name, options, type }, activateTimeoutMs, plugin.check.bind(plugin))]);
  const lookers = lookersOf(resource, config.monitors).filter(({ servers }) =>
    servers === undefined || servers.includes(contexts.server)
  );
  if (lookers.length === 0) {
    return Promise.resolve([{
      status: "unknown",
      code: FAULT_CODES.internal,
      symptom: "baton-failed",
      message: "no monitor on this server is assigned to the resource. To assign a monitor, set its " +
        "`recovery.target` to the resource",
    }]);
  }
  return Promise.all(
    lookers.map((monitor) => look(monitor, monitor.timeoutMs, monitor.plugin.check.bind(monitor.plugin))),
  );
}

function failureOf({ code = FAULT_CODES.internal, symptom, message }: Verdict, prefix = ""): Failure {
  return { code, ...defined({ symptom }), message: prefix + message };
}

// Remembers the boot of the machine in which an agent last had its groups in hand. No process outlives a boot.

/** The longest wait for a disk that hangs. */
const DISK_MS = 2_000;

/** Returns whether the machine has booted since the agent before this one, and notes `boot` for the next. */
export async function hasBooted(stateDir: string, boot: string | undefined): Promise<boolean> {
  if (boot === undefined) return false;
  const path = join(stateDir, "boot");
  let booted = false;
  const noted = async () => {
    const last = await Deno.readTextFile(path).catch(() => "");
    // An old note would tell the next agent of a boot that has not happened.
    if (last !== boot) await replaceSynced(path, boot).catch(() => Deno.remove(path));
    booted = last !== "" && last !== boot;
  };
  await atMost(DISK_MS, noted());
  return booted;
}
