/**
 * External fencing (STONITH): powers off another server when the engine orders it. It also checks periodically that
 * fencing would work, so that a revoked permission is noticed before it is needed.
 *
 * @module
 */
import { error, info, type Reason, warning } from "../../cluster/reasons.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import type { FenceConfig } from "../../config/config.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import type { Symptom } from "../../base/symptom.ts";
import { faultVerdict, sanitizeVerdict, type Verdict } from "../../plugin/verdict.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { Contexts, Subject } from "../contexts.ts";
import { failureDetailsOf, verdictDetailsOf } from "../fault_text.ts";

/** The latest finding on whether another server could be stopped. */
export interface FenceTarget {
  /** The server that would be fenced. */
  target: string;
  /**
   * The status of the latest fencing readiness check.
   *
   * @open
   */
  ready: Verdict["status"] | null;
  /** The numeric code; `baton explain` describes it. */
  code: number | null;
  /** A machine-readable name for the result of the latest readiness check. */
  symptom: string | null;
  /** The result of the latest readiness check, as text. */
  message: string;
  /** When the latest readiness check ran (ISO 8601). */
  checkedAt: string | null;
  /** True while the server is being fenced. */
  stopping: boolean;
}

/** The state of fencing, for the status. */
export interface FenceState {
  /** The type in cluster.yaml. */
  type: string;
  /**
   * The setting that determines when a failover waits for fencing.
   *
   * @open
   */
  wait: FenceConfig["wait"];
  targets: FenceTarget[];
}

/** The result of one `fence` command. */
export interface FenceAnswer extends ReportedFailure {
  server: string;
  request: number;
  /** True if the server is off for certain. */
  stopped: boolean;
}

/** Receives the results of fencing attempts and readiness checks. */
export interface FenceListener {
  /** Called once for every {@linkcode FenceRunner.fenceServer}. */
  fenced(answer: FenceAnswer): void;
  /** Writes lines into the journal. */
  record(reasons: Reason[]): void;
}

/**
 * The longest delay before the first readiness check. The delay is random, so that the servers don't all check at once.
 */
const MAX_FIRST_CHECK_DELAY_MS = 5_000;
/** The timeout of a readiness check. */
const CHECK_TIMEOUT_MS = 30_000;
/**
 * The maximum number of queued attempts for one server. The engine orders another attempt only after it has a result.
 */
const MAX_WAITING = 4;

/** Runs the configured fence plugin. If there is none, every attempt fails with a message that says so. */
export class FenceRunner {
  #states: FenceTarget[] = [];
  readonly #stop = new AbortController();
  /** The queue of attempts for each server. They run one after the other. */
  readonly #queues = new Map<string, { count: number; ended: Promise<void> }>();
  #checking: Promise<void> = Promise.resolve();
  #subject!: Subject;

  constructor(
    private fence: FenceConfig | undefined,
    others: readonly string[],
    private readonly contexts: Contexts,
    private readonly listener: FenceListener,
    /** Never fence. The engine does not order it in this mode; this is a second safeguard. */
    private readonly noPower = false,
    /**
     * Returns whether a drill isolates this server, or did so just now: then it can't know which servers are healthy.
     */
    private readonly isolated: () => boolean = () => false,
  ) {
    this.change(fence, others);
  }

