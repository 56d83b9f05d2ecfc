/**
 * Decides which failures of a startup cleanup count. That cleanup runs each resource's stop, to remove what an earlier
 * agent may have left of a group.
 *
 * Many stop commands fail if nothing is running, and some are stored on a disk that only the active server has. So a
 * program's failure is ignored if the group can't have been left running on this server, and nothing of the resource is
 * seen running.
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
  /** False if this server has released the group or never had it, or if it is known to have been down since. */
  mayBeUp: boolean;
  context(resource: ResourceConfig, signal: AbortSignal): PluginContext;
  /** Reports a failure that does not count. */
  reportIgnored(resource: ResourceConfig, message: string): void;
}

/** A failed startup cleanup. `seen`: something of the group is seen running. */
export interface CleanupFailure {
  failure: Failure;
  seen?: true;
  /** The resources that have failed. */
  resources?: string[];
}

/** Resolves with undefined if none of the failures counts. */
export async function evaluateCleanup(
  left: readonly StopFailure[],
  work: CleanupContext,
  signal: AbortSignal,
): Promise<CleanupFailure | undefined> {
  const failures: string[] = [];
  const resources: string[] = [];
  const causes = new Map<string, Pick<Failure, "code" | "symptom">>();
  let seen = false;
  for (const { resource: name, cause: error } of left) {
    const message = rawMessageOf(error);
    const resource = work.resources.find((one) => one.name === name);
    if (resource === undefined) return { failure: failureDetailsOf(error) };
    const { message: _message, ...cause } = failureDetailsOf(error);
    const runs = await isSeenRunning(resource, work, signal);
    const isProgram = traitsOf(resource, work.server).programs && !isDropIn(resource.plugin);
    // A timeout is never ignored: a stop that hangs must be waiting for something.
    const isProgramFailure = cause.symptom === "program-missing" || (isProgram && !isTimeout(error));
    if (isProgramFailure && runs === false && !work.mayBeUp && !signal.aborted) {
      work.reportIgnored(resource, message);
      continue;
    }
    seen ||= runs === true;
    resources.push(resource.name);
    failures.push(`${name}: ${message}`);
    causes.set(JSON.stringify(cause), cause);
  }
  if (failures.length === 0) return undefined;
  const [cause, ...others] = causes.values();
  const common = cause !== undefined && others.length === 0 ? cause : { code: FAULT_CODES.internal };
  return { failure: { ...common, message: failures.join("; ") }, resources, ...(seen ? { seen } : {}) };
}

/**
 * Returns whether something of a resource is seen running; undefined if the check has failed. Monitors are not used,
 * because they may reach the service on the active server.
 */
function isSeenRunning(
  resource: ResourceConfig,
  work: CleanupContext,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  return bounded(signal, CHECK_TIMEOUT_MS, async (within) => {
    if ((await work.processes.of(resource, within)).length > 0) return true;
    const context = work.context(resource, within);
    const { plugin } = resource;
    if (plugin.address) {
      const nics = await context.os.nics(within);
      if (nics.some(({ addresses }) => addresses.some(({ ip }) => ip === context.options["ip"]))) return true;
    }
    // The program of a check may be missing for the same reason as that of the stop.
    const verdict = await plugin.check?.(context).catch(() => undefined);
    return verdict?.status === "normal" || verdict?.status === "warning";
  }).catch(() => undefined);
}
