/**
 * Completes the stop of a service's *suppliers* (`unit_family.ts`). Systemd stops them in jobs of their own, for which
 * `systemctl stop` does not wait. A slow one is killed, so that it can't make the service's stop fail.
 *
 * @module
 */
import { remainingMs } from "../../base/deadline.ts";
import { awaitExit } from "../end_processes.ts";
import { unitQuery } from "./systemctl.ts";
import { isDown, suppliersOf, type Unit } from "./unit_family.ts";
import { killFamily } from "./unit_kill.ts";
import { extraCgroupsOf, processesOfUnits, targetsOf } from "./unit_reach.ts";

/** The longest wait before the kill, and after it. */
const MAX_WAIT_MS = 30_000;
/** Self-fencing gives a stop no deadline of its own, and needs its time for the other resources. */
const SELF_FENCING_MS = 2_000;

/** Call after the rest of `family` has stopped. Returns the suppliers that nothing needs any more. */
export async function endSuppliers(family: readonly Unit[], isShutdown: boolean, signal: AbortSignal): Promise<Unit[]> {
  const names = family.filter(({ isSupplier }) => isSupplier).map(({ Id }) => Id);
  if (names.length === 0) return [];
  const stopped = family.filter(({ isSupplier }) => !isSupplier);
  let unneeded: Unit[] = [];
  const running = async (): Promise<Unit[]> => {
    // Another unit may begin to need one at any time.
    unneeded = await suppliersOf(stopped, unitQuery(signal), (name) => !names.includes(name));
    const extras = extraCgroupsOf(targetsOf(unneeded));
    const processes = await Promise.all(unneeded.map((unit) => processesOfUnits([unit], extras)));
    return unneeded.filter((unit, at) => !isDown(unit) || processes[at]!.length > 0);
  };
  const wait = () => awaitExit(running, Math.min(MAX_WAIT_MS, (remainingMs(signal) ?? SELF_FENCING_MS) / 4), signal);
  const slow = await wait();
  if (slow.length > 0) {
    await killFamily(slow, isShutdown, signal);
    await wait();
  }
  return unneeded;
}
