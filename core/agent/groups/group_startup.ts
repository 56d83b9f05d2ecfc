/**
 * Prepares a group when an agent starts:
 *
 * 1. Waits for the previous agent's dead man's switch, the separate process that stops the group when its agent dies.
 * 2. Adopts a frozen group (in maintenance mode, by `baton freeze`) even if a part is missing. Otherwise runs the
 *    startup cleanup, which stops whatever the previous agent may have left running.
 * 3. Preloads what the resources need for a fast start.
 *
 * @module
 */
import { join } from "node:path";
import { atMost, bounded, elapsed } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import type { Event, Failure } from "../../cluster/events.ts";
import type { Unprepared } from "../../cluster/reasons/journal_events.ts";
import { deadlineMs, inheritedDeadlineMs, overtimeMs, type StopTiming } from "../../cluster/stopping/stop_budget.ts";
import type { ClusterConfig, ResourceConfig } from "../../config/config.ts";
import { monitorsOfResource } from "../../config/observability.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { sanitizeVerdict, unknownVerdict, type Verdict } from "../../plugin/verdict.ts";
import type { Contexts } from "../contexts.ts";
import type { GroupOrders } from "./group_orders.ts";
import type { SwitchPidFiles } from "./switch_pid_files.ts";

/** The time that the previous agent's switch gets in addition to what the timing allows. */
const SWITCH_MARGIN_MS = 1_000;
/** The interval between checks of whether a renewed lease allows that switch a later deadline. */
const POSTPONE_INTERVAL_MS = 50;
/** The delay before a failed startup cleanup is retried. */
const CLEANUP_RETRY_DELAY_MS = 5_000;

/** The parts of the agent that a group's startup uses. */
export interface GroupStartupParts {
  switches: SwitchPidFiles;
  /** The timing of the group's current lease. Its `stopMs` includes its `stopTimeMs`, the extra time granted so far. */
  timing(): StopTiming;
  /**
   * Returns how long the acknowledgements of this agent's heartbeats still keep other servers from taking the group, in
   * milliseconds.
   */
  leaseLeftMs(): number;
  /** Returns whether the persisted vote names this server as the group's holder, and it has not given the group up. */
  holds(): boolean;
  /** Returns whether an operator has called off the startup cleanup. */
  isCleanupCancelled?(): boolean;
  /** Resolves with whether the machine has booted since the agent before this one. */
  booted: Promise<boolean>;
  /**
   * The cluster's time for self-fencing. For a group that can be killed at once, `timing().stopMs` is shorter than this,
   * and the lease is longer in return.
   */
  usualStopMs?: number;
  /** The extra time for a graceful stop that the group's key `stopTime` asks for, granted by the voters or not. */
  stopTimeMs?: number | undefined;
  resources: readonly Pick<ResourceConfig, "deactivateTimeoutMs">[];
  signal: AbortSignal;
  handle(event: Event): void;
  /** Absent: the group was not frozen here. */
  frozen?: {
    /** Returns which of these resources (default: all) are not running. */
    inspect(resources?: readonly ResourceConfig[]): Promise<MissingResource[]>;
    /** Begins to restore the group's addresses. */
    keepAddresses(): void;
    /** Returns whether an operator has requested the thaw. */
    thawed(): boolean;
    /** Returns whether the adopted group is still frozen. */
    isInForce(): boolean;
    /** Returns whether the engine still waits for the result. */
    isResultAwaited(): boolean;
  };
  /** Reports what could not be prepared. */
  reportUnprepared(group: string, failed: Unprepared): void;
}

/** Prepares one group. Ends with the signal. */
export async function startUpGroup(group: string, orders: GroupOrders, parts: GroupStartupParts): Promise<void> {
  const { signal } = parts;
  const [isDown, booted] = await Promise.all([waitForPreviousSwitch(group, parts), parts.booted]);
  const missing = parts.frozen && await adopt(group, isDown, parts.frozen, parts);
  while (!signal.aborted && missing === undefined) {
    const cleanupFailure = await orders.startupCleanup(
      signal,
      (parts.holds() || parts.frozen !== undefined) && !booted && !isDown,
    );
    if (signal.aborted) return;
    // `swept` is the result of the startup cleanup.
    parts.handle({ type: "swept", group, ...cleanupFailure });
    if (!cleanupFailure || parts.isCleanupCancelled?.()) break;
    if (!await elapsed(CLEANUP_RETRY_DELAY_MS, signal)) return;
  }
  await Promise.all([
    orders.prepare(signal, (failed) => parts.reportUnprepared(group, failed)),
    missing?.length && completeAfterThaw(group, missing, orders, parts),
  ]);
}

/**
 * Waits for the previous agent's switch, which would stop what this agent starts. Returns whether it has taken the
 * group down. Meanwhile, postpones that switch's deadline as far as this agent's lease allows: no other server starts
 * the group until the tolerated stall and the stop time have passed after the lease expires (`core/cluster/timing.ts`).
 */
