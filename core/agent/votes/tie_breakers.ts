/**
 * Probes the tie-breakers (ping, TCP or HTTP targets that give a vote to any server that reaches them). It does so
 * continuously, not only when they are needed, so that a dead one is noticed in advance. Their results are combined
 * into one, because together they have one vote (the engine has the rule). Each one's result is shown in the status,
 * and logged when it changes.
 *
 * @module
 */
import { bounded, elapsed } from "../../base/deadline.ts";
import { formatWithCode } from "../../cluster/numbers.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import type { ClusterConfig, QuorumConfig } from "../../config/config.ts";
import { sanitizeVerdict } from "../../plugin/verdict.ts";
import type { Contexts } from "../contexts.ts";
import { failureDetailsOf, faultText, verdictDetailsOf } from "../fault_text.ts";

/** The latest answer of one tie-breaker. */
export interface TieBreakerState {
  /** The name in cluster.yaml. */
  name: string;
  /** The type in cluster.yaml. */
  type: string;
  /** True if the witness or tie-breaker is reachable; null if not contacted yet. */
  reached: boolean | null;
  /** The response of the witness or tie-breaker, or why there was none. */
  message: string;
  /** The failure of the latest request; null if it succeeded. */
  failure: ReportedFailure | null;
}

/** Gets the answers of the tie-breakers. Times are on the clock that the tie-breakers were given, in milliseconds. */
export interface TieBreakerListener {
  /** Receives the combined result, after every probe that contributes to it. */
  answer(startedMs: number, reached: boolean, message: string): void;
  /** Writes lines into the journal: one for each change of one of several tie-breakers. */
  record(reasons: Reason[]): void;
}

/** The time in which new tie-breakers have to answer before they replace the former ones. */
const FIRST_ANSWER_TIMEOUT_MS = 10_000;

type ProberConfig = Pick<ClusterConfig, "quorum" | "tieBreaker"> & Partial<Pick<ClusterConfig, "timing">>;

/** The tie-breakers of one agent. */
export class TieBreakers {
  #prober: Prober;
  /** Resolves when the probes of replaced tie-breakers have ended. */
  #ending: Promise<unknown> = Promise.resolve();

  constructor(
    config: ProberConfig,
    private readonly contexts: Contexts,
    private readonly listener: TieBreakerListener,
    /**
     * The engine's clock. The engine compares these times with its own, also after the system's clock has gone back.
     */
    private readonly nowMs: () => number = () => performance.now(),
    /** Returns the current heartbeat interval. If absent, the configured one applies. */
    private readonly heartbeatMs?: () => number,
  ) {
    this.#prober = new Prober(config, contexts, listener, nowMs, heartbeatMs);
  }

  get states(): TieBreakerState[] {
    return this.#prober.states;
  }

  start(): void {
    this.#prober.start();
  }

