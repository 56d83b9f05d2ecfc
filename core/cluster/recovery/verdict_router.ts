/**
 * The one place that decides whether a failed check counts. The agent passes on every check result ("verdict")
 * unchanged, with the facts that it has gathered. A failure is dropped if it comes from an unscheduled check, triggers
 * a repair (`address_repairs.ts`), or is explained by maintenance (`service_maintenance.ts`).
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import { acceptLateAnswer } from "./assessment.ts";
import { isFailedExtraCheck } from "./evidence.ts";
import type { HungDisk } from "./hung_disk.ts";
import type { ServiceMaintenance } from "./service_maintenance.ts";
import type { MonitorRun } from "./monitor_run.ts";
import type { Monitors } from "./monitors.ts";
import type { AddressRepairs } from "./address_repairs.ts";
import type { ServingTracker } from "./serving_tracker.ts";

/** Routes each verdict through the filters to its monitor. */
export class VerdictRouter {
  constructor(
    private readonly monitors: Monitors,
    private readonly serviceMaintenance: ServiceMaintenance,
    private readonly addressRepairs: AddressRepairs,
    private readonly servingTracker: ServingTracker,
    private readonly hungDisk: HungDisk,
  ) {}

  /** Takes the result of a check. */
  receive(monitor: string, reported: EngineVerdict): void {
    const run = this.monitors.find(monitor);
    if (!run?.state.running) return this.monitors.judge(monitor, reported);
    const verdict = this.#admit(run, reported);
    // Retries, grace periods and the recovery follow in `monitor_run.ts`.
    if (verdict) this.servingTracker.observe(run.spec, verdict, () => this.monitors.judge(monitor, verdict));
    if (verdict) this.hungDisk.observe(run, verdict);
  }

  /** Takes the report that a repair has succeeded. */
  handleRepaired(monitor: string, tookMs: number): void {
    const run = this.monitors.find(monitor);
    if (run) this.addressRepairs.recordRepair(run.spec, tookMs);
  }

  /** Returns the verdict that counts; undefined if none does. */
  #admit({ spec, state }: MonitorRun, reported: EngineVerdict): EngineVerdict | undefined {
    if (isFailedExtraCheck(reported)) return undefined;
    const unrepaired = this.addressRepairs.admit(spec, reported);
    return unrepaired && this.serviceMaintenance.admit(state, acceptLateAnswer(spec, unrepaired));
  }
}
