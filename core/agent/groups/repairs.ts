/**
 * Repairs an address in place when its monitor finds that somebody has changed it in the cloud. Nothing stops, so the
 * clients keep their connections. The repair is part of the check: the engine gets the result of a second look, or the
 * original error if the repair has failed.
 *
 * ## Why a repair can't take the address from the next active server
 *
 * A repair repeats the cloud call of a start, under the same rules (`GroupOrders.repair`):
 *
 * 1. It begins only while the whole group is up here, with a lease, and no order has been given since.
 * 2. Each call checks the lease again when its connection is up (`core/aws/lease.ts`).
 * 3. The dead man's switch learns first that it must not release the group. That lasts until the repair has ended and
 *    every call has had its answer or its time.
 * 4. A planned stop, and so the release, waits for the repair to end. Self-fencing aborts it.
 *
 * A frozen group belongs to its operator, and is not repaired.
 *
 * @module
 */
import { remainingMs, until } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { type Reason, warning } from "../../cluster/reasons.ts";
import type { MonitorConfig } from "../../config/config.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import type { Verdict } from "../../plugin/verdict.ts";
import { saidOf } from "../fault_text.ts";

/** The timeout of a repair, and so the longest time that a planned stop waits for one. */
const REPAIR_MS = 5_000;
/** This many repairs within an hour mean that something keeps undoing them. */
const [CONTESTED, HOUR_MS] = [3, 3_600_000];

export interface RepairParts {
  /** Returns the epoch of a group that is online here and not frozen. */
  epoch(group: string): number | undefined;
  /** Resolves with false if the group allows no repair now. */
  repair(group: string, resource: string, timeoutMs: number): Promise<boolean>;
  record(reasons: readonly Reason[]): void;
}

/** Returns the monitor with a check that repairs what it can. */
export function withRepair(monitor: MonitorConfig, parts: RepairParts): MonitorConfig {
  if (!monitor.repairs) return monitor;
  const repairing = new RepairingCheck(monitor, monitor.repairs, parts);
  return { ...monitor, plugin: { ...monitor.plugin, check: (context) => repairing.check(context) } };
}

class RepairingCheck {
  #epoch: number | undefined;
  #passedMs: number | undefined;
  /** The errors since the latest pass or repair. */
  #errors: { count: number; sinceMs: number } | undefined;
  #repairs: { atMs: number; found: Verdict }[] = [];

  constructor(
    private readonly monitor: MonitorConfig,
    private readonly target: NonNullable<MonitorConfig["repairs"]>,
    private readonly parts: RepairParts,
  ) {}

  async check(context: PluginContext): Promise<Verdict> {
    const found = await this.#look(context);
    const isRepaired = found.status === "error" && await this.#repair(found, context.signal);
    const verdict = isRepaired ? await this.#look(context) : found;
    this.#repairs = this.#repairs.filter(({ atMs }) => performance.now() - atMs < HOUR_MS);
    if (verdict.status !== "normal" || this.#repairs.length < CONTESTED) return verdict;
    // To give up would leave the clients without the address, and a failover would not end the conflict.
    const latest = this.#repairs.at(-1)!.found;
    return {
      ...defined({ code: latest.code, symptom: latest.symptom }),
      status: "warning",
      message: `Baton had to restore the AWS settings of ${this.target.resource} ${this.#repairs.length} times ` +
        "within an hour: use CloudTrail to find what keeps changing them " +
        `(if it is Terraform, set ignore_changes). Latest error: ${latest.message}`,
    };
  }

  async #look(context: PluginContext): Promise<Verdict> {
    const startedMs = performance.now();
    const verdict = await this.monitor.plugin.check(context);
    const epoch = this.parts.epoch(this.target.group);
    if (epoch !== this.#epoch) this.#passedMs = this.#errors = undefined;
    this.#epoch = epoch;
    if (verdict.status === "error") (this.#errors ??= { count: 0, sinceMs: startedMs }).count += 1;
    else if (verdict.status !== "unknown") [this.#passedMs, this.#errors] = [startedMs, undefined];
    return verdict;
  }

  async #repair(found: Verdict, signal: AbortSignal): Promise<boolean> {
    const { group, resource, symptoms, tolerated } = this.target;
    const { code, symptom = "", message } = found;
    const [epoch, passedMs, { count, sinceMs }] = [this.#epoch, this.#passedMs, this.#errors!];
    if (signal.aborted || epoch === undefined || count <= tolerated || !symptoms.includes(symptom)) return false;
    const facts = { group, resource, monitor: this.monitor.name };
    const beganMs = performance.now();
    try {
      // A slow repair must not turn a certain error into a timeout of the check.
      const timeoutMs = Math.min(REPAIR_MS, (remainingMs(signal) ?? Infinity) / 2);
      if (!await until(this.parts.repair(group, resource, timeoutMs), signal)) return false;
    } catch (error) {
      const isNews = count === tolerated + 1 && !signal.aborted;
      if (isNews) this.parts.record([warning({ kind: "repair-failed", ...facts, failure: saidOf(error) })]);
      return false;
    }
    const atMs = performance.now();
    this.#errors = undefined;
    this.#repairs.push({ atMs, found });
    this.parts.record([warning({
      kind: "repaired",
      ...facts,
      epoch,
      failure: { ...defined({ code }), symptom, message },
      passedAgoMs: passedMs === undefined ? null : Math.round(atMs - passedMs),
      failedAgoMs: Math.round(atMs - sinceMs),
      tookMs: Math.round(atMs - beganMs),
    })]);
    return true;
  }
}
