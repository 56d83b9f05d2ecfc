/**
 * Polls the local replica of one group's mirror disk, reports its state to the engine, and executes the engine's
 * orders.
 *
 * The engine decides from the order of these reports which server may use the data, so the polls run one at a time. If
 * the mirror begins to hold back writes during a poll, the result is discarded: it may have seen the other replica
 * before its loss. DRBD then runs a *handler*, a program that asks this agent whether writes may resume.
 *
 * The plugin contract calls a replica a `copy` and a poll a `look`. `together` lists the servers whose replicas are
 * connected and in sync, and `frozen` means that writes are held back.
 *
 * @module
 */
import type { Replica } from "../../cluster/replicas/replica.ts";
import type { Event } from "../../cluster/events.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import type { ResourceConfig } from "../../config/config.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import type { CopyLook, MirroredData } from "../../plugin/mirrored.ts";
import { failureDetailsOf } from "../../agent/fault_text.ts";
import type { ResumeRequests } from "./resume_requests.ts";
import { localTime } from "../../base/local_time.ts";

/** The polling interval while nothing changes in the mirror's directory. Each poll spawns processes. */
const POLL_INTERVAL_MS = 5_000;
/** The interval at which missing parts of the mirror are brought up. */
const BRING_UP_INTERVAL_MS = 15_000;
/** The delay before an order is retried. */
const RETRY_DELAY_MS = 1_000;
/** The timeout for a poll or an order. */
const CALL_TIMEOUT_MS = 15_000;
const BRING_UP_TIMEOUT_MS = 120_000;
/** The time within which a handler must exit after its request was granted. */
const HANDLER_EXIT_TIMEOUT_MS = 5_000;

type Mirror = MirroredData<PluginContext>;

/** The parts of the agent that a runner uses. */
export interface ReplicaRunnerParts {
  resource: ResourceConfig;
  resumeRequests: ResumeRequests;
  /** Returns the context of a call of the resource. */
  context(resource: ResourceConfig, signal: AbortSignal): PluginContext;
  handle(event: Event): void;
  /** Resolves when no removed mirror is left that could use the same partition or device. */
  cleared: Promise<void>;
  /** Reports a failed call of the mirror. */
  reportFailure(failure: ReportedFailure): void;
}

/** A period in which the mirror holds back writes, because it has lost the other replica. */
interface WriteHold {
  number: number;
  lostAt: string;
  /** The ids of the handlers that have requested to resume writes (`resume_requests.ts`). */
  handlerIds: readonly string[];
}

/** Runs the mirror of one group. */
export class ReplicaRunner {
  #resource: ResourceConfig;
  #hold: WriteHold | undefined;
  /** The number of holds so far. */
  #holds = 0;
  #volume = "";
  /** The servers whose replicas were in sync at the latest successful poll. */
  #together: readonly string[] = [];
  /** The latest report, as JSON. If empty, the result of the next poll is always reported. */
  #reported = "";
  /** A call -> its latest failure, which is reported once. */
  readonly #failures = new Map<unknown, string>();
  #polls: Promise<unknown> = Promise.resolve();
  #pollSoon = new AbortController();
  #bringUpSoon = new AbortController();

  constructor(private readonly parts: ReplicaRunnerParts) {
    this.#resource = parts.resource;
  }

  /** Switches to new options of the resource. */
  change(resource: ResourceConfig): void {
    this.#resource = resource;
  }

