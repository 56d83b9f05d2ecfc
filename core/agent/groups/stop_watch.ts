/**
 * Measures the progress of a stop: I/O at the rates that also count as work for a check, or the exit of one of the
 * service's processes. In a hung service an exit means nothing, because only its idle workers still react. The
 * checkpoint of a Windows service counts too, because its counters miss mapped files, and may be absent.
 *
 * @module
 */
import { elapsed, until } from "../../base/deadline.ts";
import type { StopPolicy } from "../../cluster/stopping/stop_ladder.ts";
import type { ProcessIo } from "../../os/linux/process_io.ts";
import type { StoppingService } from "../../os/service_control.ts";
import { BUSY_RATES } from "../monitors/activity.ts";
import type { StopTarget } from "./stop_target.ts";

/** The longest interval between two samples. Most healthy services have stopped before their first one. */
const [HUNG_INTERVAL_MS, HEALTHY_INTERVAL_MS] = [500, 2_000];
/** I/O counts once it is this far ahead of the rates for work, so that the flush of a log buffer does not. */
const MIN_LEAD_MS = 1_000;
const NO_IO: ProcessIo = { diskBytes: 0, readBytes: 0 };

export class StopWatch {
  latest: StoppingService | undefined;
  /** When the service manager was last seen waiting for the service, as a value of `performance.now()`. */
  allowedAtMs: number | undefined;
  #counters: { io: ProcessIo; atMs: number } | undefined;
  #progressMs = 0;
  #leadMs = 0;
  /** The processes of the first sample that are left. A script may start and end others for ever. */
  #original: ReadonlySet<number> | undefined;

  constructor(private readonly target: Pick<StopTarget, "inspect" | "ioOf">, private readonly policy: StopPolicy) {}

  /** The time without progress that the samples cover; undefined if progress can't be measured. */
  get idleMs(): number | undefined {
    return this.#counters && Math.max(0, this.#counters.atMs - this.#progressMs);
  }

  noteProgress(): void {
    this.#progressMs = performance.now();
    this.#leadMs = 0;
  }

  /** Takes samples until `signal` aborts: one at a time, so that reads that hang can't use up the runtime's threads. */
  async run(signal: AbortSignal): Promise<void> {
    const { hung, timeoutMs } = this.policy;
    const intervalMs = hung
      ? Math.min(HUNG_INTERVAL_MS, hung.killAfterMs / 4)
      : Math.min(HEALTHY_INTERVAL_MS, timeoutMs / 8);
    for (let waitMs = hung ? 0 : intervalMs; await elapsed(waitMs, signal);) {
      // The counters are cumulative, so the next sample makes up for one that fails.
      await until(this.#sample(signal), signal).catch(() => {});
      const killInMs = this.#progressMs + (hung?.killAfterMs ?? Infinity) - performance.now();
      waitMs = killInMs > 0 ? Math.min(intervalMs, killInMs) : intervalMs;
    }
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const service = await this.target.inspect(signal);
    const measured = service?.isComplete ? await this.target.ioOf(service.pids, signal) : undefined;
    const checkpoint = service?.isComplete ? service.checkpoint : undefined;
    const hasAdvanced = checkpoint !== undefined && checkpoint !== this.latest?.checkpoint;
    const io = measured ?? (checkpoint === undefined ? undefined : NO_IO);
    const [before, atMs, pids] = [this.#counters, performance.now(), new Set(service?.pids)];
    // Each part of a service gets its own time, from when it is asked to stop.
    if (before && service?.stopping.some((unit) => !this.latest?.stopping.includes(unit))) {
      this.#progressMs = Math.max(this.#progressMs, before.atMs);
    }
    this.latest = service;
    this.#counters = io && { io, atMs };
    if (service?.stopping.length) this.allowedAtMs = atMs;
    const hasShrunk = !this.policy.hung && this.#original?.isSubsetOf(pids) === false;
    this.#original = this.#original?.intersection(pids) ?? pids;
    if (!io || !before || hasShrunk || hasAdvanced) return this.noteProgress();
    const workMs = (key: keyof ProcessIo): number => 1_000 * (io[key] - before.io[key]) / BUSY_RATES[key];
    const gainMs = Math.max(workMs("diskBytes"), workMs("readBytes")) - (atMs - before.atMs);
    this.#leadMs = Math.max(0, this.#leadMs + gainMs);
    if (this.#leadMs >= MIN_LEAD_MS) this.noteProgress();
  }
}
