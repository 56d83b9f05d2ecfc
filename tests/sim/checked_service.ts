/**
 * A simulated service whose check runs at its configured interval. The service and the check can break independently.
 */
import type { Command, EngineVerdict } from "../../core/cluster/events.ts";
import { keptBecause } from "../../core/cluster/recovery/assessment.ts";
import { saysBusy } from "../../core/cluster/recovery/evidence.ts";
import { GRACE_CHECK_DELAY } from "../../core/cluster/recovery/grace.ts";
import type { MonitorSpec } from "../../core/cluster/spec.ts";
import type { Server, WorldView } from "../../core/simulation/world_view.ts";
import { Services } from "../../core/simulation/services.ts";

/** A monitor with the times that only an agent knows. */
export type TimedMonitor = MonitorSpec & { intervalMs: number; timeoutMs: number };

/** The way in which a check fails. */
export type CheckFault = Pick<EngineVerdict, "symptom" | "activity" | "timedOut" | "isStorageHung" | "answeredLate">;

export const [GROUP, APP, VIP] = ["failover1", "app1", "vip1"];
export const REFUSED: CheckFault = { symptom: "connection-refused" };
export const HANGS: CheckFault = { symptom: "too-slow", timedOut: true };

/** The service of {@linkcode GROUP}. */
export class CheckedService extends Services {
  /** All starts so far. */
  readonly starts: { server: string; atMs: number }[] = [];
  /** Server -> a fault that no restart cures. */
  readonly broken = new Map<string, CheckFault>();
  /** A fault of the check on every server. */
  checkFault: CheckFault | undefined;
  /** A crash of the running service. The next start takes `takesMs`, and meanwhile the check reports `shows`. */
  recovery: { takesMs: number; shows: CheckFault } | undefined;
  #starting = { untilMs: 0, shows: REFUSED };
  readonly #loops = new Map<Server, { grace: boolean }>();

  constructor(private readonly worldView: WorldView, readonly monitor: TimedMonitor, readonly usualMs: number) {
    super(worldView);
  }

  /**
   * The recovery stories (`recovery.ts`) check this service instead, because it may be served without a passed check.
   */
  override afterStep(): void {}

  override onCommand(machine: Server, command: Command): void {
    if (command.do === "activate" && command.resource === APP) {
      const { takesMs = this.usualMs, shows = REFUSED } = this.recovery ?? {};
      this.recovery = undefined;
      this.#starting = { untilMs: this.worldView.nowMs + takesMs, shows };
      this.starts.push({ server: machine.name, atMs: this.worldView.nowMs });
    }
    if (command.do !== "monitor") return;
    const running = machine.monitors.has(command.monitor) ? this.#loops.get(machine) : undefined;
    if (!command.run) this.#loops.delete(machine);
    else if (running) running.grace = command.grace ?? false;
    else this.#loop(machine, { grace: command.grace ?? false });
  }

  /** Returns the server that serves clients and reports the group online; undefined if there is none. */
  servedBy(): Server | undefined {
    return this.worldView.machines.find((machine) => {
      if (machine.engine?.queries.status(GROUP) !== "online" || !machine.isResourceUp(GROUP, VIP)) return false;
      const { status, condition } = machine.engine.state().monitors[0]!;
      return !this.#faultOn(machine) && (status !== "error" || keptBecause({ condition }) || machine.isPrevious);
    });
  }

  #faultOn({ name }: Server): CheckFault | undefined {
    if (this.recovery) return REFUSED;
    return this.broken.get(name) ?? (this.worldView.nowMs < this.#starting.untilMs ? this.#starting.shows : undefined);
  }

  #loop(machine: Server, loop: { grace: boolean }): void {
    const { name: monitor, intervalMs, timeoutMs } = this.monitor, { runId } = machine;
    this.#loops.set(machine, loop);
    const check = (): void => {
      const fault = this.#faultOn(machine) ?? this.checkFault;
      const took = { ms: fault?.timedOut ? timeoutMs : 0, ofMs: timeoutMs };
      const isBusy = saysBusy({ status: "warning", ...fault });
      const status = !fault ? "normal" : fault.timedOut ? "unknown" : isBusy ? "warning" : "error";
      machine.after(took.ms, () => {
        if (runId !== machine.runId || this.#loops.get(machine) !== loop) return;
        machine.deliver({ type: "verdict", monitor, verdict: { status, message: status, took, ...fault } });
        machine.after(
          Math.min(Math.max(0, intervalMs - took.ms), loop.grace ? GRACE_CHECK_DELAY.mostMs : Infinity),
          check,
        );
      });
    };
    machine.after(0, check);
  }
}