async function waitForPreviousSwitch(group: string, parts: GroupStartupParts): Promise<boolean> {
  const { switches, signal, resources } = parts;
  const startedMs = performance.now();
  // Assume the worst case: the previous agent had its whole lease left, and the voters had granted it the group's
  // `stopTime`, which this agent's own timing may not include yet.
  const { leaseMs = 0, stopMs, stopTimeMs = 0, ...rest } = parts.timing();
  const timing = { ...rest, stopMs: stopMs - stopTimeMs + (parts.stopTimeMs ?? 0) };
  // The switch's own deadline, plus a generous allowance for stop commands that overrun it.
  const switchTimeMs = deadlineMs(leaseMs, timing) + overtimeMs(timing) * (2 + resources.length) + SWITCH_MARGIN_MS;
  const stopTimeoutsMs = resources.reduce((sum, { deactivateTimeoutMs }) => sum + deactivateTimeoutMs, 0);
  let [deadlineAtMs, reportFailureAtMs] = [startedMs, startedMs + Math.max(switchTimeMs, stopTimeoutsMs)];
  for (let pid; !signal.aborted && (pid = await switches.runningPid(group)) !== undefined;) {
    const [nowMs, leftMs] = [performance.now(), parts.leaseLeftMs()];
    const ms = inheritedDeadlineMs(leftMs, parts.timing(), parts.usualStopMs ?? 0);
    if (leftMs > 0 && leftMs < Infinity && nowMs + ms > deadlineAtMs + POSTPONE_INTERVAL_MS) {
      deadlineAtMs = nowMs + ms;
      await switches.postpone(group, pid, ms);
    }
    // A switch that outlives its deadline and the timeouts of its cleanup is hung.
    if (nowMs > deadlineAtMs + switchTimeMs + 2 * stopTimeoutsMs) break;
    if (nowMs > reportFailureAtMs && !parts.frozen) {
      reportFailureAtMs = nowMs + CLEANUP_RETRY_DELAY_MS;
      const message = "the previous agent left a helper process to stop the group, and that process has not finished";
      parts.handle({ type: "swept", group, failure: { code: FAULT_CODES.timeout, message } });
    }
    await switches.waitUntilStopped(group, POSTPONE_INTERVAL_MS, signal);
  }
  const isDown = await switches.waitUntilStopped(group, 0, signal);
  // Keep the switch's record that the group is down for the next agent, in case this one never releases the group.
  if (!isDown && !signal.aborted) await switches.forget(group);
  return isDown;
}

/**
 * Adopts a frozen group, and returns the resources that it needs but lacks. Returns undefined if a cleanup must follow
 * instead: the group is incomplete, and either the previous agent's switch has stopped it (`isDown`) or it is thawed.
 */
async function adopt(
  group: string,
  isDown: boolean,
  frozen: NonNullable<GroupStartupParts["frozen"]>,
  { signal, handle }: GroupStartupParts,
): Promise<ResourceConfig[] | undefined> {
  if (!isDown) frozen.keepAddresses();
  const missing = await frozen.inspect(), [first] = missing;
  // The engine may be stopping the group already.
  if (signal.aborted || !frozen.isResultAwaited()) return [];
  if (first && (isDown || frozen.thawed())) return void handle({ type: "adopted", group, failure: first.failure });
  handle({ type: "adopted", group, ...first && { failure: first.failure, missing: first.resource.name } });
  return missing.map(({ resource }) => resource).filter((one) => one.activateFinalAction !== "continue");
}

/** Reports what is still missing after the thaw, unless a recovery or another order has dealt with it. */
async function completeAfterThaw(
  group: string,
  resources: readonly ResourceConfig[],
  orders: GroupOrders,
  { frozen, signal, handle }: GroupStartupParts,
): Promise<void> {
  orders.expectStarts(resources);
  const isLeft = ({ name }: ResourceConfig): boolean => !orders.hasHandled(name);
  while (frozen && await elapsed(CHECK_INTERVAL_MS, signal) && resources.some(isLeft)) {
    if (frozen.isInForce() || !orders.isUp) continue;
    const [first] = await frozen.inspect(resources.filter(isLeft));
    if (signal.aborted || !orders.isUp || (first && !isLeft(first.resource))) continue;
    if (!first) return orders.endExpectedStarts();
    handle({ type: "adopted", group, failure: first.failure, missing: first.resource.name });
  }
}

// The following code finds out whether a frozen group that an earlier agent left is still running
// (`core/cluster/freeze/pins.ts`).
//
// Nothing is assumed: each resource is checked, by its plugin or by the monitors that target it. An inconclusive check
// is repeated for as long as the group is to stay frozen, because the group keeps running without an agent, and an
// unresponsive cloud API is no reason to stop it. Once an operator has thawed the group, the wait must end: the
// resource then counts as missing, and the group is stopped and started again.

