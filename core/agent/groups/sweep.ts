/**
 * Removes what an earlier agent may have left of a group.
 *
 * Many stop commands fail if nothing runs, and some lie on a disk that only the carrier has. So a program's failure
 * does not count if this server can't have been left with the group, and nothing of the resource is seen running.
 *
 * @module
 */
import { bounded, isTimeout } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { Failure } from "../../cluster/events.ts";
import { runsPrograms } from "../../cluster/stopping/sight.ts";
import type { ResourceConfig } from "../../config/config.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { saidOf } from "../fault_text.ts";
import type { GroupMembers } from "./members.ts";

/** The time in which one resource has to remove the leftovers of a predecessor. */
const SWEEP_TIMEOUT_MS = 30_000;
/** The time for a look at whether a resource runs. */
const LOOK_MS = 5_000;

/** The group's side of a sweep. */
export interface SweepWork {
  /** The resources, in the order in which they are taken down. */
  resources: readonly ResourceConfig[];
  members: Pick<GroupMembers, "of" | "end">;
  /** False if this server has released the group or never had it, or if it is known to have been down since. */
  mayBeUp: boolean;
  /** Stops a resource and ends its members. Throws after `timeoutMs`. */
  deactivate(resource: ResourceConfig, timeoutMs: number): Promise<void>;
  context(resource: ResourceConfig, signal: AbortSignal): PluginContext;
  /** Reports a failure that does not count. */
  excuse(resource: ResourceConfig, message: string): void;
  /** Returns the message of an error. */
  message(error: unknown): string;
}

/** A sweep that has failed. `seen`: something of the group is seen running. */
export interface Unswept {
  failure: Failure;
  seen?: true;
}

/** Takes each resource down. Resolves with undefined if nothing is left. */
export async function sweep(work: SweepWork, signal: AbortSignal): Promise<Unswept | undefined> {
  const failures: string[] = [];
  const causes = new Map<string, Pick<Failure, "code" | "symptom">>();
  let seen = false;
  for (const resource of work.resources) {
    try {
      await remove(resource, work, signal);
    } catch (error) {
      const { message: _message, ...cause } = saidOf(error);
      const runs = await isSeen(resource, work, signal);
      // A stop that does not end has something to wait for.
      const isOfProgram = cause.symptom === "program-missing" || (runsPrograms(resource.type) && !isTimeout(error));
      if (isOfProgram && runs === false && !work.mayBeUp && !signal.aborted) {
        work.excuse(resource, work.message(error));
        continue;
      }
      seen ||= runs === true;
      failures.push(`${resource.name}: ${work.message(error)}`);
      causes.set(JSON.stringify(cause), cause);
    }
  }
  if (failures.length === 0) return undefined;
  const [cause, ...others] = causes.values();
  const common = cause !== undefined && others.length === 0 ? cause : { code: FAULT_CODES.internal };
  return { failure: { ...common, message: failures.join("; ") }, ...(seen ? { seen } : {}) };
}

/** Takes a resource down. If its stop fails while it has members, ends those and asks it once more. */
async function remove(resource: ResourceConfig, work: SweepWork, signal: AbortSignal): Promise<void> {
  const timeoutMs = Math.min(SWEEP_TIMEOUT_MS, resource.deactivateTimeoutMs);
  try {
    await work.deactivate(resource, timeoutMs);
  } catch (error) {
    const left = await bounded(signal, LOOK_MS, (within) => work.members.of(resource, within));
    if (left.length === 0) throw error;
    await bounded(signal, timeoutMs, (within) => work.members.end(resource, performance.now() + timeoutMs, within));
    await work.deactivate(resource, timeoutMs);
  }
}

/**
 * Returns whether something of a resource is seen running; undefined if the look has failed. Monitors are not asked:
 * they may reach the carrier.
 */
function isSeen(resource: ResourceConfig, work: SweepWork, signal: AbortSignal): Promise<boolean | undefined> {
  return bounded(signal, LOOK_MS, async (within) => {
    if ((await work.members.of(resource, within)).length > 0) return true;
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
