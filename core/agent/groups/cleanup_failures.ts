/**
 * Decides whether a startup cleanup has failed. When an agent starts, it runs the stop of each resource, to remove what
 * an earlier agent may have left of the group.
 *
 * On a standby, such a stop often fails for harmless reasons: many stop commands fail if nothing is running, and some
 * are stored on a disk that only the active server has mounted. So a failed stop is ignored if all of this holds:
 *
 * - A program that the stop runs is missing or has reported an error. Timeouts always count, and so do the errors
 *   that drop-ins (users' plugins) report.
 * - The group can't have been left running on this server.
 * - A check finds no process, address or other sign that the resource is running.
 *
 * @module
 */
import { bounded, isTimeout } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { Failure } from "../../cluster/events.ts";
import type { StopFailure } from "../../cluster/stopping/executor.ts";
import type { ResourceConfig } from "../../config/config.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { isDropIn, traitsOf } from "../../plugin/stop_plan.ts";
import { failureDetailsOf, rawMessageOf } from "../fault_text.ts";
import type { GroupProcesses } from "./group_processes.ts";

/** The timeout for the startup cleanup of one resource. */
export const STARTUP_CLEANUP_TIMEOUT_MS = 30_000;
/** The timeout for checking whether a resource is running. */
const CHECK_TIMEOUT_MS = 5_000;

/** The facts about the group that the decision needs. */
export interface CleanupContext {
  server: string;
  resources: readonly ResourceConfig[];
  processes: Pick<GroupProcesses, "of">;
  /**
   * True if an earlier agent may have left the group running here. False if this server never acquired the group, has
   * given it up after a complete stop, or knows that it has been down since.
   */
  mayBeUp: boolean;
  context(resource: ResourceConfig, signal: AbortSignal): PluginContext;
  /** Logs a failed stop that is ignored. */
  reportIgnored(resource: ResourceConfig, message: string): void;
}

/** A failed startup cleanup. `seen`: a check has found one of the failed resources still running. */
export interface CleanupFailure {
  failure: Failure;
  seen?: true;
  /** The resources that have failed. */
  resources?: string[];
}

/** Combines the failed stops of a cleanup into one failure. Resolves with undefined if all of them can be ignored. */
export async function evaluateCleanup(
  stopFailures: readonly StopFailure[],
  cleanup: CleanupContext,
  signal: AbortSignal,
): Promise<CleanupFailure | undefined> {
  const failures: string[] = [];
  const resources: string[] = [];
  const causes = new Map<string, Pick<Failure, "code" | "symptom">>();
  let seen = false;
  for (const { resource: name, cause: error } of stopFailures) {
    const message = rawMessageOf(error);
    const resource = cleanup.resources.find((one) => one.name === name);
    if (resource === undefined) return { failure: failureDetailsOf(error) };
    const { message: _message, ...cause } = failureDetailsOf(error);
    const isRunning = await isSeenRunning(resource, cleanup, signal);
    const runsPrograms = traitsOf(resource, cleanup.server).programs && !isDropIn(resource.plugin);
    // A timeout is never ignored: a stop that hangs must be waiting for something.
    const isProgramFailure = cause.symptom === "program-missing" || (runsPrograms && !isTimeout(error));
    if (isProgramFailure && isRunning === false && !cleanup.mayBeUp && !signal.aborted) {
      cleanup.reportIgnored(resource, message);
      continue;
    }
    seen ||= isRunning === true;
    resources.push(resource.name);
    failures.push(`${name}: ${message}`);
    causes.set(JSON.stringify(cause), cause);
  }
  if (failures.length === 0) return undefined;
  // The code and the symptom are kept only if all failures have the same ones.
  const [cause, ...otherCauses] = causes.values();
  const sharedCause = cause !== undefined && otherCauses.length === 0 ? cause : { code: FAULT_CODES.internal };
  return { failure: { ...sharedCause, message: failures.join("; ") }, resources, ...(seen ? { seen } : {}) };
}

/**
 * Returns whether a process, the address or the plugin's own check shows that a resource is running here; undefined if
 * that could not be determined. Monitors are not used, because they may reach the service on the active server.
 */
function isSeenRunning(
  resource: ResourceConfig,
  cleanup: CleanupContext,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  return bounded(signal, CHECK_TIMEOUT_MS, async (within) => {
    if ((await cleanup.processes.of(resource, within)).length > 0) return true;
    const context = cleanup.context(resource, within);
    const { plugin } = resource;
    if (plugin.address) {
      const nics = await context.os.nics(within);
      if (nics.some(({ addresses }) => addresses.some(({ ip }) => ip === context.options["ip"]))) return true;
    }
    // A check that throws counts as "not running": its program may be missing for the same reason as the stop command.
    const verdict = await plugin.check?.(context).catch(() => undefined);
    return verdict?.status === "normal" || verdict?.status === "warning";
  }).catch(() => undefined);
}
