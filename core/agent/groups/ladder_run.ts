/**
 * Runs one attempt to stop a resource, by the rules of `core/cluster/stopping/stop_ladder.ts`.
 *
 * @module
 */
import { announceDeadline, bounded, elapsed, isTimeout, timeoutError, withDeadline } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { duration } from "../../base/durations.ts";
import type { FailedStopJournalEvents } from "../../cluster/reasons/failed_stop.ts";
import type { StopFailure } from "../../cluster/stopping/executor.ts";
import { nextRung, paceOf, type StopFacts, type StopPolicy } from "../../cluster/stopping/stop_ladder.ts";
import type { StopTarget } from "./stop_target.ts";
import { StopWatch } from "./stop_watch.ts";

const DECISION_INTERVAL_MS = 100;
/** The time limits for reading the states of the processes, and for killing everything of a resource. */
const [EVIDENCE_TIMEOUT_MS, KILL_TIMEOUT_MS] = [1_000, 15_000];
/** The longest stop after a kill. It only cleans up, but a process with much memory takes a while to exit. */
const STOP_AFTER_KILL_MS = 60_000;
/** A stop is shown to operators once it has lasted this long. */
const SLOW_STOP_MS = 5_000;

type Kill = Omit<FailedStopJournalEvents<never>["stop-killed"], "group" | "resource">;

export interface LadderParts {
  policy: StopPolicy;
  target: StopTarget;
  /** Runs the resource's stop. It must end soon after `limit` aborts. */
  ask(limit: AbortSignal): Promise<StopFailure | undefined>;
  isAwaited(): boolean;
  /** Returns the `performance.now()` value beyond which no stop is extended. */
  latestMs(): number;
  report(kill: Kill): void;
}

export class LadderRun {
  readonly #beganMs = performance.now();
  readonly #watch: StopWatch;
  readonly #killed = new Set<number>();
  #untilMs: number;
  #isKillingAll = false;

  constructor(private readonly parts: LadderParts, private readonly signal: AbortSignal) {
    this.#watch = new StopWatch(parts.target, parts.policy);
    this.#untilMs = parts.policy.timeoutMs;
  }

  /** Resolves with undefined once the resource has stopped, or else with the failure. */
  async run(): Promise<(StopFailure & { isSpared?: true }) | undefined> {
    const { signal, parts: { policy, target, ask, report } } = this;
    const [timeout, ended] = [new AbortController(), new AbortController()];
    const limit = announceDeadline(AbortSignal.any([signal, timeout.signal]), () => this.#beganMs + this.#untilMs);
    const during = AbortSignal.any([limit, ended.signal]);
    const [failure] = await Promise.all([
      ask(limit).finally(() => ended.abort()),
      this.#watch.run(during),
      this.#wait(timeout, during),
    ]);
    if (!failure || signal.aborted) return failure;
    const isLate = timeout.signal.aborted || isTimeout(failure.cause);
    const rung = nextRung(policy, { ...this.#facts(), failure: isLate ? "timeout" : "error" });
    if (rung.do === "fail") return { ...failure, ...rung.isSpared && target.hasProcesses && { isSpared: true } };

    const askAgain = () => withDeadline(signal, Math.min(policy.timeoutMs, STOP_AFTER_KILL_MS), ask);
    if (!isLate && !policy.hung && await this.#endPrograms()) return await askAgain();
    this.#isKillingAll = true;
    const afterMs = Math.round(Math.min(this.#elapsedMs, this.#untilMs));
    const processes = await this.#evidence();
    if (signal.aborted) return failure;
    const hasKilled = await bounded(signal, KILL_TIMEOUT_MS, (within) => target.killAll(within)).catch(() => false);
    if (hasKilled) report({ afterMs, ...defined({ processes, message: isLate ? undefined : failure.message }) });
    // The stop command may have failed only because the hung service was killed under it.
    else if (isLate || this.#killed.size === 0) return failure;
    return await askAgain();
  }

  /** A stop command may give up while its daemon still saves data, so the daemon gets the rest of the timeout. */
  #endPrograms(): Promise<boolean> {
    const end = (within: AbortSignal) => this.parts.target.end(this.#beganMs + this.#untilMs, within);
    return bounded(this.signal, Math.max(0, this.#untilMs - this.#elapsedMs), end).catch(() => false);
  }

  /** Records the states of processes that are about to be killed, unless they were killed before. */
  async recordKill(pids: readonly number[], idleMs?: number): Promise<void> {
    if (pids.every((pid) => this.#killed.has(pid))) return;
    for (const pid of pids) this.#killed.add(pid);
    const processes = await this.#evidence(pids);
    if (this.signal.aborted) return;
    this.parts.report({ afterMs: Math.round(this.#elapsedMs), ...defined({ idleMs, processes }) });
  }

  /** Describes what a slow stop of the resource `name` waits for; undefined if it is not slow. */
  waitText(name: string): string | undefined {
    const { policy } = this.parts, facts = this.#facts();
    if (facts.elapsedMs < SLOW_STOP_MS) return undefined;
    if (this.#isKillingAll || this.#killed.size > 0) return `waiting for ${name} to end after a kill`;
    const isExtended = this.#untilMs > policy.timeoutMs;
    const limit = isExtended ? "its unit allows more time" : `timeout ${duration(policy.timeoutMs)}`;
    const pace = paceOf(policy, facts) === "stalled" ? "no progress; " : "";
    return `waiting for ${this.#watch.latest?.stopping[0] ?? name} to stop (${pace}${limit})`;
  }

  async #wait(timeout: AbortController, during: AbortSignal): Promise<void> {
    const { policy, target } = this.parts;
    while (await elapsed(Math.min(DECISION_INTERVAL_MS, this.#untilMs - this.#elapsedMs), during)) {
      const rung = nextRung(policy, this.#facts());
      if (rung.do === "wait") this.#untilMs = rung.untilMs;
      else if (rung.do === "kill-hung") {
        const { killable } = this.#watch.latest!;
        await this.recordKill(killable, policy.hung?.killAfterMs);
        if (!during.aborted) target.kill(killable);
        this.#watch.noteProgress();
      } else timeout.abort(timeoutError(Math.min(this.#elapsedMs, this.#untilMs)));
    }
  }

  /** Describes these processes; by default, all of the resource's. A failure must not prevent the kill. */
  #evidence(pids?: readonly number[]): Promise<string | undefined> {
    const { target } = this.parts;
    const read = async (within: AbortSignal): Promise<string | undefined> =>
      await target.describe(pids ?? (await target.inspect(within))?.pids ?? [], within) || undefined;
    return bounded(this.signal, EVIDENCE_TIMEOUT_MS, read).catch(() => undefined);
  }

  get #elapsedMs(): number {
    return performance.now() - this.#beganMs;
  }

  #facts(): StopFacts {
    const { latest, idleMs, allowedAtMs } = this.#watch;
    return {
      elapsedMs: this.#elapsedMs,
      idleMs,
      allowedAtMs: allowedAtMs === undefined ? undefined : allowedAtMs - this.#beganMs,
      forbidsKill: latest?.forbidsKill ?? false,
      hasKillable: (latest?.killable.length ?? 0) > 0,
      isAwaited: this.parts.isAwaited(),
      latestMs: this.parts.latestMs() - this.#beganMs,
    };
  }
}
