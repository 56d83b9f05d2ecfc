/**
 * Distinguishes planned work on a service (a requested job or a package upgrade) from a crash. A `family` is the
 * service's unit with its related units (`unit_family.ts`). A restart by `Restart=` follows a crash, so it is not
 * planned work. Systemd counts those restarts, and resets the count at a requested start.
 *
 * @module
 */
import type { PackageManager } from "./package_manager.ts";
import { isDown, type Unit, vitalUnits } from "./unit_family.ts";

/** `ExecMainCode` after a signal, without and with a core dump; and SIGHUP, SIGINT and SIGTERM. */
const KILLED: readonly string[] = ["2", "3"];
const STOP_SIGNALS: readonly string[] = ["1", "2", "15"];

/** The evidence outside systemd's properties. It is queried only when a unit is down. */
export interface WorkEvidence {
  packageManager(): Promise<PackageManager | undefined>;
  hadStopJob(unit: Unit): Promise<boolean>;
}

/** Describes the requested job that is queued or runs for a family; undefined if there is none. */
export function jobOf(family: readonly Unit[]): string | undefined {
  const busy = lastingUnits(family).filter((unit) => unit.Job !== "" && !isRestartingItself(unit));
  const unit = busy.find(({ ActiveState }) => ActiveState.endsWith("ing")) ?? busy[0];
  if (unit === undefined) return undefined;
  const verbs: Record<string, string> = { activating: "starting", deactivating: "stopping", reloading: "reloading" };
  const verb = verbs[unit.ActiveState];
  return verb ? `systemd is ${verb} ${unit.Id}` : `systemd has queued a job for ${unit.Id}`;
}

/** Returns whether a job is starting a part of a family. A unit that only waits for another one's stop is not starting. */
export function isStarting(family: readonly Unit[]): boolean {
  const states = lastingUnits(family).filter(({ Job }) => Job !== "").map(({ ActiveState }) => ActiveState);
  return states.includes("activating") && !states.includes("deactivating");
}

/** Describes the package operation for which a family was stopped; undefined after a crash, or if there is none. */
export async function packageWorkOf(family: readonly Unit[], evidence: WorkEvidence): Promise<string | undefined> {
  const down = lastingUnits(family).filter((unit) => isDown(unit) || unit.ActiveState === "deactivating");
  const manager = down.length > 0 ? await evidence.packageManager() : undefined;
  if (manager === undefined) return undefined;
  // Some programs, such as Java, exit with a failure status when they are stopped.
  for (const unit of down) if (!endedCleanly(unit) && !await evidence.hadStopJob(unit)) return undefined;
  return `${down[0]!.Id} is stopped while ${manager.program} (process ${manager.pid}) is installing or ` +
    "removing packages";
}

/** Returns whether a part of a family is down although no stop was requested. */
export async function hasCrashed(
  family: readonly Unit[],
  evidence: Pick<WorkEvidence, "hadStopJob">,
): Promise<boolean> {
  for (const unit of lastingUnits(family).filter((one) => isDown(one) && !endedCleanly(one))) {
    const isKilled = KILLED.includes(unit.ExecMainCode) && !STOP_SIGNALS.includes(unit.ExecMainStatus);
    if ((isKilled && unit.Result !== "timeout") || !await evidence.hadStopJob(unit)) return true;
  }
  return false;
}

/** Returns a text that changes with each start of a part of the family. */
export function runOf(family: readonly Unit[]): string {
  return lastingUnits(family).map(({ InvocationID }) => InvocationID).sort().join(" ");
}

/** Returns the uptime at which the latest start of a part completed; 0 if there was none. */
export function startedAtUptimeMs(family: readonly Unit[]): number {
  return Math.max(0, ...lastingUnits(family).map((unit) => Number(unit.ActiveEnterTimestampMonotonic) / 1_000));
}

/** Returns the units that determine a family's health, except the oneshot units that start and exit by design. */
export function lastingUnits(family: readonly Unit[]): Unit[] {
  return vitalUnits(family).filter(({ Type, RemainAfterExit }) => Type !== "oneshot" || RemainAfterExit === "yes");
}

function isRestartingItself({ ActiveState, SubState, NRestarts }: Unit): boolean {
  return SubState.startsWith("auto-restart") || (ActiveState === "activating" && Number(NRestarts) > 0);
}

/** With `ExecStart=-...`, systemd calls even a crash a success. */
function endedCleanly({ ActiveState, Result, ExecMainCode, ExecMainStatus }: Unit): boolean {
  if (ActiveState !== "inactive" || !["", "success"].includes(Result)) return false;
  return KILLED.includes(ExecMainCode) ? STOP_SIGNALS.includes(ExecMainStatus) : Number(ExecMainStatus) === 0;
}
