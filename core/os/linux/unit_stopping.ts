/**
 * Inspects the parts of a service (`unit_family.ts`) while they stop.
 *
 * A unit's state tells whether it allows more time. `TimeoutStopSec=` would not: it applies to each step of the stop,
 * and a service can extend it (`EXTEND_TIMEOUT_USEC`, sd_notify(3)).
 *
 * @module
 */
import type { StoppingService } from "../service_control.ts";
import { recordOf } from "./container_records.ts";
import { ownProcesses } from "./unit_containers.ts";
import { isDown, type Unit } from "./unit_family.ts";
import { reachOf } from "./unit_kill.ts";
import { extraCgroupsOf, processesOfUnits, targetsOf } from "./unit_reach.ts";

/** Returns the state of a stop. `parts` must be freshly queried. */
export async function inspectStop(parts: readonly Unit[]): Promise<StoppingService> {
  const services = parts.filter(({ Id }) => Id.endsWith(".service"));
  const extras = extraCgroupsOf(targetsOf(services));
  const [pids, killable]: [number[], number[]] = [[], []];
  let [isComplete, forbidsKill] = [services.length > 0, false];
  for (const unit of services) {
    const record = recordOf(unit.Id);
    const [own, contained] = [await processesOfUnits([unit], extras), record ? await ownProcesses(unit) : []];
    pids.push(...own, ...contained);
    // A part that still waits for its turn may be healthy, and does none of the stop's work.
    if (unit.ActiveState !== "deactivating" && !isDown(unit)) continue;
    const isReached = record ? record.engine === "local" && record.own.length > 0 : reachOf(unit, own) === "all";
    // The clients of an engine exit with their container. `ExecStopPost=` cleans up after the service.
    const victims = record ? contained : isReached && unit.SubState !== "stop-post" ? own : [];
    killable.push(...victims);
    isComplete &&= isReached;
    forbidsKill ||= victims.length > 0 && unit.SendSIGKILL === "no";
  }
  const stopping = parts.filter(({ ActiveState, SubState }) =>
    ActiveState === "deactivating" && !/sigkill/.test(SubState)
  );
  return { pids: [...new Set(pids)], isComplete, killable, stopping: stopping.map(({ Id }) => Id), forbidsKill };
}