  async close(): Promise<void> {
    await Promise.all([this.#prober.close(), this.#ending]);
  }

  /**
   * Starts probing the tie-breakers of a new configuration alongside the current ones. Resolves once they have
   * responded, and rejects if they don't within `withinMs`. Nothing changes until `commit` is called: a server that
   * needs its tie-breaker must not lose it to a misspelt name.
   */
  async stage(
    config: Pick<ClusterConfig, "quorum" | "tieBreaker">,
    signal: AbortSignal,
    withinMs = FIRST_ANSWER_TIMEOUT_MS,
  ): Promise<StagedTieBreakers> {
    const firstAnswers = new HeldAnswers(this.listener);
    const next = new Prober(config, this.contexts, firstAnswers, this.nowMs, this.heartbeatMs);
    next.start();
    const drop = () => next.close();
    try {
      await bounded(signal, withinMs, () => firstAnswers.reached);
    } catch {
      await drop();
      signal.throwIfAborted();
      throw new Error(
        `${this.contexts.server} can't reach the new tie-breakers (${firstAnswers.latestMessage}), so the previous ones stay in use`,
      );
    }
    const commit = () => {
      const before = this.#prober.close();
      this.#ending = Promise.all([this.#ending, before]);
      this.#prober = next;
      firstAnswers.startForwarding();
    };
    return { commit, drop };
  }
}

/** Tie-breakers that have answered and do not count yet. */
export interface StagedTieBreakers {
  /** Makes them count from now on, and stops probing the previous ones. */
  commit(): void;
  /** Stops probing them, because they are not needed. */
  drop(): Promise<void>;
}

/** Holds back the results of new tie-breakers until they count. */
class HeldAnswers implements TieBreakerListener {
  readonly reached: Promise<void>;
  latestMessage = "no response yet";
  #reached: () => void = () => {};
  #latest: Parameters<TieBreakerListener["answer"]> | null = null;
  #counts = false;

  constructor(private readonly listener: TieBreakerListener) {
    this.reached = new Promise((resolve) => this.#reached = resolve);
  }

  answer(startedMs: number, reached: boolean, message: string): void {
    if (this.#counts) return this.listener.answer(startedMs, reached, message);
    this.#latest = [startedMs, reached, message];
    this.latestMessage = message.replace(/\.$/, "");
    if (reached) this.#reached();
  }

  record(reasons: Reason[]): void {
    this.listener.record(reasons);
  }

  /** Forwards the latest result and all that follow. */
  startForwarding(): void {
    this.#counts = true;
    if (this.#latest) this.listener.answer(...this.#latest);
  }
}

/** The probe loops of one configuration's tie-breakers. */
class Prober {
  readonly states: TieBreakerState[];
  readonly #tieBreakers: readonly QuorumConfig[];
  /**
   * Returns the factor by which the probe intervals are shortened, because the leases in use may still be shorter than
   * configured.
   */
  readonly #intervalFactor: () => number;
  readonly #answer: CombinedAnswer;
  readonly #stop = new AbortController();
  #ended: Promise<unknown> = Promise.resolve();

  constructor(
    { quorum, tieBreaker, timing }: ProberConfig,
    private readonly contexts: Contexts,
    private readonly listener: TieBreakerListener,
    private readonly nowMs: () => number,
    heartbeatMs?: () => number,
  ) {
    this.#intervalFactor = () => timing && heartbeatMs ? Math.min(1, heartbeatMs() / timing.intervalMs) : 1;
    this.#tieBreakers = quorum;
    this.#answer = new CombinedAnswer(quorum.map(({ name }) => name), tieBreaker);
    this.states = quorum.map(({ name, type }) => ({
      name,
      type,
      reached: null,
      message: "not checked yet",
      failure: null,
    }));
  }

  start(): void {
    this.#ended = Promise.all(
      this.#tieBreakers.map((tieBreaker, index) => this.#loop(tieBreaker, this.states[index]!)),
    );
  }

  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await this.#ended;
  }

  async #loop(tieBreaker: QuorumConfig, state: TieBreakerState): Promise<void> {
    const { signal } = this.#stop;
    for (let nextMs = this.nowMs(); !signal.aborted;) {
      const startedMs = this.nowMs();
      const { message, failure } = await this.#probe(tieBreaker);
      const reached = failure === null;
      if (signal.aborted) return;
      this.#changed(state, message, failure);
      const combined = this.#answer.add({ name: tieBreaker.name, startedMs, endedMs: this.nowMs(), reached, message });
      if (combined) this.listener.answer(combined.startedMs, combined.reached, combined.message);
      nextMs = Math.max(nextMs + tieBreaker.intervalMs * this.#intervalFactor(), this.nowMs());
      if (!await elapsed(nextMs - this.nowMs(), signal)) return;
    }
  }

  /**
   * Notes the answer of one tie-breaker. If it is the only one, its answer is the combined one, which is reported
   * already.
   */
  #changed(state: TieBreakerState, message: string, failure: ReportedFailure | null): void {
    const before = state.reached;
    const reached = failure === null;
    Object.assign(state, { reached, message, failure });
    if (before === reached || this.states.length === 1) return;
    const { name } = state;
    this.listener.record([
      reached
        ? info({ kind: "tie-breaker-reached", name, again: before !== null, message })
        : warning({ kind: "tie-breaker-lost", name, failure }),
    ]);
  }

  async #probe(tieBreaker: QuorumConfig): Promise<Pick<TieBreakerState, "message" | "failure">> {
    try {
      const subject = { name: tieBreaker.name, options: tieBreaker.options };
      const result: unknown = await bounded(
        this.#stop.signal,
        tieBreaker.timeoutMs,
        (signal) => tieBreaker.plugin.probe(this.contexts.of(subject, signal)),
      );
      const verdict = sanitizeVerdict(tieBreaker.type, result);
      const { status, message } = verdict;
      if (status === "normal") return { message, failure: null };
      const failure = verdictDetailsOf(verdict);
      return { message: failure.code === undefined ? message : formatWithCode(failure.code, message), failure };
    } catch (error) {
      return { message: faultText(error), failure: failureDetailsOf(error) };
    }
  }
}

// How the results of several tie-breakers are combined:
//
// With `any`, each successful probe is a success, and there is a failure only if all tie-breakers are unreachable.
//
// With `all`, there is a success if the latest probe of each one succeeded. It counts from the oldest of these probes,
// because that is the latest moment at which all were known to be reachable. After a failure, probes from before it
// don't count: the engine treats the following successes as an unbroken run, and an older probe would make that run
// begin before the gap.

/** The result of one probe of one tie-breaker. Times are on this server's clock, in milliseconds. */
export interface TieBreakerAnswer {
  name: string;
  startedMs: number;
  endedMs: number;
  reached: boolean;
  message: string;
}

/** The combined answer of the tie-breakers. */
export interface CombinedResult {
  /** The time from which the answer counts. */
  startedMs: number;
  reached: boolean;
  message: string;
}

/** Keeps the latest answer of each tie-breaker. */
export class CombinedAnswer {
  readonly #latest = new Map<string, TieBreakerAnswer>();
  /** When a probe last failed. */
  #lastFailureMs = -Infinity;