/** The number of inconclusive checks before a warning is logged, and before a thawed group counts as missing. */
const MAX_INCONCLUSIVE_CHECKS = 10;
/** The number of consecutive failed checks after which a resource counts as missing. */
const FAILURES_UNTIL_MISSING = 3;
/** The delay between two checks of one resource. */
const CHECK_INTERVAL_MS = 500;

/** The parts of the agent that an inspection uses. */
interface InspectionParts {
  config: Pick<ClusterConfig, "monitors">;
  contexts: Contexts;
  signal: AbortSignal;
  /** Returns whether an operator has thawed the group. */
  thawed(): boolean;
  /** Reports that it can't be determined whether a resource is running. */
  reportInconclusive(resource: string, failure: Failure): void;
}

/** A resource that is not running, and the result of its check. */
interface MissingResource {
  resource: ResourceConfig;
  failure: Failure;
}

/** Returns the resources that are not running here. After an abort of the signal, the result means nothing. */
export async function inspect(
  resources: readonly ResourceConfig[],
  parts: InspectionParts,
): Promise<MissingResource[]> {
  const found = await Promise.all(resources.map(async (resource) => {
    const failure = await inspectResource(resource, parts);
    return failure ? [{ resource, failure }] : [];
  }));
  return found.flat();
}

async function inspectResource(resource: ResourceConfig, parts: InspectionParts): Promise<Failure | undefined> {
  const { signal, reportInconclusive, thawed } = parts;
  for (let missing = 0, unknown = 0;;) {
    const verdicts = await runChecks(resource, parts);
    if (signal.aborted) return undefined;
    const bad = verdicts.find(({ status }) => status === "error");
    const inconclusive = verdicts.find(({ status }) => status === "unknown");
    if (!bad && !inconclusive) return undefined;
    missing = bad ? missing + 1 : 0;
    if (bad && missing >= FAILURES_UNTIL_MISSING) return failureOf(bad, `${resource.name}: `);
    if (!bad && inconclusive) {
      if (++unknown === MAX_INCONCLUSIVE_CHECKS) reportInconclusive(resource.name, failureOf(inconclusive));
      if (unknown >= MAX_INCONCLUSIVE_CHECKS && thawed()) {
        return failureOf(
          inconclusive,
          `The resource "${resource.name}" may still be running, but Baton can't verify that and assumes ` +
            "that the resource has stopped. Cause: ",
        );
      }
    }
    if (!await elapsed(CHECK_INTERVAL_MS, signal)) return undefined;
  }
}

function runChecks(resource: ResourceConfig, { config, contexts, signal }: InspectionParts): Promise<Verdict[]> {
  const { name, group, options, type, plugin, activateTimeoutMs } = resource;
  const runCheck = (
    subject: Pick<ResourceConfig, "name" | "options" | "type">,
    timeoutMs: number,
    check: (context: PluginContext) => Promise<Verdict>,
  ) =>
    bounded(signal, timeoutMs, (within) => check(contexts.of({ ...subject, group }, within)))
      .then((result) => sanitizeVerdict(subject.type, result)).catch(unknownVerdict);
  if (plugin.check) {
    return Promise.all([runCheck({ name, options, type }, activateTimeoutMs, plugin.check.bind(plugin))]);
  }
  const monitors = monitorsOfResource(resource, config.monitors).filter(({ servers }) =>
    servers === undefined || servers.includes(contexts.server)
  );
  if (monitors.length === 0) {
    return Promise.resolve([{
      status: "unknown",
      code: FAULT_CODES.internal,
      symptom: "baton-failed",
      message: "no monitor on this server is assigned to the resource. To assign a monitor, set its " +
        "`recovery.target` to the resource",
    }]);
  }
  return Promise.all(
    monitors.map((monitor) => runCheck(monitor, monitor.timeoutMs, monitor.plugin.check.bind(monitor.plugin))),
  );
}

function failureOf({ code = FAULT_CODES.internal, symptom, message }: Verdict, prefix = ""): Failure {
  return { code, ...defined({ symptom }), message: prefix + message };
}

// The file `boot` holds the boot ID under which an agent last managed the groups. No process survives a reboot.

/** The longest wait for a disk that hangs. */
const DISK_TIMEOUT_MS = 2_000;

/** Returns whether the machine has booted since the agent before this one, and notes `boot` for the next. */
export async function hasBooted(stateDir: string, boot: string | undefined): Promise<boolean> {
  if (boot === undefined) return false;
  const path = join(stateDir, "boot");
  let booted = false;
  const compareAndStore = async () => {
    const last = await Deno.readTextFile(path).catch(() => "");
    // A stale file would make the next agent assume a reboot that has not happened.
    if (last !== boot) await replaceSynced(path, boot).catch(() => Deno.remove(path));
    booted = last !== "" && last !== boot;
  };
  await atMost(DISK_TIMEOUT_MS, compareAndStore());
  return booted;
}
