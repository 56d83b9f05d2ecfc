/**
 * The one place that decides whether a failed check counts. The agent passes on every check result ("verdict")
 * unchanged, with the facts that it has gathered. A failure is dropped if it comes from an unscheduled check, triggers
 * a repair (`repairs.ts`), or is explained by maintenance (`maintenance.ts`).
 *
 * @module
 */
import type { EngineVerdict } from "../events.ts";
import { isFailedExtraCheck } from "./evidence.ts";
import type { Maintenance } from "./maintenance.ts";
import type { MonitorRun } from "./monitor_run.ts";
import type { Monitors } from "./monitors.ts";
import type { Repairs } from "./repairs.ts";
import type { Serving } from "./serving.ts";

/** Routes each verdict through the filters to its monitor. */
export class Verdicts {
  constructor(
    private readonly monitors: Monitors,
    private readonly maintenance: Maintenance,
    private readonly repairs: Repairs,
    private readonly serving: Serving,
  ) {}

  /** Takes the result of a check. */
  receive(monitor: string, reported: EngineVerdict): void {
    const run = this.monitors.find(monitor);
    if (!run?.state.running) return this.monitors.judge(monitor, reported);
    const verdict = this.#admit(run, reported);
    // Retries, grace periods and the recovery follow in `monitor_run.ts`.
    if (verdict) this.serving.observe(run.spec, verdict, () => this.monitors.judge(monitor, verdict));
  }

  /** Takes the report that a repair has succeeded. */
  handleRepaired(monitor: string, tookMs: number): void {
    const run = this.monitors.find(monitor);
    if (run) this.repairs.recordRepair(run.spec, tookMs);
  }

  /** Returns the verdict that counts; undefined if none does. */
  #admit({ spec, state }: MonitorRun, reported: EngineVerdict): EngineVerdict | undefined {
    if (isFailedExtraCheck(reported)) return undefined;
    const unrepaired = this.repairs.admit(spec, reported);
    return unrepaired && this.maintenance.admit(state, unrepaired);
  }
}