  /** Brings the mirror up and polls it until `signal` aborts. The mirror itself keeps running after that. */
  async run(signal: AbortSignal): Promise<void> {
    const { resumeRequests } = this.parts;
    await resumeRequests.open();
    try {
      await Promise.all([
        resumeRequests.watch(() => this.#pollSoon.abort(), signal),
        this.#keepUp(signal),
        this.#keepPolling(signal),
      ]);
    } finally {
      await resumeRequests.close();
    }
  }

  /** Brings the mirror up at once. Self-fencing may have detached the disk, and the group has no standby until it is back. */
  selfFenced(): void {
    this.#bringUpSoon.abort();
  }

  /** Resumes the writes that the mirror holds back in hold number `held`. A later hold needs its own order. */
  async resumeWrites(held: number, signal: AbortSignal): Promise<void> {
    while (this.#hold?.number === held && !signal.aborted) {
      await this.parts.resumeRequests.allow(this.#hold.handlerIds, HANDLER_EXIT_TIMEOUT_MS, signal);
      await this.#enqueue(() => this.#release(held, signal));
      if (this.#hold?.number === held) await elapsed(RETRY_DELAY_MS, signal);
    }
  }

  /**
   * Resumes writes right after a poll that has seen no later loss, because the mirror can't distinguish one loss from
   * another.
   */
  async #release(held: number, signal: AbortSignal): Promise<void> {
    await this.#pollNow(signal);
    if (this.#hold?.number !== held || signal.aborted) return;
    await this.#call(resumeWrites, CALL_TIMEOUT_MS, signal);
    await this.#pollNow(signal);
  }

  /** Marks the local replica as outdated. If that changes nothing, the next poll lets the engine decide again. */
  async outdate(signal: AbortSignal): Promise<void> {
    const before = this.#reported;
    await this.#call(outdate, CALL_TIMEOUT_MS, signal);
    await this.#poll(signal);
    // The mirror may not have noticed yet that the other replica is lost. The engine issues an order only once per
    // report.
    if (this.#reported === before) this.#reported = "";
  }

  async #keepUp(signal: AbortSignal): Promise<void> {
    await this.parts.cleared;
    while (!signal.aborted) {
      this.#bringUpSoon = new AbortController();
      await this.#call(bringUp, BRING_UP_TIMEOUT_MS, signal);
      await elapsed(BRING_UP_INTERVAL_MS, AbortSignal.any([signal, this.#bringUpSoon.signal]));
    }
  }

  async #keepPolling(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#pollSoon = new AbortController();
      await this.#poll(signal);
      await elapsed(POLL_INTERVAL_MS, AbortSignal.any([signal, this.#pollSoon.signal]));
    }
  }

  #poll(signal: AbortSignal): Promise<unknown> {
    return this.#enqueue(() => this.#pollNow(signal));
  }

  /** Runs `work` after all earlier polls, and before all later ones. */
  #enqueue(work: () => Promise<void>): Promise<unknown> {
    return this.#polls = this.#polls.then(work);
  }

  async #pollNow(signal: AbortSignal): Promise<void> {
    const { resumeRequests } = this.parts;
    while (!signal.aborted) {
      const before = await resumeRequests.pending();
      const seen = await this.#call(readState, CALL_TIMEOUT_MS, signal);
      const handlerIds = await resumeRequests.pending();
      if (signal.aborted) return;
      if (handlerIds.every((id) => before.includes(id))) return this.#report(seen, handlerIds);
    }
  }

  #report(state: CopyLook | undefined, handlerIds: readonly string[]): void {
    const known = this.#hold?.handlerIds ?? [];
    if (handlerIds.some((id) => !known.includes(id)) || (state?.frozen && !this.#hold)) {
      this.#hold = { number: ++this.#holds, lostAt: localTime(Date.now()), handlerIds };
    } else if (state && !state.frozen && handlerIds.length === 0) this.#hold = undefined;
    this.#volume = state?.volume ?? this.#volume;
    // No poll has succeeded yet. Peers reject a heartbeat without a volume name, and would take a made-up one for a new
    // volume.
    if (this.#volume === "") return;
    const together = this.#hold ? [] : state?.together ?? [];
    const replica: Replica = {
      volume: this.#volume,
      state: state?.state ?? "unknown",
      // No replica is in sync with a failed disk. But those that were may have acknowledged writes that it has missed.
      together: state?.state === "diskless" ? this.#together : together,
      ...(state?.resynced && !this.#hold ? { resynced: true } : {}),
      ...(state?.failedIdle ? { failedIdle: true } : {}),
      ...(this.#hold ? { held: this.#hold.number, lostAt: this.#hold.lostAt } : {}),
    };
    if (state) this.#together = together;
    const text = JSON.stringify(replica);
    if (text === this.#reported) return;
    this.#reported = text;
    this.parts.handle({ type: "copy", group: this.#resource.group, copy: replica });
  }

  /** Calls the mirror. Returns undefined if that fails, and reports a new failure. */
  async #call<T>(
    what: (mirror: Mirror, context: PluginContext) => Promise<T>,
    withinMs: number,
    signal: AbortSignal,
  ) {
    const resource = this.#resource;
    try {
      const done = await bounded(
        signal,
        withinMs,
        (within) => what(resource.plugin.mirrored!, this.parts.context(resource, within)),
      );
      this.#failures.delete(what);
      return done;
    } catch (thrown) {
      const failure = failureDetailsOf(thrown);
      if (!signal.aborted && this.#failures.get(what) !== failure.message) {
        this.#failures.set(what, failure.message);
        this.parts.reportFailure(failure);
      }
      return undefined;
    }
  }
}

const bringUp = (mirror: Mirror, context: PluginContext) => mirror.bringUp(context);
const readState = (mirror: Mirror, context: PluginContext) => mirror.look(context);
const outdate = (mirror: Mirror, context: PluginContext) => mirror.outdate(context);
const resumeWrites = (mirror: Mirror, context: PluginContext) => mirror.resumeWrites(context);
