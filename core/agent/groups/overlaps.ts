/**
 * Runs the work that overlaps a group's sequential starts, to shorten an outage:
 *
 * - *Preactivation*: the part of an address's start that clients can't see, such as a probe or a route.
 * - *Unfinished starts*: a service already listens, but its start job is still running.
 * - Follow-up work that no start waits for.
 *
 * `core/cluster/groups/overlap.ts` has the rules and their proof.
 *
 * @module
 */
import { later, onAbort } from "../../base/callbacks.ts";
import { bounded, timeoutError, until } from "../../base/deadline.ts";
import type { Failure } from "../../cluster/events.ts";

/**
 * The timeout of overlapping work other than starts, and how long a preactivation stays valid. A start that takes
 * longer gains little from the preactivation, and another machine may have taken the address meanwhile.
 */
const OVERLAP_TIMEOUT_MS = 15_000;
/** How long a start may rely on an early probe. The handover may have been called off since. */
const EARLY_PROBE_TTL_MS = 2_000;
/** The limit of an extended start, as a multiple of its timeout. No recovery runs before the start has ended. */
const MAX_START_EXTENSION = 5;
const EXTENSION_STEP_MS = 1_000;

type Work<Result> = (signal: AbortSignal) => Promise<Result>;

/** A start whose service is usable before the start has finished. */
export interface UnfinishedStart {
  finished: Promise<Failure | undefined>;
}

/** The overlapping work of one group. */
export class Overlaps {
  #abortStarts = new AbortController();
  #abortPreactivations = new AbortController();
  #abortFollowUps = new AbortController();
  /** Each resolves with the time until which it is valid. */
  readonly #preactivations = new Map<string, Promise<number>>();
  /** The same for early probes. */
  readonly #probes = new Map<string, Promise<number>>();
  readonly #starts = new Set<Promise<unknown>>();
  #ended: Promise<unknown> = Promise.resolve();

  /** `isCloudQuiet` returns whether all changes that were sent for the group have succeeded. */
  constructor(private readonly isCloudQuiet: () => boolean) {}

  get hasUnfinishedStart(): boolean {
    return this.#starts.size > 0;
  }

  /** Begins to preactivate a resource, unless that has begun. After a failure, its start does everything itself. */
  preactivate(resource: string, work: Work<boolean>): void {
    if (this.#preactivations.has(resource)) return;
    const probe = this.#probes.get(resource);
    this.#probes.delete(resource);
    const unlessProbed: Work<boolean> = async (signal) => await probe! > performance.now() || await work(signal);
    this.#preactivations.set(resource, this.#runWithExpiry(OVERLAP_TIMEOUT_MS, probe ? unlessProbed : work));
  }

  /** Preactivates an address before this server has acquired the group. */
  probeEarly(resource: string, work: Work<boolean>): void {
    this.#probes.set(resource, this.#runWithExpiry(EARLY_PROBE_TTL_MS, work));
  }

  async #runWithExpiry(forMs: number, work: Work<boolean>): Promise<number> {
    return await this.#run(this.#abortPreactivations.signal, work) ? performance.now() + forMs : -Infinity;
  }

  /**
   * Resolves with whether a resource is preactivated, or with false when `signal` aborts. The result can be taken only
   * once.
   */
  async take(resource: string, signal: AbortSignal): Promise<boolean> {
    const validUntil = this.#preactivations.get(resource) ?? Promise.resolve(-Infinity);
    this.#preactivations.delete(resource);
    return await until(validUntil, signal).catch(() => -Infinity) > performance.now();
  }

  /** Runs work that no start waits for. */
  afterwards(work: Work<void>): void {
    void this.#run(this.#abortFollowUps.signal, work);
  }

  /** Runs a start until it ends, or until it calls `notify`. From then on, `signal` no longer aborts it. */
  async start(
    signal: AbortSignal,
    work: (signal: AbortSignal, notify: () => void) => Promise<Failure | undefined>,
  ): Promise<Failure | UnfinishedStart | undefined> {
    const [own, usable] = [new AbortController(), Promise.withResolvers<UnfinishedStart>()];
    const off = onAbort("the end of a start", signal, () => own.abort(signal.reason));
    if (signal.aborted) own.abort(signal.reason);
    const finished: Promise<Failure | undefined> = work(
      AbortSignal.any([own.signal, this.#abortStarts.signal]),
      () => usable.resolve({ finished }),
    ).finally(() => this.#starts.delete(finished));
    this.#starts.add(finished);
    return await Promise.race([finished, usable.promise]).finally(off);
  }

  /**
   * Begins a graceful stop. It waits for unfinished starts, because systemd would cancel their jobs without running the
   * stop commands. A cloud change in flight is not aborted, so that {@linkcode ended} can wait for it.
   */
  async stop(signal: AbortSignal): Promise<void> {
    this.#preactivations.clear();
    this.#probes.clear();
    const reason = new DOMException("the group is stopping", "AbortError");
    this.#abortFollowUps = renewed(this.#abortFollowUps, reason);
    if (this.isCloudQuiet()) this.#abortPreactivations = renewed(this.#abortPreactivations, reason);
    await until(Promise.all(this.#starts), signal);
  }

  /** Aborts all work at once. */
  abort(reason: unknown): void {
    this.#preactivations.clear();
    this.#probes.clear();
    this.#abortStarts = renewed(this.#abortStarts, reason);
    this.#abortPreactivations = renewed(this.#abortPreactivations, reason);
    this.#abortFollowUps = renewed(this.#abortFollowUps, reason);
  }

  /** Resolves when no work runs. */
  async ended(): Promise<void> {
    await Promise.all([this.#ended, ...this.#starts]);
  }

  #run<Result>(signal: AbortSignal, work: Work<Result>): Promise<Result | undefined> {
    const done = bounded(signal, OVERLAP_TIMEOUT_MS, work).catch(() => undefined);
    this.#ended = Promise.all([this.#ended, done]).then(() => {});
    return done;
  }
}

/** Runs a start like `bounded`, but extends its timeout step by step while `mayExtend` returns true. */
export async function withExtensibleTimeout<Result>(
  signal: AbortSignal,
  timeoutMs: number,
  mayExtend: () => boolean,
  start: Work<Result>,
): Promise<Result> {
  const deadline = new AbortController();
  let grantedMs = timeoutMs;
  const expire = (): void => {
    if (!mayExtend()) return deadline.abort(timeoutError(grantedMs));
    grantedMs += EXTENSION_STEP_MS;
    timer = later("the extension of a start", EXTENSION_STEP_MS, expire);
  };
  let timer = later("the timeout of a start", timeoutMs, expire);
  try {
    return await bounded(AbortSignal.any([signal, deadline.signal]), MAX_START_EXTENSION * timeoutMs, start);
  } finally {
    clearTimeout(timer);
  }
}

/** Aborts a controller, and returns a new one. */
function renewed(controller: AbortController, reason: unknown): AbortController {
  controller.abort(reason);
  return new AbortController();
}