  /** Applies the fence options and the servers of a new configuration. */
  change(fence: FenceConfig | undefined, others: readonly string[]): void {
    this.fence = fence;
    this.#subject = { name: "fence", options: fence?.options ?? new Map() };
    this.#states = others.map((target) =>
      this.#states.find((state) => state.target === target) ?? ({
        target,
        ready: null,
        code: null,
        symptom: null,
        message: "not checked yet",
        checkedAt: null,
        stopping: false,
      })
    );
  }

  /** The state of the fence; null if none is configured. */
  get state(): FenceState | null {
    if (!this.fence) return null;
    return { type: this.fence.type, wait: this.fence.wait, targets: this.#states.map((state) => ({ ...state })) };
  }

  /** Preloads the plugin, and starts the periodic readiness checks. */
  start(): void {
    if (this.fence) this.#checking = this.#checkLoop(this.fence);
  }

  /** Powers a server off. The result goes to the listener, exactly once and within the timeout of an attempt. */
  fenceServer(server: string, request: number): Promise<void> {
    return this.#enqueue(server, request, (answer) => this.listener.fenced(answer));
  }

  /**
   * Powers a server off for a drill. The engine gets no result: it finds out by itself that the server is unreachable.
   */
  async stopForDrill(server: string): Promise<FenceAnswer> {
    const { promise, resolve } = Promise.withResolvers<FenceAnswer>();
    await this.#enqueue(server, 0, resolve);
    return await promise;
  }

  async #enqueue(server: string, request: number, reply: (answer: FenceAnswer) => void): Promise<void> {
    const queue = this.#queues.get(server) ?? { count: 0, ended: Promise.resolve() };
    if (queue.count > MAX_WAITING) {
      return reply(failed(server, request, new Error(`${queue.count} fencing attempts are already pending`)));
    }
    this.#queues.set(server, queue);
    queue.count += 1;
    // The attempts run one at a time: the result of a later request must not rest on a state that was read before that
    // request.
    const ended = this.#attemptAfter(queue.ended, server, request, reply).finally(() => queue.count -= 1);
    queue.ended = ended.catch(() => {});
    await ended;
  }

  /** Aborts all checks and attempts. Resolves when they have ended. */
  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await Promise.all([this.#checking, ...[...this.#queues.values()].map(({ ended }) => ended)]);
  }

  async #attemptAfter(
    before: Promise<void>,
    server: string,
    request: number,
    reply: (answer: FenceAnswer) => void,
  ): Promise<void> {
    await before;
    const state = this.#states.find(({ target }) => target === server);
    if (state) state.stopping = true;
    const answer = await this.#attempt(server, request);
    if (state) state.stopping = false;
    reply(answer);
  }

  async #attempt(server: string, request: number): Promise<FenceAnswer> {
    const { fence } = this;
    try {
      if (!fence) throw internal("baton-failed", "no fence is configured in cluster.yaml");
      if (this.isolated()) {
        throw internal(
          "unreachable",
          `${this.contexts.server} did not try to fence ${server}, because a failover drill is isolating ` +
            `${this.contexts.server} or has only just ended`,
        );
      }
      if (this.noPower) throw internal("no-power", `${server} was not fenced, because this agent runs with --no-power`);
      if (!this.#states.some(({ target }) => target === server)) {
        throw internal("baton-failed", `${server} is not one of the other servers in the local cluster.yaml`);
      }
      const proof: unknown = await bounded(
        this.#stop.signal,
        fence.timeoutMs,
        (signal) => fence.plugin.stop(this.contexts.fence(this.#subject, server, signal)),
      );
      // A drop-in in plain JavaScript that forgets an `await` succeeds at once, and returns no proof.
      if (typeof proof !== "string" || proof === "") {
        throw internal("plugin-failed", `the fence plugin "${fence.type}" returned no evidence that ${server} is off`);
      }
      return { server, request, stopped: true, message: proof };
    } catch (thrown) {
      return failed(server, request, thrown);
    }
  }

  async #checkLoop(fence: FenceConfig): Promise<void> {
    const { signal } = this.#stop;
    await this.#prepare(fence);
    if (!await elapsed(Math.random() * Math.min(MAX_FIRST_CHECK_DELAY_MS, fence.intervalMs), signal)) return;
    for (let nextMs = performance.now(); !signal.aborted;) {
      for (const state of this.#states) {
        const verdict = await this.#checkReadiness(fence, state.target);
        if (signal.aborted) return;
        this.#recordReadiness(fence, state, verdict);
      }
      nextMs = Math.max(nextMs + fence.intervalMs, performance.now());
      if (!await elapsed(nextMs - performance.now(), signal)) return;
    }
  }

  /** Prepares the plugin. A failure here repeats at the first readiness check, which reports it. */
  async #prepare({ plugin }: FenceConfig): Promise<void> {
    try {
      await bounded(
        this.#stop.signal,
        CHECK_TIMEOUT_MS,
        async (signal) => await plugin.prepare?.(this.contexts.of(this.#subject, signal)),
      );
    } catch {
      // The first readiness check reports the failure.
    }
  }

  async #checkReadiness({ plugin, type, timeoutMs }: FenceConfig, target: string): Promise<Verdict> {
    try {
      const result: unknown = await bounded(
        this.#stop.signal,
        Math.min(CHECK_TIMEOUT_MS, timeoutMs),
        (signal) => plugin.ready(this.contexts.fence(this.#subject, target, signal)),
      );
      return sanitizeVerdict(type, result);
    } catch (thrown) {
      return faultVerdict(thrown);
    }
  }

  #recordReadiness({ type }: FenceConfig, state: FenceTarget, verdict: Verdict): void {
    const { status } = verdict;
    const found = verdictDetailsOf(verdict);
    const { code = null, symptom = null, message } = found;
    const changed = state.ready !== status || state.code !== code;
    Object.assign(state, { ready: status, code, symptom, message, checkedAt: new Date().toISOString() });
    if (!changed) return;
    const facts = { fence: type, peer: state.target, found };
    if (status === "normal") return this.listener.record([info({ kind: "fence-ready", ...facts })]);
    const note = status === "error" ? error : warning;
    this.listener.record([note({ kind: "fence-unready", status, ...facts })]);
  }
}

function failed(server: string, request: number, thrown: unknown): FenceAnswer {
  return { server, request, stopped: false, ...failureDetailsOf(thrown) };
}

function internal(symptom: Symptom, message: string): Fault {
  return new Fault(FAULT_CODES.internal, message, { symptom });
}
