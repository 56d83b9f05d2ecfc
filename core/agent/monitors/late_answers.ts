/**
 * Finds out whether a working service whose checks time out still gives right answers, only late. A check is canceled
 * at its timeout, so one more runs beside the regular ones, with a longer limit.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import type { EngineVerdict } from "../../cluster/events.ts";
import type { MonitorConfig } from "../../config/config.ts";
import { observedBy } from "../../config/coverage.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { isOverdue } from "./activity.ts";

/** The time after which an answer is no longer worth having. */
const LATE_TIMEOUT_MS = 30_000;

/** The late answers of one monitor. */
export class LateAnswers {
  /** The check that is in flight. */
  #running: { abort: AbortController; ended: Promise<void> } | undefined;
  #hasPassed = false;

  constructor(
    private readonly config: MonitorConfig,
    private readonly contextOf: (signal: AbortSignal) => PluginContext,
  ) {}

  /** Takes the result of a regular check, and returns the facts to add to it. */
  async observe(verdict: EngineVerdict): Promise<Pick<EngineVerdict, "answeredLate">> {
    const { plugin, companion } = this.config;
    // Scripts, drop-ins and a resource's automatic monitor may rely on running one check at a time.
    if (!observedBy(this.config).connects || plugin.remote !== undefined || companion) return {};
    if (!isOverdue(verdict)) await this.reset();
    else if (!this.#running && verdict.activity !== undefined && verdict.activity !== "absent") {
      const abort = new AbortController();
      this.#running = { abort, ended: this.#check(abort.signal) };
    }
    return this.#hasPassed ? { answeredLate: true } : {};
  }

  /** Ends the check that is in flight, and forgets the latest result. */
  async reset(): Promise<void> {
    this.#running?.abort.abort();
    await this.#running?.ended;
    this.#hasPassed = false;
  }

  async #check(signal: AbortSignal): Promise<void> {
    const limits = { requestTimeout: LATE_TIMEOUT_MS, connectTimeout: LATE_TIMEOUT_MS };
    this.#hasPassed = await bounded(signal, LATE_TIMEOUT_MS, (within) => {
      const context = this.contextOf(within);
      return this.config.plugin.check({ ...context, options: { ...context.options, ...limits } });
    }, 0).then(({ status }) => status === "normal" || status === "warning", () => false);
    this.#running = undefined;
  }
}