  constructor(private readonly tieBreakers: readonly string[], private readonly mode: "any" | "all") {}

  /** Adds an answer. Returns the combined answer, or undefined if there is none yet. */
  add(answer: TieBreakerAnswer): CombinedResult | undefined {
    this.#latest.set(answer.name, answer);
    if (!answer.reached) this.#lastFailureMs = answer.endedMs;
    return this.mode === "any" ? this.#any(answer) : this.#all(answer);
  }

  #any(answer: TieBreakerAnswer): CombinedResult | undefined {
    const { startedMs, reached } = answer;
    // A tie-breaker that has not been probed yet may still respond. If it does not, its own failure is added later.
    const othersMayRespond = this.tieBreakers.some((name) =>
      name !== answer.name && this.#latest.get(name)?.reached !== false
    );
    return reached || !othersMayRespond ? { startedMs, reached, message: joinMessages([answer]) } : undefined;
  }

  #all({ startedMs }: TieBreakerAnswer): CombinedResult | undefined {
    const known = this.tieBreakers.flatMap((name) => this.#latest.get(name) ?? []);
    const silent = known.filter(({ reached }) => !reached);
    if (silent.length > 0) return { startedMs, reached: false, message: joinMessages(silent) };
    if (known.length < this.tieBreakers.length) return undefined;
    const oldestMs = Math.min(...known.map((answer) => answer.startedMs));
    return oldestMs < this.#lastFailureMs
      ? undefined
      : { startedMs: oldestMs, reached: true, message: joinMessages(known) };
  }
}

function joinMessages(answers: readonly TieBreakerAnswer[]): string {
  return answers.map(({ name, message }) => `${name}: ${message}`).join("; ");
}
